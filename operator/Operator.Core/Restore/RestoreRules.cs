using k8s.Models;
using Operator.Api;
using Operator.Core.Bootstrap;
using Operator.Core.Model;
using Operator.Core.Workload;

namespace Operator.Core.Restore;

/// <summary>Restores a running cluster from a backup, by retiring one epoch and bootstrapping the next.</summary>
/// <remarks>
/// 1. a StoreRestore was confirmed and its safety backup is there; its uid goes to status as the new cluster token,
/// with the epoch, what is to be restored, and the revision that it has to lie
///    above. Nothing has been touched, and from here on everything below belongs to the new epoch. As the old volumes
///    stay until 4, Kubernetes has to take one more: while a quota refuses it, the old members serve on;
/// 2. every StatefulSet of a member with a number up to <see cref="RestorationStatus.RetiredThrough"/> is deleted, and
/// the end of its pod awaited: no client can write to the old
///    cluster when the new one answers at the same Services;
/// 3. Form makes the seed as it makes any, with a number of its own and the restore container before its store. Until
/// it has answered, the old members' volumes are untouched: a backup that
///    turns out to be damaged costs nothing but time;
/// 4. the cluster has formed: Scale and Join add the others, and the old volumes go as those of members that were
/// removed. Old and new never meet: they have different tokens, hence different ids, and no two members ever have the
/// same number.
/// </remarks>
static class RestoreRules
{
    /// <summary>How long it holds that Kubernetes would take one more volume claim. It counts from the beginning of the
    /// pass that asked, and a pass may take a minute.</summary>
    static readonly TimeSpan AskAgain = TimeSpan.FromMinutes(2);

    public static Decision? Begin(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.Restore.Approved is not { Status: { EpochAfter: { } next, Source: { } source } approved } restore)
            return null;
        // Epochs begin anew with a StoreCluster of the same name: what was confirmed for the one before is not for it.
        if (next == view.Epoch + 1 && approved.ClusterUid == view.Cluster.Metadata.Uid)
        {
            // The old volumes are to be there until the new epoch serves, and these would go when it begins.
            if (
                view.Formed
                && diagnosis.Members.Select(ClaimState.LostWithPod).OfType<string>().FirstOrDefault() is { } lost
            )
                return new Decision.Decline(
                    Reason.VolumeDeleting,
                    $"{lost}, and a restore may fail after that. StorageHealthy says how to keep the data; if nobody"
                        + " needs it, delete that pod"
                );
            // Kubernetes may have told pods on lost nodes to end already, and Retire forgets those.
            if (
                view.Formed
                && diagnosis
                    .Members.Select(member => ClaimState.LostForGood(view, member, "a restore"))
                    .FirstOrDefault(lost => lost is not null)
                    is { } forgotten
            )
                return new Decision.Decline(Reason.VolumeDeleting, forgotten);
            return view.ObservedAt - view.Restore.VolumeAcceptedAt < AskAgain
                ? new BeginRestoration(source, Begun(view, restore, approved))
                : new TryVolume(NextVolume(view));
        }

