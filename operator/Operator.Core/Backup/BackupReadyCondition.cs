using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Backup;

/// <summary>True while the newest verified recoverable moment is no older than spec.backup.recoveryPointSeconds,
/// computed anew in each pass. Null without spec.backup.</summary>
static class BackupReadyCondition
{
    public static ConditionValue? Judge(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.Spec.Backup is not { } backup)
            return null;
        if (diagnosis.InvalidSpec is { } invalid)
            return ConditionValue.Unknown(Reason.InvalidSpec, invalid);
        if (view.Spec.Suspend)
            return ConditionValue.Unknown(Reason.Suspended, "nothing is written, and no backup is taken");
        if (!view.Formed)
            return view.Backup.SecretErrors is [var first, ..] flaws
                ? ConditionValue.False(first.Reason, SpecValidation.Together(flaws.Select(flaw => flaw.Message))!)
                : ConditionValue.Unknown(Reason.Bootstrapping, "the cluster has not formed yet");
        var (rpo, heard) = (TimeSpan.FromSeconds(backup.RecoveryPointSeconds), view.Backup.Agents.Count > 0);
        // What was backed up stays so when nobody answers; only that it goes on is not known.
        var until = heard
            ? view.Backup.Agents.Authority()!.RecoverableTo?.UtcDateTime
            : view.Status.Backup?.RecoverableUntil;
        if (until is not null && LostKey(view, backup) is { } lost)
            return lost;
        if (Unfit(view, until) is { } unfit)
            return ConditionValue.False(
                unfit.Reason,
                $"nothing is backed up any more: {AgentContainer.Words(backup, unfit)}"
            );
        if (until is null)
            return heard
                ? Nothing(view)
                : ConditionValue.Unknown(BackupReasons.BackupAgentUnreachable, "no backup agent answers");
        // Nobody can say how long ago that was.
        if (view.IsAhead(until))
            return ConditionValue.False(
                BackupReasons.ClockAhead,
                $"the backups are said to reach until {until:u}, which is still to come: set the clocks of the"
                    + " members' nodes right, or of the operator's"
            );
        if (view.ObservedAt - until > rpo)
            return Behind(view, backup, until.Value, heard);
        if (FailedDrill(view) is { } drill)
            return ConditionValue.False(
                BackupReasons.VerificationFailed,
                $"the newest backup was restored for practice at {drill.Time:u} and failed: {drill.Message}"
            );
        return heard
            ? ConditionValue.True(
                BackupReasons.Recoverable,
                $"what was acknowledged more than {Lifetime.Words(backup.RecoveryPointSeconds)} ago can be restored"
            )
            : ConditionValue.Unknown(BackupReasons.BackupAgentUnreachable, "no backup agent answers");
    }

    /// <summary>Agents go on with the key that they have read, and do not miss its Secret until they restart.</summary>
    static ConditionValue? LostKey(ClusterView view, BackupSpec backup) =>
        view.Backup.IsKeyMissing && backup.EncryptionKeySecret is { } key
            ? ConditionValue.False(
                Reason.SecretMissing,
                $"Secret {key.Name} is gone; put the same key back under {key.Key}: "
                    + (
                        view.Status.Backup?.PublicKey is null
                            ? "nothing can be restored without it"
                            : "agents that restart back up nothing without it"
                    )
            )
            : null;

    /// <summary>
    /// What all agents have against their settings since the last recoverable moment, such as another key in its
    /// Secret: it does not pass by waiting.
    /// </summary>
    static AgentFailure? Unfit(ClusterView view, DateTime? until) =>
        until is not null
        && view.Backup.Agents.Count > 0
        && view.Backup.Agents.Values.All(agent =>
            agent.LastFailure is { } failure
            && failure.Reason == BackupReasons.BackupMisconfigured
            && failure.At.UtcDateTime > until
        )
            ? view.Backup.Agents.LastFailure()
            : null;

    static ConditionValue Nothing(ClusterView view) =>
        view.Backup.Agents.LastFailure() is { } failure
            ? ConditionValue.False(
                failure.Reason,
                $"nothing is backed up: {AgentContainer.Words(view.Spec.Backup!, failure)}"
            )
            : ConditionValue.Unknown(BackupReasons.FirstBackup, "the first full backup is being taken");

    static ConditionValue Behind(ClusterView view, BackupSpec backup, DateTime until, bool heard)
    {
        var behind =
            $"nothing later than {until:u} can be restored, which is more than recoveryPointSeconds"
            + $" ({backup.RecoveryPointSeconds}) ago";
        if (!heard)
            return ConditionValue.False(BackupReasons.BackupAgentUnreachable, $"{behind}, and no backup agent answers");
        return view.Backup.Agents.LastFailure() is { } failure && failure.At.UtcDateTime > until
            ? ConditionValue.False(failure.Reason, $"{behind}: {AgentContainer.Words(backup, failure)}")
            : ConditionValue.False(BackupReasons.BackupBehind, behind);
    }

    /// <summary>A full backup that is newer than the drill is another one than that which failed. That another agent's
    /// drill passed since is no proof: somebody may have taken that agent over.</summary>
    static DrillStatus? FailedDrill(ClusterView view)
    {
        var full = view.Backup.Agents.Witness()?.LastFull?.Time.UtcDateTime;
        DrillStatus?[] drills = [.. BackupReport.Drills(view), BackupReport.Drill(view)];
        return drills
            .OfType<DrillStatus>()
            .Where(drill => !drill.Passed && (view.IsAhead(full) || !(full > drill.Time)))
            .MaxBy(drill => drill.Time);
    }
}
