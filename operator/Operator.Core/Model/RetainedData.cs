using k8s;
using k8s.Models;

namespace Operator.Core.Model;

/// <summary>
/// Describes a cluster's data on PVCs that no member currently uses. The description is read from the PVC annotations.
/// </summary>
/// <remarks>
/// By default, PVCs are retained when a StoreCluster is deleted. If the StoreCluster is applied again, bootstrapping an
/// empty cluster would hide the retained data. The operator therefore recovers the token, cluster ID and members from
/// the PVCs. It then proceeds as if only the cluster's StatefulSets had been deleted.
/// </remarks>
/// <param name="Mark">The most complete volume identity found on the PVCs.</param>
/// <param name="Members">The members that had not been removed, in order.</param>
public sealed record RetainedData(VolumeIdentity Mark, IReadOnlyList<MemberName> Members)
{
    /// <summary>
    /// Whether a user recreated the PVCs for existing volumes and annotated them manually, as <c>BootstrapRules</c>
    /// instructs.
    /// </summary>
    public bool IsManuallyAnnotated { get; init; }

    /// <summary>
    /// Whether the cluster was bootstrapped. A second member is added only after the first member's PVC records the
    /// cluster ID.
    /// </summary>
    public bool IsBootstrapped => Mark.ClusterId is not null || Members.Count > 1 || IsManuallyAnnotated;

    /// <summary>
    /// Returns the retained data of each cluster, with the most recently active cluster first. Clusters that never
    /// bootstrapped are listed last, because their volumes contain no data.
    /// </summary>
    /// <param name="repaired">
    /// Whether to return only the volumes that a quorum repair excluded (see <c>RepairRules</c>).
    /// </param>
    public static IReadOnlyList<RetainedData> FindAll(ClusterView view, bool repaired = false) =>
        [
            .. view
                .Claims.Where(claim => claim.Metadata.DeletionTimestamp is null && !view.HasOtherOwner(claim))
                .Select(claim =>
                    (
                        claim.Metadata.Uid,
                        Name: MemberName.FromClaimName(view.Name, claim.Metadata.Name),
                        Mark: VolumeIdentity.Of(claim)
                    )
                )
                .Where(claim =>
                    claim is { Name: not null, Mark: { } mark }
                    && (repaired ? mark.Removed == VolumeIdentity.Repaired : !mark.IsRemoved)
                )
                .GroupBy(claim => claim.Mark!.Token, StringComparer.Ordinal)
                .Select(same => new RetainedData(
                    same.Select(claim => claim.Mark!)
                        .OrderByDescending(mark => mark.ClusterId is not null)
                        .ThenByDescending(mark => mark.RevisionFloor)
                        .First(),
                    [.. same.Select(claim => claim.Name!.Value).Order()]
                )
                {
                    IsManuallyAnnotated = same.Any(claim => claim.Uid == same.Key),
                })
                .OrderByDescending(left => left.IsBootstrapped)
                .ThenByDescending(left => left.Mark.Incarnation)
                .ThenBy(left => left.Mark.Token, StringComparer.Ordinal),
        ];

    /// <summary>
    /// Recovers the token of a cluster that has no status. The token is read from the cluster's StatefulSets if
    /// possible, and otherwise from its PVCs.
    /// </summary>
    public static string? TokenOf(ClusterView view) =>
        IdentityFromStatefulSets(view)?.Token ?? (FindAll(view) is [var last, ..] ? last.Mark.Token : null);

    public static (string Token, int? Incarnation)? IdentityFromStatefulSets(ClusterView view) =>
        view
            .StatefulSets.Where(set =>
                !view.HasOtherOwner(set) && MemberName.Parse(view.Name, set.Metadata.Name) is not null
            )
            .Where(set => set.GetAnnotation(Annotations.ClusterToken) is not null)
            .MaxBy(set => VolumeIdentity.IncarnationOf(set) ?? 1)
            is { } latest
            ? (latest.GetAnnotation(Annotations.ClusterToken), VolumeIdentity.IncarnationOf(latest))
            : null;

    /// <summary>
    /// Returns whether the object belongs to this cluster but has lost its owner reference, for example after kubectl
    /// delete --cascade=orphan or a Velero restore. Labels do not prove ownership, because any user can set them. The
    /// cluster token is random, and only objects that this operator created have it.
    /// </summary>
    /// <remarks>
    /// After a StoreRestore, most objects keep the previous token until they are rewritten, and the PVCs still record
    /// that token. A StatefulSet with the previous token belongs to a member of the previous incarnation.
    /// If a cluster lost its status before it had a volume, its token is unknown. Objects other than StatefulSets
    /// and Secrets are therefore adopted with any token: a user who can create a Service can also modify the operator's
    /// Services. A Secret requires a matching token, because a user who forged one would know the key that it contains.
    /// </remarks>
    public static bool IsOrphan(ClusterView view, IKubernetesObject<V1ObjectMeta> child) =>
        child.Metadata is { DeletionTimestamp: null, OwnerReferences: null or { Count: 0 } }
        && child.GetLabel(Labels.Cluster) == view.Name
        && TokenOf(child) is { } token
        && child switch
        {
            V1StatefulSet => token == (view.Status.ClusterToken ?? TokenOf(view)),
            V1Secret => token == (view.Status.ClusterToken ?? TokenOf(view))
                || view.Claims.Any(claim => VolumeIdentity.Of(claim)?.Token == token),
            _ => true,
        };

    /// <summary>A StatefulSet without annotations still has the token in its immutable PVC template.</summary>
    static string? TokenOf(IKubernetesObject<V1ObjectMeta> child) =>
        child.GetAnnotation(Annotations.ClusterToken)
        ?? (child as V1StatefulSet)
            ?.Spec?.VolumeClaimTemplates?.FirstOrDefault()
            ?.GetAnnotation(Annotations.ClusterToken);
}