        // Status was lost in between; token and epoch were found on the new seed's StatefulSet.
        return next == view.Epoch && view.Status.Restoration is null && view.Status.ClusterToken == restore.Metadata.Uid
            ? new ResumeRestoration(source, Resumed(view, restore, approved))
            : null;
    }

    /// <summary>As the next member's StatefulSet has Kubernetes make it.</summary>
    static V1PersistentVolumeClaim NextVolume(ClusterView view)
    {
        var next = MemberNumbers.Next(view);
        var mode = BootstrapMode.Existing(next, view.Namespace);
        var claim = DesiredStatefulSet.Member(view, next, mode, set: null).Spec.VolumeClaimTemplates[0];
        (claim.Metadata.Name, claim.Metadata.NamespaceProperty) = (next.Claim, view.Namespace);
        return claim;
    }

    /// <summary>The old epoch's members: their StatefulSets, then the end of their pods.</summary>
    public static Decision? Retire(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.Status.Restoration is null)
            return null;
        var former =
            from set in view.StatefulSets
            where view.Owns(set) && set.Metadata.DeletionTimestamp is null
            let member = MemberName.Parse(view.Name, set.Metadata.Name)
            where view.IsRetired(member)
            select new Step.DeleteStatefulSet(member.Value, set.Metadata.Uid);
        if (view.First(former) is { } delete)
            return delete;

        var left = view.Pods.FirstOrDefault(pod => view.IsRetired(MemberName.OfPod(view.Name, pod.Metadata.Name)));
        return left is null ? null : PodRemoval.Await(view, left, whose: " of the former epoch");
    }

    /// <summary>Records that the old epoch's volumes are retained for good. A later change to Delete applies only to
    /// members that leave afterwards.</summary>
    public static Decision? KeepVolumes(Diagnosis diagnosis) =>
        diagnosis.View is { Formed: true, Status.Restoration.Retired.Count: > 0 } view
        && view.Spec.Storage.RetentionPolicy.WhenScaled != RetentionPolicySpec.Delete
            ? new KeepRetired()
            : null;

    /// <summary>The old epoch's volumes, once nobody can want to go back to them.</summary>
    public static Decision? Volumes(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.Spec.Storage.RetentionPolicy.WhenScaled != RetentionPolicySpec.Delete)
            return null;
        var left =
            from claim in view.Claims
            where claim.Metadata.DeletionTimestamp is null && DataSafety.IsGivenUp(view, claim)
            let member = MemberName.OfClaim(view.Name, claim.Metadata.Name)
            where member is not null
            select new Step.DeleteClaim(member.Value, claim.Metadata.Name, claim.Metadata.Uid);
        return view.First(left);
    }

    static RestorationStatus Begun(ClusterView view, StoreRestore restore, StoreRestoreStatus approved)
    {
        var former = view.Status.Restoration;
        // A member whose volume was kept by retention before is none of ours to clean up. Of one that is just being
        // removed nothing but its volume may be left.
        IEnumerable<string> leaving = view.Status.Operation is { Kind: Operations.Remove } removal
            ? [removal.Member]
            : [];
        var present = view
            .StatefulSets.Where(view.Owns)
            .Select(set => set.Metadata.Name)
            .Concat(view.Membership?.Members.Select(member => member.Name?.ToString()).OfType<string>() ?? [])
            .Concat(leaving)
            .Concat(LeftToDelete(view));
        return new RestorationStatus
        {
            Name = restore.Metadata.Name,
            Uid = restore.Metadata.Uid,
            FormerClusterId = approved.ClusterId,
            AboveRevision = Highest(view, approved),
            RetiredThrough = MemberNumbers.Next(view).Number - 1,
            // Of an epoch that has not formed, those of the one before are still kept.
            Retired =
            [
                .. (view.Formed ? [] : former?.Retired ?? []).Concat(present).Distinct().Order(StringComparer.Ordinal),
            ],
            StartedAt = view.ObservedAt,
        };
    }

    /// <summary>Of members that were removed before, whose volumes had yet to go.</summary>
    static IEnumerable<string> LeftToDelete(ClusterView view) =>
        view
            .Claims.Where(claim =>
                VolumeIdentity.Of(claim) is { Removed: RetentionPolicySpec.Delete } mark
                && mark.Token == view.Status.ClusterToken
            )
            .Select(claim => MemberName.OfClaim(view.Name, claim.Metadata.Name)?.ToString())
            .OfType<string>();

    /// <summary>The lowest number under the present token is the seed's; whoever is below was before.</summary>
    /// <remarks>Volumes tell it, too: a StoreCluster that was deleted and applied again has taken them up, and has no
    /// StatefulSet yet. Of those below, only the volumes of the cluster that was given up are given up: others may have
    /// been kept for longer.</remarks>
    static RestorationStatus Resumed(ClusterView view, StoreRestore restore, StoreRestoreStatus approved)
    {
        var seed = view.StatefulSets.Where(set =>
                view.Owns(set) && set.GetAnnotation(Annotations.ClusterToken) == view.Status.ClusterToken
            )
            .Select(set => MemberName.Parse(view.Name, set.Metadata.Name)?.Number)
            .Concat(
                view.Claims.Where(claim => VolumeIdentity.Of(claim)?.Token == view.Status.ClusterToken)
                    .Select(claim => MemberName.OfClaim(view.Name, claim.Metadata.Name)?.Number)
            )
            .Min()
            ?? MemberNumbers.Next(view).Number;
        return new RestorationStatus
        {
            Name = restore.Metadata.Name,
            Uid = restore.Metadata.Uid,
            FormerClusterId = approved.ClusterId,
            AboveRevision = Highest(view, approved),
            RetiredThrough = seed - 1,
            Retired =
            [
                .. view
                    .Claims.Where(claim => VolumeIdentity.Of(claim)?.ClusterId is { } id && id == approved.ClusterId)
                    .Select(claim => MemberName.OfClaim(view.Name, claim.Metadata.Name))
                    .OfType<MemberName>()
                    .Where(member => member.Number < seed)
                    .Order()
                    .Select(member => member.ToString()),
            ],
            StartedAt = view.ObservedAt,
        };
    }

    /// <summary>Of what members say now, what the backups knew, and what an earlier restore began above. Between this
    /// look and the end of the last member more is given out, and some members are behind: that is what the restore's
    /// own raise (a billion) is for.</summary>
    static long Highest(ClusterView view, StoreRestoreStatus approved) =>
        new[]
        {
            Median.Of(view.Reports.Values.Where(report => !report.Learner).Select(report => report.Revision)),
            view.Status.Backup?.RecoverableRevision ?? 0,
            approved.CurrentRevision ?? 0,
            view.Status.Restoration is { } former ? former.AboveRevision + RestoreContainer.Raise : 0,
        }.Max();
}
