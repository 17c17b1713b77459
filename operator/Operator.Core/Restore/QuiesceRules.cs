using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Rollout;
using Operator.Core.Workload;

namespace Operator.Core.Restore;

/// <summary>Stops serving clients before an in-place restore, so that its safety backup has every write.</summary>
/// <remarks>
/// 1. A first safety backup has shown that backups work, and all checks of <see cref="RestoreRules"/> have passed. The
///    attempt is recorded in the status.
/// 2. All members stop. Only then do they start again, as <see cref="QuiescedPod"/>s.
/// 3. The StoreRestore takes another full backup through the agents of these pods (see <see cref="SafetyBackup"/>).
///    They started after the last write was acknowledged, so no clock is needed to show that the backup is complete.
/// 4. The restore retires the members. If it fails or is deleted first, the record is removed, and
///    <see cref="Unquiesce"/> restarts the members as usual.
/// </remarks>
static class QuiesceRules
{
    /// <summary>The time for the members to stop, which takes up to 1 minute, and to start, which takes 5.</summary>
    static readonly TimeSpan RestartAllowance = TimeSpan.FromMinutes(10);

    /// <summary>
    /// Returns whether the restore has a safety backup that clients could still make incomplete. A restore that was
    /// confirmed while another one was stuck has no first backup, but needs the final one if that other was canceled.
    /// </summary>
    public static bool IsRequired(StoreRestore restore, StoreCluster cluster) =>
        restore.Status is { QuiescedAt: not null } or { SafetyBackup.Phase: StoreBackupStatus.Succeeded }
        || (restore.Status!.SafetyBackup is null && SafetyBackup.IsNeeded(restore.Spec, cluster));

    /// <summary>Returns the step that starts an attempt. The backup may take twice as long as the first one.</summary>
    public static Decision? Start(ClusterView view, StoreRestore restore)
    {
        if (view.Spec.Suspend)
            return new Decision.Decline(
                Reason.Suspended,
                "the safety backup needs the members; set spec.suspend to false"
            );
        var first = restore.Status!.SafetyBackup;
        var duration = first?.CompletedAt - first?.StartedAt ?? TimeSpan.Zero;
        return new BeginQuiesce(
            new QuiesceStatus
            {
                Name = restore.Metadata.Name,
                Uid = restore.Metadata.Uid,
                StartedAt = view.ObservedAt,
                Deadline = view.ObservedAt + RestartAllowance + 2 * duration,
            }
        );
    }

    /// <summary>Continues the attempt. Returns <c>null</c> if there is none, or if the restore may begin.</summary>
    public static Decision? Continue(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.Status.Quiesce is not { } quiesce)
            return null;
        if (
            view.Restore.Approved is not { Status: { } restore } approved
            || approved.Metadata.Uid != quiesce.Uid
            || view.Spec.Suspend
            || RestoreRules.FindDataAtRisk(diagnosis) is not null
        )
            return new EndQuiesce();
        var backup = restore.QuiescedAt == quiesce.StartedAt ? restore.SafetyBackup?.Phase : null;
        // A StoreRestore stays approved after a failed backup only with safetyBackup: IfPossible.
        if (backup == StoreBackupStatus.Failed)
            return null;
        if (RestartQuiesced(diagnosis, quiesce) is { } restart)
            return restart;
        return backup == StoreBackupStatus.Succeeded
            ? null
            : new Decision.Halt(Reason.Restoring, $"waiting for the safety backup of StoreRestore {quiesce.Name}");
    }

    /// <summary>Restarts the members that are still quiesced after an attempt has ended without a restore.</summary>
    public static Decision? Unquiesce(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        // A rendered StatefulSet has one replica, so this waits until the cluster is resumed.
        if (view.Spec.Suspend)
            return null;
        var templates = diagnosis.Members.Where(member => QuiescedPod.IsQuiesced(TemplateOf(member)));
        // No quiesced member serves clients, so the pods restart together.
        var pods = diagnosis.Members.Where(member =>
            member.Pod is { Metadata.DeletionTimestamp: null } pod
            && QuiescedPod.IsQuiesced(pod.Metadata)
            && !QuiescedPod.IsQuiesced(TemplateOf(member))
            && ClaimState.StopBlocker(member) is null
        );
        return view.NextStep([
            .. templates.Select(member => Render(diagnosis, member)),
            .. pods.Select(member => new Step.DeletePod(member.Pod!, "the member must serve clients again")),
        ]);
    }

    static Decision? RestartQuiesced(Diagnosis diagnosis, QuiesceStatus quiesce)
    {
        var view = diagnosis.View;
        var sets = diagnosis
            .Members.Where(member => member.StatefulSet is { Metadata.DeletionTimestamp: null })
            .ToLookup(member => QuiescedPod.IsQuiesced(TemplateOf(member), quiesce));
        var serving = view.Pods.FirstOrDefault(pod => MayServe(diagnosis, pod, quiesce));
        // A member that serves next to quiesced ones can acknowledge writes after their backup.
        if (serving is not null && sets[true].Any())
            return new BeginQuiesce(quiesce with { StartedAt = view.ObservedAt });
        var running = sets[false].Where(member => member.StatefulSet!.Spec.Replicas != 0);
        if (running.OrderBy(member => member.Name == diagnosis.Leader?.Name).FirstOrDefault() is { } next)
            return new Step.ScaleStatefulSet(next.Name, next.StatefulSet!.Metadata.Uid, Replicas: 0);
        return serving is null
            ? view.NextStep(sets[false].Select(member => Render(diagnosis, member)))
            : new Decision.Halt(Reason.PodTerminating, $"waiting for pod {serving.Metadata.Name} to terminate");
    }

    /// <summary>A lost node never confirms that its pod has stopped, so that pod counts only if it responds.</summary>
    static bool MayServe(Diagnosis diagnosis, V1Pod pod, QuiesceStatus quiesce) =>
        MemberName.FromPodName(diagnosis.View.Name, pod.Metadata.Name) is { } name
        && !QuiescedPod.IsQuiesced(pod.Metadata, quiesce)
        && !(pod.Metadata.DeletionTimestamp is not null && diagnosis.Find($"{name}")?.Loss?.Reason == Reason.NodeLost);

    static V1ObjectMeta? TemplateOf(MemberHealth member) => member.StatefulSet?.Spec.Template.Metadata;

    /// <summary>Renders the member as the status requires, without applying an update that is still pending.</summary>
    static Step.Apply Render(Diagnosis diagnosis, MemberHealth member) =>
        new Step.Apply(
            StagedTemplate.RenderCurrent(diagnosis, member, DesiredStatefulSet.BootstrapModeOf(diagnosis.View, member))
        );
}
