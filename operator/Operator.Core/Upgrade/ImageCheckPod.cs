using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Workload;

namespace Operator.Core.Upgrade;

/// <summary>The pod that runs <c>store upgrade check</c> with the requested image.</summary>
/// <param name="Pod">The observed pod, or <c>null</c> if it does not exist.</param>
public sealed record ImageCheckPod(V1Pod? Pod) : Observation.OfImageCheck
{
    /// <summary>
    /// A member's resources satisfy any LimitRange, but a node or a quota may have no room for another large member.
    /// </summary>
    static readonly Dictionary<string, ResourceQuantity> MaxResources = new(StringComparer.Ordinal)
    {
        ["cpu"] = new("500m"),
        ["memory"] = new("256Mi"),
    };

    public static string NameOf(StoreCluster cluster) => $"image-check-{cluster.Uid()}";

    internal static V1Pod Build(ClusterView view, int featureLevel)
    {
        var name = new MemberName(view.Name, 1);
        var mode = BootstrapMode.Existing(name, view.Namespace);
        var member = MemberStatefulSet
            .Build(
                view.Features,
                view.Cluster,
                name,
                mode,
                clusterToken: "",
                view.RequestedImage,
                platform: view.Platform
            )
            .Spec.Template.Spec;
        var store = member.Containers.Single(container => container.Name == ContainerNames.Store);
        var spec = CheckPod.Spec(view, member, Container(store, featureLevel));
        // The pod has no state, so its deletion need not wait for a node that may be lost.
        spec.TerminationGracePeriodSeconds = 0;
        spec.Resources = null;
        var annotation = KeyValuePair.Create(Annotations.ImageCheck, Fingerprint.Of(spec));
        return CheckPod.Build(view, NameOf(view.Cluster), view.Cluster, annotation, spec);
    }

    static V1Container Container(V1Container store, int featureLevel) =>
        new()
        {
            Name = store.Name,
            Image = store.Image,
            ImagePullPolicy = store.ImagePullPolicy,
            Command = store.Command,
            Args = ["upgrade", "check", $"--feature-level={featureLevel}"],
            Resources = new() { Requests = Capped(store.Resources.Requests), Limits = Capped(store.Resources.Limits) },
            SecurityContext = store.SecurityContext,
            TerminationMessagePolicy = store.TerminationMessagePolicy,
        };

    static Dictionary<string, ResourceQuantity>? Capped(IDictionary<string, ResourceQuantity>? resources) =>
        resources?.ToDictionary(
            resource => resource.Key,
            resource =>
                MaxResources.TryGetValue(resource.Key, out var max) && max.ToDecimal() < resource.Value.ToDecimal()
                    ? max
                    : resource.Value,
            StringComparer.Ordinal
        );
}

public static class ImageCheckView
{
    extension(ClusterView view)
    {
        /// <summary>The pod that checks an image, or <c>null</c> if it does not exist.</summary>
        public V1Pod? ImageCheckPod =>
            view.Observations.ImageCheck switch
            {
                ImageCheckPod observed => observed.Pod,
                null => null,
            };
    }
}
