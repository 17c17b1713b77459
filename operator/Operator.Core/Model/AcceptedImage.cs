using k8s.Models;

namespace Operator.Core.Model;

/// <summary>
/// Selects the image that pods are rendered with. A requested image takes effect only when it is known to support the
/// cluster's feature level, so no rule can start a member with an image that cannot read the data.
/// </summary>
/// <remarks>
/// 1. An upgrade to store:2 has been finalized, and the user sets spec.image to store:1.
/// 2. The status still names store:2, so no pod is outdated, and a lost member is replaced with store:2.
/// 3. <c>ImageCheck</c> runs store:1 in a separate pod. It would record that image if the check passed.
/// </remarks>
static class AcceptedImage
{
    public static string Of(ClusterView view)
    {
        var requested = view.RequestedImage;
        var recorded = Recorded(view);
        if (recorded == requested || view.Spec.Update.SkipImageCheck == true || HasRunAtCurrentLevel(view, requested))
            return requested;
        // Without a record, the status was lost, or the level has changed since the image was accepted.
        return recorded
            ?? Sets(view).Where(set => IsServing(view, set)).Select(ImageOf).FirstOrDefault()
            ?? Sets(view).Select(ImageOf).OrderByDescending(name => name == requested).FirstOrDefault()
            ?? requested;
    }

    /// <summary>Returns the image in the status, unless it was accepted for another feature level.</summary>
    public static string? Recorded(ClusterView view) =>
        HasLevelChanged(view) ? null : view.Status.Image ?? view.Status.Update?.StableImage;

    /// <summary>Returns whether members have shown that the image supports the feature level.</summary>
    public static bool HasRunAtCurrentLevel(ClusterView view, string image) =>
        (image == view.Status.Update?.StableImage && !HasLevelChanged(view))
        || Sets(view).Any(set => ImageOf(set) == image && IsServing(view, set));

    static bool HasLevelChanged(ClusterView view) => view.FeatureLevel != view.Status.FeatureLevel;

    /// <summary>Returns whether the member is ready with the template that its StatefulSet has now.</summary>
    static bool IsServing(ClusterView view, V1StatefulSet set) =>
        view.Pods.FirstOrDefault(pod => pod.Name() == $"{set.Name()}-0") is { } pod
        && PodHealth.IsStoreReady(pod)
        && TemplateOf(pod.Metadata) == TemplateOf(set.Spec.Template.Metadata)
        && !PodRevision.IsForeign(set, pod)
        && !Drift.HasDrifted(set);

    /// <summary>The images are not read from the pods, because a webhook may rewrite those.</summary>
    static IEnumerable<V1StatefulSet> Sets(ClusterView view) =>
        view.StatefulSets.Where(set =>
            !view.HasOtherOwner(set)
            && MemberName.Parse(view.Name, set.Name()) is { } member
            && !view.IsRetired(member)
            && ImageOf(set) is not null
        );

    static string? TemplateOf(V1ObjectMeta? metadata) =>
        metadata?.Annotations is { } all && all.TryGetValue(Annotations.TemplateHash, out var hash) ? hash : null;

    static string? ImageOf(V1StatefulSet set) =>
        set
            .Spec?.Template?.Spec?.Containers?.FirstOrDefault(container => container.Name == ContainerNames.Store)
            ?.Image;
}
