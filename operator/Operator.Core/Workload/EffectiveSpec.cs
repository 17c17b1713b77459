using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Storage;
using Operator.Core.Tls;

namespace Operator.Core.Workload;

/// <summary>
/// Selects the spec that pods are rendered from. This is the current spec or, during a rollback, the last stable spec.
/// </summary>
static class EffectiveSpec
{
    /// <summary>
    /// Returns the spec and image that the members should run. If the update has been rolled back, returns the last
    /// stable spec and image.
    /// </summary>
    public static (StoreCluster Cluster, string Image) Effective(ClusterView view)
    {
        var desired = (WithEffectiveSettings(view), view.Image);
        return IsRolledBack(view) ? Stable(view) : desired;
    }

    /// <summary>
    /// Returns the StoreCluster with the effective volume size and a client TLS mode that is compatible with the
    /// running members. If the spec requests a smaller volume, members keep their current volume size, and the quota is
    /// based on the current size.
    /// </summary>
    static StoreCluster WithEffectiveSettings(ClusterView view) =>
        view.Cluster with
        {
            SmallestVolume = VolumeSizes.Smallest(view),
            Spec = ClientModes.Compatible(view.Spec, view) with
            {
                Storage = view.Spec.Storage with { Size = VolumeSizes.SizeForNewMember(view) },
            },
        };

    /// <summary>
    /// Returns the StoreCluster with all pod-related fields taken from the stable spec. Requires
    /// <see cref="HasStableSpec"/>.
    /// </summary>
    public static (StoreCluster Cluster, string Image) Stable(ClusterView view)
    {
        var sized = WithEffectiveSettings(view);
        var spec = ClientModes.Compatible(MergePodFields(StableSpec(view)!, sized.Spec), view);
        return (sized with { Spec = spec }, view.Status.Update!.StableImage!);
    }

    /// <summary>
    /// Returns whether the current spec produces the same pods as the stable spec. The templates are compared too,
    /// because they contain settings that are never rolled back, such as spec.auth and spec.shadow.
    /// </summary>
    public static bool IsStable(ClusterView view) =>
        StableSpec(view) is { } stable
        && Fingerprint.Of(MergePodFields(stable, view.Spec)) == Fingerprint.Of(view.Spec)
        && FingerprintOf(view, (view.Cluster with { Spec = stable with { Storage = view.Spec.Storage } }, view.Image))
            == FingerprintOf(view, (view.Cluster, view.Image));

    static StoreClusterSpec? StableSpec(ClusterView view) =>
        SpecRevisions.Read(view, view.Status.Update?.StableRevision);

    /// <summary>
    /// Returns whether a stable spec is available. A spec becomes stable once all members have been ready with it, and
    /// is unavailable if its image may not support the current feature level.
    /// </summary>
    public static bool HasStableSpec(ClusterView view) =>
        view.Status.Update?.StableImage is { } image
        && AcceptedImage.HasRunAtCurrentLevel(view, image)
        && StableSpec(view) is not null;

    /// <summary>
    /// Returns the fingerprint of the stable template, or <c>null</c> if it is unavailable or equals the desired
    /// template.
    /// </summary>
    public static string? StableFingerprint(ClusterView view, string? desired) =>
        view.Status.Update?.Stable is { } stable && stable != desired && HasStableSpec(view) ? stable : null;

    /// <summary>
    /// Returns whether a template was rendered from the stable spec during an update. It need not have the recorded
    /// fingerprint, because settings that are never rolled back, such as spec.auth, come from the current spec.
    /// </summary>
    public static bool IsStableTemplate(ClusterView view, string? template, string? desired) =>
        StableFingerprint(view, desired) is { } recorded
        && (template == recorded || template == FingerprintOf(view, Stable(view)));

    /// <summary>Returns the fingerprint of the effective pod template.</summary>
    public static string EffectiveFingerprint(ClusterView view) => FingerprintOf(view, Effective(view));

    static string FingerprintOf(ClusterView view, (StoreCluster Cluster, string Image) source) =>
        MemberStatefulSet.TemplateFingerprint(view.Features, source.Cluster, source.Image, view.Platform);

    /// <summary>Returns whether expanding the volumes to the size in the spec would change the pod template.</summary>
    public static bool DependsOnVolumeSize(ClusterView view) =>
        !IsRolledBack(view)
        && DesiredFingerprint(view)
            != FingerprintOf(view, (WithEffectiveSettings(view) with { SmallestVolume = null }, view.Image));

    /// <summary>
    /// Returns whether the update to the current spec has failed and the members use the stable spec.
    /// </summary>
    public static bool IsRolledBack(ClusterView view) =>
        view.Spec.Update.OnFailure == UpdateSpec.Rollback
        && view.Status.Update?.Failed is { } failed
        && HasStableSpec(view)
        && failed == DesiredFingerprint(view);

    public static string DesiredFingerprint(ClusterView view) =>
        FingerprintOf(view, (WithEffectiveSettings(view), view.Image));

    /// <summary>
    /// Combines the pod-related fields of <paramref name="pods"/> with all other fields of <paramref name="others"/>.
    /// </summary>
    static StoreClusterSpec MergePodFields(StoreClusterSpec pods, StoreClusterSpec others) =>
        others with
        {
            Version = pods.Version,
            Image = pods.Image,
            ImagePullPolicy = pods.ImagePullPolicy,
            Resources = pods.Resources,
            Server = pods.Server,
            Backup = pods.Backup,
            // A rollback does not undo the removal of spec.auth. It therefore also keeps the current client TLS mode,
            // which protects the cluster in place of authentication.
            Tls =
                pods.IsAuthRequested && !others.IsAuthRequested
                    ? pods.WithClientMode(others.Tls.Client.Mode).Tls
                    : pods.Tls,
            Spread = pods.Spread,
            Monitoring = pods.Monitoring,
            PodTemplate = pods.PodTemplate,
            InheritedMetadata = pods.InheritedMetadata,
            Services = others.Services with { Members = pods.Services.Members },
        };
}
