using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Workload;

namespace Operator.Core.Restore;

/// <summary>
/// Restores a running cluster from a backup. The current members are retired, and new members are bootstrapped as the
/// next incarnation of the cluster.
/// </summary>
/// <remarks>
/// 1. A StoreRestore has been confirmed and its safety backup is complete. The UID of the StoreRestore is recorded in
///    the status as the new cluster token. The status also records the new incarnation, the restore source, and the
///    revision that the restored cluster must exceed. Nothing else has been changed yet, and all later steps belong to
///    the new incarnation. The old volumes remain until step 4, so Kubernetes must admit an additional PVC. As long as
///    a quota rejects that PVC, or the <see cref="SourceCheck"/> has not passed, the old members keep serving.
/// 2. The StatefulSets of all members with numbers up to <see cref="InPlaceRestoreStatus.RetiredThrough"/> are deleted,
///    and the operator waits for their pods to terminate. This ensures that no client can write to the old cluster once
///    the new cluster is running behind the same Services.
/// 3. The bootstrap rule creates the seed member as usual, with a new member number and the restore init container. The
///    old volumes are untouched until the seed member responds, so a corrupt backup causes no data loss.
/// 4. Once the cluster has bootstrapped, the Scale and Join rules add the other members, and the old volumes are
///    treated like the volumes of removed members.
/// Old and new members can never form a cluster together. They have different tokens and therefore different cluster
/// IDs, and member numbers are never reused.
/// </remarks>
static class RestoreRules
{
    /// <summary>
    /// How long a successful dry run for an additional PVC remains valid. The period begins at the start of the
    /// reconcile that performed the dry run, and a reconcile may take a minute.
    /// </summary>
    static readonly TimeSpan DryRunValidity = TimeSpan.FromMinutes(2);

    public static Decision? Begin(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (
            view.Restore.Approved is not { Status: { IncarnationAfter: { } next, Source: { } source } approved } restore
        )
            return null;
        // Incarnation numbers start over when a StoreCluster is recreated. Comparing the UID prevents an earlier
        // confirmation from applying to the recreated cluster.
        if (next == view.Incarnation + 1 && approved.ClusterUid == view.Cluster.Metadata.Uid)
        {
            // The old volumes must be kept until the restored cluster is serving. A PVC that is marked for deletion
            // would be removed as soon as its pod stops.
            if (
                view.IsBootstrapped
                && diagnosis.Members.Select(ClaimState.StopBlocker).OfType<string>().FirstOrDefault() is { } lost
            )
                return new Decision.Decline(
                    Reason.VolumeDeleting,
                    $"{lost}, and the restore could still fail after that data is lost. See the StorageHealthy"
                        + $" condition for how to keep the data, or delete that pod if the data is not needed"
                );
            // Pods on lost nodes may already be terminating, and Retire force-deletes them.
            if (
                view.IsBootstrapped
                && diagnosis
                    .Members.Select(member => ClaimState.ForceDeleteBlocker(view, member, "a restore"))
                    .FirstOrDefault(lost => lost is not null)
                    is { } risk
            )
                return new Decision.Decline(Reason.VolumeDeleting, risk);
            if (SourceCheck.Require(view, restore, source) is { } check)
                return check;
            return view.ObservedAt - view.Restore.VolumeAcceptedAt < DryRunValidity
                ? new BeginInPlaceRestore(source, CreateStatus(view, restore, approved))
                : new DryRunVolume(NextVolume(view));
        }

        // Resume a restore whose status was lost. The cluster token and the incarnation have already been recovered
        // from the StatefulSet of the new seed member.
        return
            next == view.Incarnation
            && view.Status.InPlaceRestore is null
            && view.Status.ClusterToken == restore.Metadata.Uid
            ? new ResumeInPlaceRestore(source, RecoverStatus(view, restore, approved))
            : null;
    }

    /// <summary>Returns the PVC that the next member's StatefulSet would create.</summary>
    static V1PersistentVolumeClaim NextVolume(ClusterView view)
    {
        var next = MemberNumbers.Next(view);
        var mode = BootstrapMode.Existing(next, view.Namespace);
        var claim = DesiredStatefulSet.Member(view, next, mode, set: null).Spec.VolumeClaimTemplates[0];
        claim.Metadata.Name = next.Claim;
        claim.Metadata.NamespaceProperty = view.Namespace;
        return claim;
    }

    /// <summary>
    /// Deletes the StatefulSets of the previous incarnation, and then waits for their pods to terminate.
    /// </summary>
    public static Decision? Retire(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.Status.InPlaceRestore is null)
            return null;
        var former =
            from set in view.StatefulSets
            where view.Owns(set) && set.Metadata.DeletionTimestamp is null
            let member = MemberName.Parse(view.Name, set.Metadata.Name)
            where view.IsRetired(member)
            select new Step.DeleteStatefulSet(member.Value, set.Metadata.Uid);
        if (view.NextStep(former) is { } delete)
            return delete;

