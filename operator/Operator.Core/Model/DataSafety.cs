using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

/// <summary>
/// Implements the data safety check that the planner applies to every step. A PVC may be deleted only in these cases:
/// - A majority of members confirm that other members serve the PVC's data.
/// - A user requested the deletion, in a field that identifies this specific data.
/// - The PVC was never bound.
/// All other PVCs are retained and listed in status.retainedVolumes.
/// </summary>
static class DataSafety
{
    /// <summary>
    /// Returns the reason why the step is unsafe, or <c>null</c> if the step deletes no data or the deletion is
    /// allowed.
    /// </summary>
    public static string? Check(Diagnosis diagnosis, Step step) =>
        step switch
        {
            Step.DeleteClaim { UnboundVersion: { } version } unbound
                when diagnosis.View.Claims.Any(claim =>
                    claim.Metadata.Uid == unbound.Uid
                    && claim.Metadata.ResourceVersion == version
                    && ClaimState.IsDisposable(diagnosis.View, claim)
                ) => null,
            Step.DeleteClaim delete
                when !IsServedByOthers(diagnosis, delete.Member)
                    && !diagnosis.View.Claims.Any(claim =>
                        claim.Metadata.Uid == delete.Uid && IsDiscarded(diagnosis.View, claim)
                    ) =>
                $"PVC {delete.Claim} is retained because its data is not served by a majority of the other members",
            Step.SetClaimOwner { Owned: true } own when !diagnosis.View.Spec.DeletesData =>
                $"PVC {own.Claim} will be retained after the StoreCluster is deleted, because the retention policy does"
                    + $" not request its deletion",
            _ => null,
        };

    /// <summary>
    /// Returns whether other members serve this member's data. This requires that a majority of members report the same
    /// member list in this reconcile, and that the list excludes this member. A quorum of the listed voters must also
    /// be healthy.
    /// </summary>
    static bool IsServedByOthers(Diagnosis diagnosis, MemberName member) =>
        diagnosis.View is { Membership: { } membership, Status.ClusterId: { } expected }
        && membership.ClusterId == expected
        && membership.Find(member) is null
        && !diagnosis.View.IsRetired(member)
        && MemberListAgreement.Disagreement(diagnosis) is null
        && diagnosis.HealthyVoters.Count() >= MemberList.Quorum(membership.Members.Count(one => !one.Learner));

    /// <summary>
    /// Returns whether the PVC contains data that the user agreed to discard through StoreRestore.spec.confirm. The
    /// restored cluster must already be bootstrapped. Regardless of the status, a PVC is never considered discarded if
    /// it carries the current cluster token or is marked for retention. PVCs that were created after the restore
    /// started are also kept, because a user may have created them from a snapshot to inspect the old data.
    /// </summary>
    public static bool IsDiscarded(ClusterView view, V1PersistentVolumeClaim claim) =>
        view is { IsBootstrapped: true, Status.InPlaceRestore: { Retired: { } retired } inPlaceRestore }
        && MemberName.FromClaimName(view.Name, claim.Metadata.Name) is { } member
        && retired.Contains(member.ToString())
        && VolumeIdentity.Of(claim) is var mark
        && mark?.Token != view.Status.ClusterToken
        && mark is not { Removed: RetentionPolicySpec.Retain or VolumeIdentity.Repaired }
        && !(claim.Metadata.CreationTimestamp > inPlaceRestore.StartedAt);
}
