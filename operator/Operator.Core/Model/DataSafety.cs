using k8s.Models;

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
                        claim.Metadata.Uid == delete.Uid && IsReleased(diagnosis, claim)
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
    /// Returns whether the user has released this very PVC, and the cluster runs without it. Until the cluster has a
    /// quorum, the PVC may be the fallback of a restore, and the members are not known for certain.
    /// </summary>
    public static bool IsReleased(Diagnosis diagnosis, V1PersistentVolumeClaim claim) =>
        diagnosis.View is { IsBootstrapped: true, Membership: not null } view
        && view.Spec.Storage.ReleasedVolumes?.Contains(claim.Metadata.Uid) == true
        && diagnosis.Members.All(member => member.Name.Claim != claim.Metadata.Name);
}
