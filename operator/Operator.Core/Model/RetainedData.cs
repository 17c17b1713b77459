using k8s;
using k8s.Models;

namespace Operator.Core.Model;

/// <summary>The data of one cluster on PVCs that no member uses, as their annotations describe it.</summary>
/// <remarks>
/// 1. orders is deleted; its volumes stay, as they do unless somebody wants otherwise;
/// 2. it is applied again. An empty cluster beside the volumes would hide the data;
/// 3. so the claims give back what status knew: token, id and members. From here on it is a cluster whose StatefulSets
///    somebody deleted.
/// </remarks>
/// <param name="Mark">The one that says most.</param>
/// <param name="Members">Those that had not been removed, in order.</param>
public sealed record RetainedData(VolumeIdentity Mark, IReadOnlyList<MemberName> Members)
{
    /// <summary>Somebody has made the claims anew for volumes that hold data, and named it as he was told to
    /// (<c>BootstrapRules</c>).</summary>
    public bool IsNamedByHand { get; init; }

    /// <summary>A second member is only added when the first one's claim names the cluster's id.</summary>
    public bool Formed => Mark.ClusterId is not null || Members.Count > 1 || IsNamedByHand;

    /// <summary>The cluster that served last comes first. One that never formed has no data that another could
    /// hide.</summary>
    /// <param name="repaired">Asks for the volumes alone that a repair went on without
    /// (<c>RepairRules</c>).</param>
    public static IReadOnlyList<RetainedData> Of(ClusterView view, bool repaired = false) =>
        [
            .. view
                .Claims.Where(claim => claim.Metadata.DeletionTimestamp is null && !view.IsOthers(claim))
                .Select(claim =>
                    (
                        claim.Metadata.Uid,
                        Name: MemberName.OfClaim(view.Name, claim.Metadata.Name),
                        Mark: VolumeIdentity.Of(claim)
                    )
                )
                .Where(claim =>
                    claim is { Name: not null, Mark: { } mark }
                    && (repaired ? mark.Removed == VolumeIdentity.Repaired : !mark.IsRemoved)
                )
                .GroupBy(claim => claim.Mark!.Token, StringComparer.Ordinal)
                .Select(same => new RetainedData(
                    same.Select(claim => claim.Mark!).OrderByDescending(mark => mark.ClusterId is not null).First(),
                    [.. same.Select(claim => claim.Name!.Value).Order()]
                )
                {
                    IsNamedByHand = same.Any(claim => claim.Uid == same.Key),
                })
                .OrderByDescending(left => left.Formed)
                .ThenByDescending(left => left.Mark.Epoch)
                .ThenBy(left => left.Mark.Token, StringComparer.Ordinal),
        ];

    /// <summary>The token that a cluster without status has had: of its StatefulSets, else of its volumes.</summary>
    public static string? TokenOf(ClusterView view) =>
        OfStatefulSets(view)?.Token ?? (Of(view) is [var last, ..] ? last.Mark.Token : null);

    public static (string Token, int? Epoch)? OfStatefulSets(ClusterView view) =>
        view
            .StatefulSets.Where(set =>
                !view.IsOthers(set) && MemberName.Parse(view.Name, set.Metadata.Name) is not null
            )
            .Where(set => set.GetAnnotation(Annotations.ClusterToken) is not null)
            .MaxBy(set => VolumeIdentity.EpochOf(set) ?? 1)
            is { } latest
            ? (latest.GetAnnotation(Annotations.ClusterToken), VolumeIdentity.EpochOf(latest))
            : null;

    /// <summary>Whether it is this cluster's and only lost its owner, as after kubectl delete --cascade=orphan or a
    /// restore by Velero. Labels alone prove nothing: anybody can write them. The token is random, and only what this
    /// operator makes has it.</summary>
    /// <remarks>
    /// After a StoreRestore most objects have the former token until they are written anew. Volumes still tell it. A
    /// StatefulSet with that token is a member of the former epoch. A cluster that lost its status before it had a
    /// volume knows no token. Its Services are taken back all the same: whoever may make one may also change those
    /// that the operator makes. Of a Secret he would know the key.
    /// </remarks>
    public static bool IsOrphan(ClusterView view, IKubernetesObject<V1ObjectMeta> child) =>
        child.Metadata is { DeletionTimestamp: null, OwnerReferences: null or { Count: 0 } }
        && child.GetLabel(Labels.Cluster) == view.Name
        && child.GetAnnotation(Annotations.ClusterToken) is { } held
        && child switch
        {
            V1StatefulSet => held == (view.Status.ClusterToken ?? TokenOf(view)),
            V1Secret => held == (view.Status.ClusterToken ?? TokenOf(view))
                || view.Claims.Any(claim => VolumeIdentity.Of(claim)?.Token == held),
            _ => true,
        };
}
