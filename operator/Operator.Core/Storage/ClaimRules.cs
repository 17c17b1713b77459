using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Storage;

/// <summary>Maintains the owner references and the <see cref="VolumeIdentity"/> of PVCs.</summary>
static class ClaimRules
{
    /// <summary>
    /// Removes the owner references from all PVCs if the retention policy is Retain. This includes the PVCs of removed
    /// members. The StoreCluster can be deleted at any time, so this rule runs first and cannot be blocked.
    /// </summary>
    public static Decision? Release(Diagnosis diagnosis)
    {
        var view = diagnosis.View;

        return view.Spec.DeletesData
            ? null
            : view.NextStep(
                view.Claims.Where(claim => claim.Metadata.DeletionTimestamp is null && view.Owns(claim))
                    .Select(owned => new Step.SetClaimOwner(owned.Metadata.Name, owned.Metadata.Uid, Owned: false))
                    .Concat(SecretRetention.Changes(view, owned: false))
            );
    }

    /// <summary>
    /// Adds owner references to the PVCs if spec.storage.retentionPolicy.whenDeleted is Delete, even if the cluster
    /// never bootstrapped. <see cref="Release"/> handles the opposite case.
    /// </summary>
    public static Decision? AddOwnerReferences(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        return view.Spec.DeletesData
            ? view.NextStep(
                diagnosis
                    .Members.Select(member => member.Claim)
                    .OfType<V1PersistentVolumeClaim>()
                    .Where(claim => claim.Metadata.DeletionTimestamp is null && !view.Controls(claim))
                    .Select(claim => new Step.SetClaimOwner(claim.Metadata.Name, claim.Metadata.Uid, Owned: true))
                    .Concat(SecretRetention.Changes(view, owned: true))
            )
            : null;
    }

    /// <summary>
    /// Annotates each PVC with the identity of its data, and declines a request to shrink the volumes.
    /// </summary>
    public static Decision? Identify(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        var mark = VolumeIdentity.Of(view.Cluster, view.Status.ClusterToken!);
        var unmarked = diagnosis.Members.Select(member => Mark(member, mark)).OfType<Step>();
        if (view.NextStep(unmarked.Concat(MarkRemovedClaims(diagnosis, mark))) is { } next)
            return next;
        var size = view.Spec.Storage.Size.ToResourceQuantity().ToDecimal();
        foreach (var member in diagnosis.Members)
        {
            if (member.StatefulSet?.Spec.VolumeClaimTemplates?.FirstOrDefault() is not { } template)
                continue;
            var currentSize = (member.Claim is null ? null : VolumeSizes.EffectiveCapacity(member.Claim))
                ?? VolumeSizes.Requested(template);
            if (currentSize > size)
            {
                return new Decision.Decline(
                    StorageReasons.StorageChangeUnsupported,
                    $"spec.storage.size cannot be decreased; {member.Name} keeps its existing volume"
                );
            }
        }

        return null;
    }

    /// <summary>Returns the step that annotates the member's PVC, or <c>null</c> if no change is needed.</summary>
    public static Step.MarkClaim? Mark(MemberHealth member, VolumeIdentity mark)
    {
        // Skip removed members. They never rejoin, but their StatefulSets can reappear in a stale cache.
        if (
            member.Claim is not { Metadata.DeletionTimestamp: null } claim
            || VolumeIdentity.Of(claim) is { IsRemoved: true }
            || member.Health.State == MemberState.Leaving
        )
            return null;
        // A member whose removal has started may already be missing from the member list. Its PVC therefore stays
        // marked as Leaving until the member is seen in the list again.
        var isLeaving = member.Listed is null && VolumeIdentity.Of(claim) is { Removed: VolumeIdentity.Leaving };
        var desired = isLeaving ? mark with { Removed = VolumeIdentity.Leaving } : mark;
        return desired.Matches(claim) ? null : new Step.MarkClaim(claim.Metadata.Name, desired);
    }

    /// <summary>
    /// Marks the PVCs of removed members that are still unmarked because Kubernetes rejected the annotation at the time
    /// of the removal.
    /// </summary>
    static IEnumerable<Step> MarkRemovedClaims(Diagnosis diagnosis, VolumeIdentity mark) =>
        from removed in diagnosis.View.Status.RemovedMembers ?? []
        where diagnosis.View.Membership is not null && diagnosis.Find(removed.Name) is null
        from claim in diagnosis.View.Claims
        where
            claim.Metadata.DeletionTimestamp is null
            && claim.Metadata.Name == MemberName.Parse(diagnosis.View.Name, removed.Name)?.Claim
            && VolumeIdentity.Of(claim) is { IsRemoved: false } former
            && former.Token == mark.Token
        select new Step.MarkClaim(
            claim.Metadata.Name,
            mark with
            {
                Removed =
                    removed.Reason == Reason.Repaired
                        ? VolumeIdentity.Repaired
                        : diagnosis.View.Spec.Storage.RetentionPolicy.WhenScaled,
            }
        );
}