        var left = view.Pods.FirstOrDefault(pod =>
            view.IsRetired(MemberName.FromPodName(view.Name, pod.Metadata.Name))
        );
        return left is null ? null : PodRemoval.Await(view, left, qualifier: " of the previous incarnation");
    }

    /// <summary>
    /// Records that the volumes of the previous incarnation are retained permanently. A later change of the policy to
    /// Delete applies only to members that leave afterward.
    /// </summary>
    public static Decision? RetainVolumes(Diagnosis diagnosis) =>
        diagnosis.View is { IsBootstrapped: true, Status.InPlaceRestore.Retired.Count: > 0 } view
        && view.Spec.Storage.RetentionPolicy.WhenScaled != RetentionPolicySpec.Delete
            ? new RetainRetiredVolumes()
            : null;

    /// <summary>Deletes the volumes of the previous incarnation once they are no longer needed as a fallback.</summary>
    public static Decision? Volumes(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.Spec.Storage.RetentionPolicy.WhenScaled != RetentionPolicySpec.Delete)
            return null;
        var left =
            from claim in view.Claims
            where claim.Metadata.DeletionTimestamp is null && DataSafety.IsDiscarded(view, claim)
            let member = MemberName.FromClaimName(view.Name, claim.Metadata.Name)
            where member is not null
            select new Step.DeleteClaim(member.Value, claim.Metadata.Name, claim.Metadata.Uid);
        return view.NextStep(left);
    }

    static InPlaceRestoreStatus CreateStatus(ClusterView view, StoreRestore restore, StoreRestoreStatus approved)
    {
        var former = view.Status.InPlaceRestore;
        // Volumes that were retained before the restore are not cleaned up. A member that is being removed is included
        // explicitly, because its volume may be its only remaining object.
        IEnumerable<string> leaving = view.Status.Operation is { Kind: Operations.Remove } removal
            ? [removal.Member]
            : [];
        var present = view
            .StatefulSets.Where(view.Owns)
            .Select(set => set.Metadata.Name)
            .Concat(view.Membership?.Members.Select(member => member.Name?.ToString()).OfType<string>() ?? [])
            .Concat(leaving)
            .Concat(PendingVolumeDeletions(view));
        return new InPlaceRestoreStatus
        {
            Name = restore.Metadata.Name,
            Uid = restore.Metadata.Uid,
            FormerClusterId = approved.ClusterId,
            AboveRevision = HighestRevision(view, approved),
            RetiredThrough = MemberNumbers.Next(view).Number - 1,
            // If the current incarnation never bootstrapped, the volumes of the preceding incarnation have not been
            // cleaned up yet, so they stay in the list.
            Retired =
            [
                .. (view.IsBootstrapped ? [] : former?.Retired ?? [])
                    .Concat(present)
                    .Distinct()
                    .Order(StringComparer.Ordinal),
            ],
            StartedAt = view.ObservedAt,
        };
    }

    /// <summary>Returns the previously removed members whose volumes are still waiting to be deleted.</summary>
    static IEnumerable<string> PendingVolumeDeletions(ClusterView view) =>
        view
            .Claims.Where(claim =>
                VolumeIdentity.Of(claim) is { Removed: RetentionPolicySpec.Delete } mark
                && mark.Token == view.Status.ClusterToken
            )
            .Select(claim => MemberName.FromClaimName(view.Name, claim.Metadata.Name)?.ToString())
            .OfType<string>();

    /// <summary>
    /// Reconstructs the restore status after it was lost. The seed member is the lowest-numbered member that has the
    /// current cluster token. All members with lower numbers belong to previous incarnations.
    /// </summary>
    /// <remarks>
    /// PVCs are checked in addition to StatefulSets, because a recreated StoreCluster adopts its PVCs before it creates
    /// any StatefulSet. Only the volumes of the cluster that is being replaced are retired. Other volumes from previous
    /// incarnations may have been retained intentionally.
    /// </remarks>
    static InPlaceRestoreStatus RecoverStatus(ClusterView view, StoreRestore restore, StoreRestoreStatus approved)
    {
        var seed = view.StatefulSets.Where(set =>
                view.Owns(set) && set.GetAnnotation(Annotations.ClusterToken) == view.Status.ClusterToken
            )
            .Select(set => MemberName.Parse(view.Name, set.Metadata.Name)?.Number)
            .Concat(
                view.Claims.Where(claim => VolumeIdentity.Of(claim)?.Token == view.Status.ClusterToken)
                    .Select(claim => MemberName.FromClaimName(view.Name, claim.Metadata.Name)?.Number)
            )
            .Min()
            ?? MemberNumbers.Next(view).Number;
        return new InPlaceRestoreStatus
        {
            Name = restore.Metadata.Name,
            Uid = restore.Metadata.Uid,
            FormerClusterId = approved.ClusterId,
            AboveRevision = HighestRevision(view, approved),
            RetiredThrough = seed - 1,
            Retired =
            [
                .. view
                    .Claims.Where(claim => VolumeIdentity.Of(claim)?.ClusterId is { } id && id == approved.ClusterId)
                    .Select(claim => MemberName.FromClaimName(view.Name, claim.Metadata.Name))
                    .OfType<MemberName>()
                    .Where(member => member.Number < seed)
                    .Order()
                    .Select(member => member.ToString()),
            ],
            StartedAt = view.ObservedAt,
        };
    }

    /// <summary>
    /// Returns the highest revision among the voters' median, the backups and the high-water mark. The actual
    /// revision may be higher, because some members lag and writes continue until the last member stops. The restore
    /// allows for that difference by increasing the revision by one billion.
    /// </summary>
    static long HighestRevision(ClusterView view, StoreRestoreStatus approved) =>
        new[]
        {
            Median.Of(view.Reports.Values.Where(report => !report.Learner).Select(report => report.Revision)),
            view.Status.Backup?.RecoverableRevision ?? 0,
            approved.CurrentRevision ?? 0,
            RevisionHighWater.Recorded(view),
        }.Max();
}
