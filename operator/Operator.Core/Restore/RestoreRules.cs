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
/// 1. A StoreRestore has been confirmed. The old volumes remain, so Kubernetes must admit additional PVCs. As long as
///    a quota has no room for them, or the <see cref="SourceCheck"/> has not passed, the old members serve. They are
///    then quiesced for the final safety backup (see <see cref="QuiesceRules"/>). After that, the UID of the
///    StoreRestore is recorded in the status as the new cluster token, together with the new incarnation, the restore
///    source, and the revision that the restored cluster must exceed. All later steps belong to the new incarnation.
/// 2. The StatefulSets of all members with numbers up to <see cref="InPlaceRestoreStatus.RetiredThrough"/> are deleted,
///    and the operator waits for their pods to terminate. This ensures that no client can write to the old cluster once
///    the new cluster is running behind the same Services.
/// 3. The bootstrap rule creates the seed member as usual, with a new member number and the restore init container.
/// 4. Once the cluster has bootstrapped, the Scale and Join rules add the other members. The old volumes stay until a
///    user releases them. Until then, <see cref="CancelRules"/> can return to them.
/// Old and new members can never form a cluster together. They have different tokens and therefore different cluster
/// IDs, and member numbers are never reused.
/// </remarks>
public static class RestoreRules
{
    public static Decision? Begin(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (
            view.Restore.Approved is not { Status: { IncarnationAfter: { } next, Source: { } source } approved } restore
        )
            return null;
        if (IsDue(view, approved))
            return Start(diagnosis, restore, source);

        // Resume a restore whose status was lost. The cluster token and the incarnation have already been recovered
        // from the StatefulSet of the new seed member.
        return
            next == view.Incarnation
            && view.Status.InPlaceRestore is null
            && view.Status.ClusterToken == restore.Metadata.Uid
            ? new ResumeInPlaceRestore(source, RecoverStatus(view, restore, approved))
            : null;
    }

    /// <summary>
    /// Incarnation numbers start over when a StoreCluster is recreated. Comparing the UID prevents an earlier
    /// confirmation from applying to the recreated cluster.
    /// </summary>
    static bool IsDue(ClusterView view, StoreRestoreStatus approved) =>
        approved.IncarnationAfter == view.Incarnation + 1 && approved.ClusterUid == view.Cluster.Metadata.Uid;

    /// <summary>
    /// Returns a message with a remedy if stopping the members would destroy a volume, or <c>null</c> otherwise. A PVC
    /// that is marked for deletion is removed as soon as its pod stops.
    /// </summary>
    public static string? FindDataAtRisk(Diagnosis diagnosis)
    {
        if (diagnosis.Members.Select(ClaimState.StopBlocker).OfType<string>().FirstOrDefault() is { } lost)
            return $"{lost}, and the restore could still fail after that data is lost. See the StorageHealthy"
                + $" condition for how to keep the data, or delete that pod if the data is not needed";
        // Pods on lost nodes may already be terminating, and Retire force-deletes them.
        return diagnosis
            .Members.Select(member => ClaimState.ForceDeleteBlocker(diagnosis.View, member, "a restore"))
            .FirstOrDefault(risk => risk is not null);
    }

    static Decision? Start(Diagnosis diagnosis, StoreRestore restore, RestoreSpec source)
    {
        var view = diagnosis.View;
        var begin = new BeginInPlaceRestore(source, CreateStatus(view, restore, restore.Status!));
        var rejection = RestoreQuota.Require(view) ?? view.Restore.VolumeRejection;
        // The checks have passed, and the Quiesce rule has waited for the backup. The quota may have filled up since.
        if (view.Status.Quiesce is not null)
            return rejection?.Reason == Reason.QuotaExceeded ? new EndQuiesce() : begin;
        var mustQuiesce = QuiesceRules.IsRequired(restore, view.Cluster);
        // The status was lost, and the members that are serving must be found again first.
        if (mustQuiesce && !view.IsBootstrapped)
            return null;
        if (view.IsBootstrapped && FindDataAtRisk(diagnosis) is { } risk)
            return new Decision.Decline(Reason.VolumeDeleting, risk);
        // A cluster that is down needs only the seed's volume to start.
        if (!mustQuiesce && RestoreQuota.IsClusterDown(diagnosis))
            rejection = view.Restore.VolumeRejection;
        if ((rejection ?? SourceCheck.Require(view, restore, source)) is { } check)
            return check;
        return mustQuiesce ? QuiesceRules.Start(view, restore) : begin;
    }

