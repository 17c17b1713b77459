using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Replication;

namespace Operator.Core.Backup;

/// <summary>
/// Computes the BackupReady condition in each reconcile. The condition is True while the latest verified recovery point
/// is no older than spec.backup.recoveryPointSeconds. The condition is omitted if spec.backup is not set.
/// </summary>
static class BackupReadyCondition
{
    public static ConditionValue? Evaluate(ClusterView view, string? invalidSpec)
    {
        if (view.Spec.Backup is not { } backup)
            return null;
        if (invalidSpec is not null)
            return ConditionValue.Unknown(Reason.InvalidSpec, invalidSpec);
        if (view.Spec.Suspend)
            return ConditionValue.Unknown(
                Reason.Suspended,
                "the cluster is suspended, so there are no writes and no backups are taken"
            );
        if (!view.IsBootstrapped)
            return view.Backup.SecretErrors is [var first, ..] errors
                ? ConditionValue.False(first.Reason, SpecValidation.Combine(errors.Select(error => error.Message))!)
                : ConditionValue.Unknown(Reason.Bootstrapping, "the cluster has not bootstrapped yet");
        if (view.AwaitsData)
            return ConditionValue.Unknown(ReplicationReasons.Copying, "the standby has no data to back up yet");
        var rpo = TimeSpan.FromSeconds(backup.RecoveryPointSeconds);
        var trusted = view.Backup.Agents.TrustedReport();
        // Existing backups remain valid while the agents cannot inspect them.
        var until = trusted is null ? view.Status.Backup?.RecoverableUntil : trusted.RecoverableTo?.UtcDateTime;
        if (until is not null && MissingKey(view, backup) is { } lost)
            return lost;
        if (Misconfiguration(view, until) is { } misconfiguration)
            return ConditionValue.False(
                misconfiguration.Reason,
                $"backups have stopped: {AgentContainer.DescribeFailure(backup, misconfiguration)}"
            );
        if (until is null)
            return NoRecoveryPoint(view, rpo, isInspected: trusted is not null);
        // If the recovery point has a future timestamp, its age cannot be determined.
        if (view.IsInFuture(until))
            return ConditionValue.False(
                BackupReasons.ClockAhead,
                $"the latest recovery point, {until:u}, is in the future; correct the clocks on the nodes of the"
                    + $" members or the operator"
            );
        if (view.ObservedAt - until > rpo)
            return RpoExceeded(view, backup, until.Value);
        if (FailedVerification(view) is { } verification)
            return ConditionValue.False(
                BackupReasons.VerificationFailed,
                $"restore verification of the latest backup failed at {verification.Time:u}: {verification.Message}"
            );
        return trusted is not null
            ? ConditionValue.True(
                BackupReasons.Recoverable,
                $"all writes acknowledged more than {Lifetime.Format(backup.RecoveryPointSeconds)} ago can be restored"
            )
            : NotInspected(view);
    }

    /// <summary>
    /// Reports a missing encryption key Secret. Agents keep using the key that they have loaded, so they do not detect
    /// the missing Secret until they restart.
    /// </summary>
    static ConditionValue? MissingKey(ClusterView view, BackupSpec backup) =>
        view.Backup.IsKeyMissing && backup.EncryptionKeySecret is { } key
            ? ConditionValue.False(
                Reason.SecretMissing,
                $"Secret {key.Name} is missing; recreate it with all its previous entries. Entry {key.Key} needs the"
                    + " same encryption key, because "
                    + (
                        view.Status.Backup?.PublicKey is null
                            ? "backups cannot be restored without it"
                            : "the backup agents need it to take backups after they restart"
                    )
            )
            : null;

    /// <summary>
    /// Returns a configuration error if every agent has reported such an error since the latest recovery point. An
    /// example is a changed encryption key in the Secret. Configuration errors do not resolve without user action.
    /// </summary>
    static AgentFailure? Misconfiguration(ClusterView view, DateTime? until) =>
        until is not null
        && view.Backup.Agents.Count > 0
        && view.Backup.Agents.Values.All(agent =>
            agent.LastFailure is { } failure
            && failure.Reason == BackupReasons.BackupMisconfigured
            && failure.At.UtcDateTime > until
        )
            ? view.Backup.Agents.LastFailure()
            : null;

    static ConditionValue NoRecoveryPoint(ClusterView view, TimeSpan rpo, bool isInspected)
    {
        // A new cluster rejects its agents until it has started and their user exists.
        var isNew = view.ObservedAt - view.Status.BootstrappedAt < rpo;
        if (view.Backup.Agents.LastFailure() is { } failure && !(isNew && failure.Reason == Reason.Unreachable))
            return ConditionValue.False(
                failure.Reason,
                (isInspected ? "no backup exists: " : "the backups cannot be inspected: ")
                    + AgentContainer.DescribeFailure(view.Spec.Backup!, failure)
            );
        return isInspected
            ? ConditionValue.Unknown(BackupReasons.FirstBackup, "the first full backup is in progress")
            : NotInspected(view);
    }

    static ConditionValue NotInspected(ClusterView view) =>
        view.Backup.Agents.Count == 0
            ? ConditionValue.Unknown(
                BackupReasons.BackupAgentUnreachable,
                $"no backup agent is responding{AgentRules.Obstacle(view)}"
            )
            : ConditionValue.Unknown(
                Reason.NotObserved,
                "the agents have not inspected the backups yet"
                    + BackupRun.LastFailureSuffix(view.Cluster, view.Backup.Agents)
            );

    static ConditionValue RpoExceeded(ClusterView view, BackupSpec backup, DateTime until)
    {
        var behind =
            $"the latest recovery point, {until:u}, is older than recoveryPointSeconds ({backup.RecoveryPointSeconds})";
        if (view.Backup.Agents.Count == 0)
            return ConditionValue.False(
                BackupReasons.BackupAgentUnreachable,
                $"{behind}, and no backup agent is responding{AgentRules.Obstacle(view)}"
            );
        return view.Backup.Agents.LastFailure() is { } failure && failure.At.UtcDateTime > until
            ? ConditionValue.False(failure.Reason, $"{behind}: {AgentContainer.DescribeFailure(backup, failure)}")
            : ConditionValue.False(BackupReasons.BackupLagging, behind);
    }

    /// <summary>
    /// Returns the latest failed restore verification, unless a newer full backup has replaced the backup that failed
    /// verification. A later success on another agent does not clear the failure, because that agent may be
    /// compromised.
    /// </summary>
    static VerificationStatus? FailedVerification(ClusterView view)
    {
        var full = view.Backup.Agents.MajorityReport()?.LastFull?.Time.UtcDateTime;
        VerificationStatus?[] verifications =
        [
            .. BackupReport.ReportedVerifications(view),
            BackupReport.LatestVerification(view),
        ];
        return verifications
            .OfType<VerificationStatus>()
            .Where(verification => !verification.Passed && (view.IsInFuture(full) || !(full > verification.Time)))
            .MaxBy(verification => verification.Time);
    }
}
