using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

/// <summary>A member's pod while features add to it, before spec.podTemplate is merged over it.</summary>
/// <param name="Cluster">With the spec that the pod is rendered from, which is an older one after a rollback.</param>
public sealed record PodBuilder(StoreCluster Cluster, string Image, PlatformPolicy Platform, V1PodSpec Spec)
{
    public Dictionary<string, string> Annotations { get; } = [];

    public V1Container Store => Spec.Containers[0];

    /// <summary>Creates a container that runs the store's binary without privileges.</summary>
    public V1Container NewContainer(string name, params string[] subcommand) =>
        new()
        {
            Name = name,
            Image = Image,
            ImagePullPolicy = Cluster.Spec.ImagePullPolicy,
            Command = ["/app/store", .. subcommand],
            // The termination message reaches status.members without access to the log.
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

/// <summary>What distinguishes one member's pod from the others.</summary>
public sealed record MemberIdentity(MemberName Name, BootstrapMode Mode, string ClusterToken);
