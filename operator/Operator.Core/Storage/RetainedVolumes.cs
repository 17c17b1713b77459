using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Storage;

/// <summary>Lists the cluster's PVCs that no member uses, and deletes those that the user has released.</summary>
static class RetainedVolumes
{
    /// <summary>
    /// The maximum number of listed PVCs. Without a limit, any user who can create PVCs could inflate the status.
    /// </summary>
    const int MaxListed = 100;

    public static IReadOnlyList<RetainedVolumeStatus>? List(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        var used = diagnosis.Members.Select(member => member.Name.Claim).ToHashSet(StringComparer.Ordinal);
        var retained = view
            .Claims.Where(claim =>
                claim.Metadata.DeletionTimestamp is null
                && !used.Contains(claim.Metadata.Name)
                && MemberName.FromClaimName(view.Name, claim.Metadata.Name) is not null
            )
            .Take(MaxListed)
            .Select(claim => new RetainedVolumeStatus
            {
                ClaimName = claim.Metadata.Name,
                Uid = claim.Metadata.Uid,
                ClusterId = VolumeIdentity.Of(claim)?.ClusterId,
                Message = Reason(
                    view,
                    MemberName.FromClaimName(view.Name, claim.Metadata.Name),
                    VolumeIdentity.Of(claim)
                ),
            })
            .ToList();
        return retained.Count == 0 ? null : retained;
    }

    public static Decision? DeleteReleased(Diagnosis diagnosis) =>
        diagnosis.View.NextStep(
            from claim in diagnosis.View.Claims
            where claim.Metadata.DeletionTimestamp is null && DataSafety.IsReleased(diagnosis, claim)
            let member = MemberName.FromClaimName(diagnosis.View.Name, claim.Metadata.Name)
            where member is not null
            select new Step.DeleteClaim(member.Value, claim.Metadata.Name, claim.Metadata.Uid)
        );

    static string Reason(ClusterView view, MemberName? member, VolumeIdentity? mark) =>
        mark switch
        {
            _ when view.IsOfCanceledRestore(member) => view.Status.CanceledRestore!.MayHaveServed
                ? "belongs to a canceled StoreRestore, and may contain writes that the cluster does not have"
                : "belongs to a canceled StoreRestore, and never served clients",
            _ when view.IsRetired(member) =>
                "contains data from before a StoreRestore, and is retained until you release it",
            null => "left over from a previous StoreCluster with this name",
            { Removed: RetentionPolicySpec.Delete }
                when mark.Token == view.Status.ClusterToken
                    && view.Spec.Storage.RetentionPolicy.WhenScaled == RetentionPolicySpec.Delete =>
                "its member was removed; the PVC will be deleted once all desired members are ready, or earlier if it"
                    + " prevents a new member from getting a volume",
            { Removed: VolumeIdentity.Repaired } =>
                "its member was excluded by a quorum repair (StoreRestore); the volume may contain writes that the"
                    + " cluster does not have",
            { Removed: not null } =>
                "its member was removed, and the retention policy keeps the volumes of removed members",
            _ when mark.Token == view.Status.ClusterToken => "its member is not in the member list",
            { ClusterId: null } => "left over from a bootstrap or restore that was not observed to complete",
            _ => "contains the data of a previous cluster with this name",
        };
}
