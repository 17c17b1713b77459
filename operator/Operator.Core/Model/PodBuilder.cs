using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

/// <summary>
/// Holds a member's pod while the features configure it. spec.podTemplate is merged into the pod afterward.
/// </summary>
/// <param name="Cluster">
/// The StoreCluster with the spec that the pod is rendered from. After a rollback, this is an earlier spec.
/// </param>
public sealed record PodBuilder(StoreCluster Cluster, string Image, PlatformPolicy Platform, V1PodSpec Spec)
{
    public Dictionary<string, string> Annotations { get; } = [];

    public Dictionary<string, string> Labels { get; } = [];

    public V1Container Store => Spec.Containers[0];

    /// <summary>Creates a container that runs the store's binary without privileges.</summary>
    public V1Container NewContainer(string name, params string[] subcommand) =>
        new()
        {
            Name = name,
            Image = Image,
            ImagePullPolicy = Cluster.Spec.ImagePullPolicy,
            Command = ["/app/store", .. subcommand],
            // This policy lets the operator report errors in status.members without permission to read pod logs.
            TerminationMessagePolicy = "FallbackToLogsOnError",
            SecurityContext = new V1SecurityContext
            {
                AllowPrivilegeEscalation = false,
                ReadOnlyRootFilesystem = true,
                Capabilities = new V1Capabilities { Drop = ["ALL"] },
            },
        };

    public void AddVolumes(params IEnumerable<V1Volume> volumes) => Spec.Volumes = [.. Spec.Volumes ?? [], .. volumes];
}

/// <summary>The values that distinguish one member's pod from the others.</summary>
public sealed record MemberIdentity(MemberName Name, BootstrapMode Mode, string ClusterToken);