    /// <summary>
    /// Returns the PVC that the seed's StatefulSet would create, or <c>null</c> if no restore is about to start.
    /// </summary>
    public static V1PersistentVolumeClaim? VolumeToCheck(ClusterView view)
    {
        if (
            view is not { Status.ClusterToken: not null, Restore.Approved.Status: { Source: not null } approved }
            || !IsDue(view, approved)
            || SpecValidation.Check(view) is not null
        )
            return null;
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
    public static Decision? Retire(Diagnosis diagnosis) =>
        Stop(diagnosis.View, diagnosis.View.IsRetired, "the previous incarnation");

    /// <summary>Stops the selected members. Returns <c>null</c> once none of their pods is left.</summary>
    internal static Decision? Stop(ClusterView view, Func<MemberName?, bool> selects, string owner)
    {
        var former =
            from set in view.StatefulSets
            where view.Owns(set) && set.Metadata.DeletionTimestamp is null
            let member = MemberName.Parse(view.Name, set.Metadata.Name)
            where selects(member)
            select new Step.DeleteStatefulSet(member.Value, set.Metadata.Uid);
        if (view.NextStep(former) is { } delete)
            return delete;

        var left = view.Pods.FirstOrDefault(pod => selects(MemberName.FromPodName(view.Name, pod.Metadata.Name)));
        return left is null ? null : PodRemoval.Await(view, left, qualifier: $" of {owner}");
    }

    /// <summary>
    /// Clears the list of retired members once the restored cluster has bootstrapped. After a rollback to 0.1.0, the
    /// operator would delete the volumes of the listed members.
    /// </summary>
    public static Decision? RetainVolumes(Diagnosis diagnosis) =>
        diagnosis.View is { IsBootstrapped: true, Status.InPlaceRestore.Retired.Count: > 0 }
            ? new RetainRetiredVolumes()
            : null;

    static InPlaceRestoreStatus CreateStatus(ClusterView view, StoreRestore restore, StoreRestoreStatus approved)
    {
        var former = view.Status.InPlaceRestore;
        // A member that is being removed is included explicitly, because its volume may be its only remaining object.
        IEnumerable<string> leaving = view.Status.Operation is { Kind: Operations.Remove } removal
            ? [removal.Member]
            : [];
        var present = view
            .StatefulSets.Where(view.Owns)
            .Select(set => set.Metadata.Name)
            .Concat(view.Membership?.Members.Select(member => member.Name?.ToString()).OfType<string>() ?? [])
            .Concat(leaving);
        return new InPlaceRestoreStatus
        {
            Name = restore.Metadata.Name,
            Uid = restore.Metadata.Uid,
            FormerClusterId = approved.ClusterId,
            AboveRevision = HighestRevision(view, approved),
            RetiredThrough = MemberNumbers.Next(view).Number - 1,
            // If the current incarnation never bootstrapped, the volumes of the preceding one remain the fallback.
            Retired =
            [
                .. (view.IsBootstrapped ? [] : former?.Retired ?? [])
                    .Concat(present)
                    .Distinct()
                    .Order(StringComparer.Ordinal),
            ],
            Fallback = FallbackOf(view),
            StartedAt = view.ObservedAt,
        };
    }

    /// <summary>
    /// Reconstructs the restore status after it was lost. The seed member is the lowest-numbered member that has the
    /// current cluster token. All members with lower numbers belong to previous incarnations.
    /// </summary>
    /// <remarks>
    /// PVCs are checked in addition to StatefulSets, because a recreated StoreCluster adopts its PVCs before it creates
    /// any StatefulSet. Only the volumes of the cluster that is being replaced are the fallback.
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
            Fallback = new()
            {
                LastMember = seed - 1,
                Members = MembersWithVolumes(view, mark => mark.ClusterId is { } id && id == approved.ClusterId),
            },
            StartedAt = view.ObservedAt,
        };
    }

    /// <summary>If the current incarnation never bootstrapped, the fallback of its restore is passed on.</summary>
    static FallbackStatus FallbackOf(ClusterView view) =>
        view is { IsBootstrapped: false, Status.InPlaceRestore: { } unfinished }
            ? unfinished.Fallback
                ?? new() { LastMember = unfinished.RetiredThrough, Members = unfinished.Retired ?? [] }
            : new()
            {
                LastMember = MemberNumbers.Next(view).Number - 1,
                Members = MembersWithVolumes(view, mark => mark.Token == view.Status.ClusterToken),
                InPlaceRestore = view.Status.InPlaceRestore is { } earlier ? earlier with { Fallback = null } : null,
            };

    static List<string> MembersWithVolumes(ClusterView view, Func<VolumeIdentity, bool> selects) =>
        [
            .. RetainedData
                .FindAll(view)
                .Where(data => selects(data.Mark))
                .SelectMany(data => data.Members)
                .Take(MemberList.MaxMembers)
                .Select(member => member.ToString()),
        ];

    static long HighestRevision(ClusterView view, StoreRestoreStatus approved) =>
        Math.Max(RevisionHighWater.Highest(view), approved.CurrentRevision ?? 0);
}
