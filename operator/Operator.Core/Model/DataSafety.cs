using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

/// <summary>The data-safety rule, which the planner applies to every step. A PVC is deleted only if a majority confirms
/// that other members serve its data, if a user requested it in a field that names this data, or if it was never bound.
/// All other PVCs are retained and listed in status.keptVolumes.</summary>
static class DataSafety
{
    /// <summary>Null when the step deletes no data, or may.</summary>
    public static string? Objection(Diagnosis diagnosis, Step step) =>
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
                        claim.Metadata.Uid == delete.Uid && IsGivenUp(diagnosis.View, claim)
                    ) => $"volume claim {delete.Claim} is kept: no majority of other members serves what it holds",
            Step.OwnClaim { Owned: true } own when !diagnosis.View.Spec.DeletesData =>
                $"volume claim {own.Claim} outlives the StoreCluster, for nobody asked for its deletion",
            _ => null,
        };

    /// <summary>In this very pass most members have one list without this member, and a majority of those in it
    /// serve.</summary>
    static bool IsServedByOthers(Diagnosis diagnosis, MemberName member) =>
        diagnosis.View is { Membership: { } membership, Status.ClusterId: { } latched }
        && membership.ClusterId == latched
        && membership.Find(member) is null
        && !diagnosis.View.IsRetired(member)
        && MemberListAgreement.Lacks(diagnosis) is null
        && diagnosis.HealthyVoters.Count() >= MemberList.Quorum(membership.Members.Count(one => !one.Learner));

    /// <summary>StoreRestore.spec.confirm named the epoch that was to be given up, and the next one serves. What is
    /// marked as the present epoch's was never given up, whatever status says. Nor was what is marked to stay, or what
    /// somebody has brought back since, from a snapshot for example, to look into it.</summary>
    public static bool IsGivenUp(ClusterView view, V1PersistentVolumeClaim claim) =>
        view is { Formed: true, Status.Restoration: { Retired: { } retired } restoration }
        && MemberName.OfClaim(view.Name, claim.Metadata.Name) is { } member
        && retired.Contains(member.ToString())
        && VolumeIdentity.Of(claim) is var mark
        && mark?.Token != view.Status.ClusterToken
        && mark is not { Removed: RetentionPolicySpec.Retain or VolumeIdentity.Repaired }
        && !(claim.Metadata.CreationTimestamp > restoration.StartedAt);
}
