using System.Globalization;
using System.Numerics;
using k8s;
using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

/// <summary>
/// The annotations that tie a PVC to its cluster, so that the data can be found after the StoreCluster is deleted.
/// </summary>
/// <param name="Token">The token of the cluster that the data belongs to.</param>
/// <param name="Incarnation">
/// The cluster's incarnation. A cluster that is bootstrapped while older data exists gets a higher incarnation than
/// that data. The highest incarnation therefore identifies the most recently active cluster.
/// </param>
/// <param name="ClusterId">The cluster ID, or <c>null</c> until the cluster is bootstrapped.</param>
/// <param name="Bootstrap">Identifies the bootstrap source, or <c>null</c> if the cluster started empty.</param>
/// <param name="Removed">
/// The removal state, which is <c>null</c> while the member belongs to the cluster. After the member is removed, the
/// other members still have its data, and this value determines what happens to the volume: Delete, Retain,
/// <see cref="Leaving"/> or <see cref="Repaired"/>.
/// </param>
public sealed record VolumeIdentity(
    string Token,
    int Incarnation,
    string? ClusterId,
    string? Bootstrap,
    string? Removed
)
{
    /// <summary>
    /// Marks the PVC of a member that is being removed. The mark is set just before the member is removed from the
    /// member list, and stays until the member's pod has stopped. The status also records the removal, but the status
    /// is lost when the StoreCluster is deleted:
    /// 1. orders-2 is removed from a two-member cluster, and the StoreCluster is deleted shortly afterward.
    /// 2. The StoreCluster is applied again, and both volumes appear to belong to current members.
    /// 3. orders-1 reports that it is the only member, but a report from one of two members is not a majority. Without
    ///    this mark, the operator would keep orders-2 forever as a member that cannot start.
    /// </summary>
    public const string Leaving = "Leaving";

    /// <summary>
    /// Marks the PVC of a member that a quorum repair excluded (see <c>RepairRules</c>). The volume may contain writes
    /// that the other members lack, so it is retained regardless of the retention policy.
    /// </summary>
    public const string Repaired = "Repaired";

    /// <inheritdoc cref="JournalStatus.RevisionHighWater"/>
    public long? RevisionHighWater { get; init; }

    /// <inheritdoc cref="JournalStatus.RevisionFloor"/>
    public long? RevisionFloor { get; init; }

    /// <summary>
    /// Whether the member's removal is complete. The cluster never resumes from the volume of a removed member.
    /// </summary>
    public bool IsRemoved => Removed is not (null or Leaving);

    /// <summary>Returns the identity of the data that this cluster's members write.</summary>
    public static VolumeIdentity Of(StoreCluster cluster, string token) =>
        new(
            token,
            cluster.Status?.Incarnation ?? 1,
            cluster.Status?.ClusterId,
            cluster.Status?.Bootstrap,
            Removed: null
        )
        {
            RevisionHighWater = cluster.Status?.RevisionHighWater,
            RevisionFloor = cluster.Status?.RevisionFloor,
        };

    /// <summary>
    /// Reads the identity of a PVC. Returns <c>null</c> if the PVC lacks the annotations, for example because a user
    /// created it.
    /// </summary>
    public static VolumeIdentity? Of(V1PersistentVolumeClaim claim) =>
        claim.GetAnnotation(Annotations.ClusterToken) is { } token
            ? new VolumeIdentity(
                token,
                IncarnationOf(claim) ?? 1,
                claim.GetAnnotation(Annotations.ClusterId),
                claim.GetAnnotation(Annotations.Bootstrap),
                claim.GetAnnotation(Annotations.Removed)
            )
            {
                RevisionHighWater = NumberOf<long>(claim, Annotations.RevisionHighWater),
                RevisionFloor = NumberOf<long>(claim, Annotations.RevisionFloor),
            }
            : null;

    internal static int? IncarnationOf(IKubernetesObject<V1ObjectMeta> item) =>
        NumberOf<int>(item, Annotations.Incarnation);

    static T? NumberOf<T>(IKubernetesObject<V1ObjectMeta> item, string annotation)
        where T : struct, IBinaryInteger<T> =>
        T.TryParse(item.GetAnnotation(annotation), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;

    public bool Matches(V1PersistentVolumeClaim claim) => Of(claim) == this;

    /// <summary>Returns the annotations as a merge patch, in which <c>null</c> removes an annotation.</summary>
    public IReadOnlyDictionary<string, string?> ToAnnotations() =>
        new Dictionary<string, string?>
        {
            [Annotations.ClusterToken] = Token,
            [Annotations.Incarnation] = Incarnation > 1 ? Incarnation.ToString(CultureInfo.InvariantCulture) : null,
            [Annotations.ClusterId] = ClusterId,
            [Annotations.Bootstrap] = Bootstrap,
            [Annotations.Removed] = Removed,
            [Annotations.RevisionHighWater] = RevisionHighWater?.ToString(CultureInfo.InvariantCulture),
            [Annotations.RevisionFloor] = RevisionFloor?.ToString(CultureInfo.InvariantCulture),
        };
}
