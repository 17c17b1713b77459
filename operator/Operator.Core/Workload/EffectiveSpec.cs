using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Storage;
using Operator.Core.Tls;

namespace Operator.Core.Workload;

/// <summary>The spec that pods are rendered from: the current one, or the last stable one during a rollback.</summary>
static class EffectiveSpec
{
    /// <summary>What members are made from: the wanted spec, or the last one from which all served after an update to
    /// the wanted one has failed.</summary>
    public static (StoreCluster Cluster, string Image) Effective(ClusterView view)
    {
        var wanted = (Sized(view), view.Image);
        return IsRolledBack(view) ? Stable(view) : wanted;
    }

    /// <summary>With the size of volumes that is in force. Members keep theirs when the spec asks for less, and the
    /// quota follows them. Also with a client mode that the running members are compatible with.</summary>
    static StoreCluster Sized(ClusterView view) =>
        view.Cluster with
        {
            SmallestVolume = VolumeSizes.Smallest(view),
            Spec = ClientModes.Compatible(view.Spec, view) with
            {
                Storage = view.Spec.Storage with { Size = VolumeSizes.SizeOfNext(view) },
            },
        };

    /// <summary>The wanted StoreCluster with everything that a pod is made from as it was when all served last. Only
    /// where <see cref="IsKnown"/>.</summary>
    public static (StoreCluster Cluster, string Image) Stable(ClusterView view)
    {
        var sized = Sized(view);
        var spec = ClientModes.Compatible(PodsOf(StableSpec(view)!, sized.Spec), view);
        return (sized with { Spec = spec }, view.Status.Update!.StableImage!);
    }

    /// <summary>Whether the current spec asks for the same pods as the stable one.</summary>
    public static bool IsStable(ClusterView view) =>
        StableSpec(view) is { } stable && Fingerprint.Of(PodsOf(stable, view.Spec)) == Fingerprint.Of(view.Spec);

    static StoreClusterSpec? StableSpec(ClusterView view) =>
        SpecRevisions.Read(view, view.Status.Update?.StableRevision);

    /// <summary>Whether all members have ever been ready, and the spec of that time is still available.</summary>
    public static bool IsKnown(ClusterView view) =>
        view.Status.Update?.StableImage is not null && StableSpec(view) is not null;

    /// <summary>Names the template from which all served last, where that is not the wanted one.</summary>
    public static string? Former(ClusterView view, string? wanted) =>
        view.Status.Update?.Stable is { } stable && stable != wanted && IsKnown(view) ? stable : null;

    /// <summary>Names the template that members are made from.</summary>
    public static string Render(ClusterView view)
    {
        var (cluster, image) = Effective(view);
        return MemberStatefulSet.TemplateFingerprint(view.Features, cluster, image, view.Platform);
    }

    /// <summary>Whether larger volumes, as the spec wants them, make another template.</summary>
    public static bool FollowsVolumes(ClusterView view) =>
        !IsRolledBack(view)
        && Wanted(view)
            != MemberStatefulSet.TemplateFingerprint(
                view.Features,
                Sized(view) with
                {
                    SmallestVolume = null,
                },
                view.Image,
                view.Platform
            );

    /// <summary>Whether the spec as it is now has failed and members are made from the stable one.</summary>
    public static bool IsRolledBack(ClusterView view) =>
        view.Spec.Update.OnFailure == UpdateSpec.Rollback
        && view.Status.Update?.Failed is { } failed
        && IsKnown(view)
        && failed == Wanted(view);

    public static string Wanted(ClusterView view) =>
        MemberStatefulSet.TemplateFingerprint(view.Features, Sized(view), view.Image, view.Platform);

    /// <summary>What pods are made from as the first has it, and all else as the second.</summary>
    static StoreClusterSpec PodsOf(StoreClusterSpec pods, StoreClusterSpec others) =>
        others with
        {
            Version = pods.Version,
            Image = pods.Image,
            ImagePullPolicy = pods.ImagePullPolicy,
            Resources = pods.Resources,
            Server = pods.Server,
            Backup = pods.Backup,
            // A removed spec.auth is not rolled back, so neither is the client mode that was to replace it.
            Tls = pods.WantsAuth && !others.WantsAuth ? pods.WithClientMode(others.Tls.Client.Mode).Tls : pods.Tls,
            Spread = pods.Spread,
            Monitoring = pods.Monitoring,
            PodTemplate = pods.PodTemplate,
            InheritedMetadata = pods.InheritedMetadata,
            Services = others.Services with { Members = pods.Services.Members },
        };
}
