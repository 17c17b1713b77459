using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Storage;

/// <summary>Maintains the owner references and the <see cref="VolumeIdentity"/> of PVCs.</summary>
static class ClaimRules
{
    /// <summary>Has the volumes outlive the StoreCluster, when that is wanted, and those of removed members too. It may
    /// be deleted at any moment, so this comes before everything else, and nothing stops it.</summary>
    public static Decision? Release(Diagnosis diagnosis)
    {
        var view = diagnosis.View;

        return view.Spec.DeletesData
            ? null
            : view.First(
                view.Claims.Where(claim => claim.Metadata.DeletionTimestamp is null && view.Owns(claim))
                    .Select(owned => new Step.OwnClaim(owned.Metadata.Name, owned.Metadata.Uid, Owned: false))
                    .Concat(SecretRetention.Changes(view, owned: false))
            );
    }

    /// <summary>Volumes go with the StoreCluster where spec.storage.retentionPolicy.whenDeleted says so, also those of
    /// a cluster that never formed. That they outlive it is <see cref="Release"/>'s doing.</summary>
    public static Decision? Own(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        return view.Spec.DeletesData
            ? view.First(
                diagnosis
                    .Members.Select(member => member.Claim)
                    .OfType<V1PersistentVolumeClaim>()
                    .Where(claim => claim.Metadata.DeletionTimestamp is null && !view.Controls(claim))
                    .Select(claim => new Step.OwnClaim(claim.Metadata.Name, claim.Metadata.Uid, Owned: true))
                    .Concat(SecretRetention.Changes(view, owned: true))
            )
            : null;
    }

    /// <summary>Volumes tell whose data they hold; and a wish to change them is answered.</summary>
    public static Decision? Identify(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        var mark = VolumeIdentity.Of(view.Cluster, view.Status.ClusterToken!);
        var unmarked = diagnosis.Members.Select(member => Mark(member, mark)).OfType<Step>();
        if (view.First(unmarked.Concat(OfRemoved(diagnosis, mark))) is { } next)
            return next;
        var size = view.Spec.Storage.Size.ToResourceQuantity().ToDecimal();
        foreach (var member in diagnosis.Members)
        {
            if (member.Set?.Spec.VolumeClaimTemplates?.FirstOrDefault() is not { } template)
                continue;
            var held = (member.Claim is null ? null : VolumeSizes.Held(member.Claim))
                ?? VolumeSizes.Requested(template);
            if (held > size)
            {
                return new Decision.Decline(
                    StorageReasons.StorageUnchangeable,
                    $"spec.storage.size cannot shrink; {member.Name} keeps the volume that it was made with"
                );
            }
        }

        return null;
    }

    /// <summary>Null when the member's claim says what it is to say.</summary>
    static Step.MarkClaim? Mark(MemberHealth member, VolumeIdentity mark)
    {
        // A member that was removed never comes back; its StatefulSet may, in a cache that is behind.
        if (
            member.Claim is not { Metadata.DeletionTimestamp: null } claim
            || VolumeIdentity.Of(claim) is { IsRemoved: true }
            || member.Health.State == MemberState.Leaving
        )
            return null;
        // Until it is seen in the list, a member whose removal was begun may be out of it.
        var begun = member.Listed is null && VolumeIdentity.Of(claim) is { Removed: VolumeIdentity.Leaving };
        var wanted = begun ? mark with { Removed = VolumeIdentity.Leaving } : mark;
        return wanted.IsOn(claim) ? null : new Step.MarkClaim(claim.Metadata.Name, wanted);
    }

    /// <summary>Members leave though Kubernetes refuses to mark their volumes. That is made up for here.</summary>
    static IEnumerable<Step> OfRemoved(Diagnosis diagnosis, VolumeIdentity mark) =>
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
