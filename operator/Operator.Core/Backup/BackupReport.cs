using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Backup;

/// <summary>
/// Builds status.backup from the agents' reports. That field contains only observations. The BackupReady condition
/// reports whether the backups are healthy.
/// </summary>
static class BackupReport
{
    /// <summary>Returns the backup status, or <c>null</c> if spec.backup is not set.</summary>
    public static BackupStatus? Build(ClusterView view)
    {
        if (view.Spec.Backup is not { } backup)
            return null;
        var before = view.Status.Backup;
        if (view.Backup.Agents.TrustedReport() is not { } trusted)
            return before;
        var verification = LatestVerification(view);
        var majority = view.Backup.Agents.MajorityReport()!;
        var until = view.IsInFuture(trusted.RecoverableTo?.UtcDateTime) ? null : trusted.RecoverableTo;
        var fresh = new BackupStatus
        {
            Location = trusted.Location,
            BackupSetId = majority.BackupSetId,
            CloneBackupSetIds = majority.Clones,
            PublicKey = majority.PublicKey,
            // Agents round the start up to a whole second, which the end may not have reached yet.
            RecoverableFrom = trusted.RecoverableFrom > until ? null : TruncateToSeconds(trusted.RecoverableFrom),
            OlderRecoveryPoints = Older(trusted),
            Holes = trusted.Holes?.Select(HoleStatusOf).ToList(),
            RecoverableUntil = TruncateToSeconds(until),
            RecoverableRevision = until is null ? null : trusted.RecoverableRevision,
            FullBackupCount = majority.FullBackups,
            LastFull = majority.LastFull is { } full && !view.IsInFuture(full.Time.UtcDateTime) ? StatusOf(full) : null,
            LastVerification = verification,
            LastSuccessfulVerificationTime =
                verification is { Passed: true } ? verification.Time
                : view.IsInFuture(before?.LastSuccessfulVerificationTime) ? null
                : before?.LastSuccessfulVerificationTime,
        };
        return ShouldUpdate(before, fresh, backup) ? fresh : before;
    }

    public static FullBackupStatus StatusOf(AgentBackup full) =>
        new()
        {
            Id = full.Id,
            Revision = full.Revision,
            Time = TruncateToSeconds(full.Time)!.Value,
            Bytes = full.Bytes,
            StoredBytes = full.StoredBytes,
        };

    /// <summary>
    /// Returns the latest restore verification. The result in the status is used as a fallback, because an agent loses
    /// its result when it restarts.
    /// </summary>
    public static VerificationStatus? LatestVerification(ClusterView view)
    {
        var before = view.Status.Backup?.LastVerification;
        // A result with a future timestamp would hide all later results.
        if (view.IsInFuture(before?.Time))
            before = null;
        return
            ReportedVerifications(view).MaxBy(verification => verification.Time) is { } last
            && !(last.Time <= before?.Time)
            ? last
            : before;
    }

    /// <summary>Returns the last restore verification of each agent that reports one.</summary>
    public static IEnumerable<VerificationStatus> ReportedVerifications(ClusterView view) =>
        view
            .Backup.Agents.ByNumber()
            .Select(pair => pair.Value.LastVerification)
            .OfType<AgentVerification>()
            .Where(verification => !view.IsInFuture(verification.At.UtcDateTime))
            .Select(verification => new VerificationStatus
            {
                Time = TruncateToSeconds(verification.At)!.Value,
                Passed = verification.Problem is null,
                Revision = verification.Revision,
                DurationSeconds = (long)verification.Duration.TotalSeconds,
                Message = verification.Problem
                    ?? (
                        verification.WithoutPrivateKey
                            ? "the backup was verified without the private key; only the owner of that key can verify"
                                + " that it decrypts the backup"
                            : null
                    ),
            });

    /// <summary>
    /// Returns whether the status should be updated. The latest recovery point advances constantly, even without
    /// writes. If nothing else has changed, the status is updated only when the recovery point has advanced
    /// significantly or moved backward.
    /// </summary>
    static bool ShouldUpdate(BackupStatus? before, BackupStatus fresh, BackupSpec backup)
    {
        if (
            before is null
            || !(before.OlderRecoveryPoints ?? []).SequenceEqual(fresh.OlderRecoveryPoints ?? [])
            || !(before.Holes ?? []).SequenceEqual(fresh.Holes ?? [])
            || !(before.CloneBackupSetIds ?? []).SequenceEqual(fresh.CloneBackupSetIds ?? [])
            || before with
            {
                Holes = fresh.Holes,
                CloneBackupSetIds = fresh.CloneBackupSetIds,
                OlderRecoveryPoints = fresh.OlderRecoveryPoints,
                RecoverableUntil = fresh.RecoverableUntil,
                RecoverableRevision = fresh.RecoverableRevision,
            } != fresh
        )
            return true;
        if (before.RecoverableUntil is not { } reported || fresh.RecoverableUntil is not { } until)
            return before.RecoverableUntil != fresh.RecoverableUntil;
        return until < reported || until - reported >= TimeSpan.FromSeconds(backup.RecoveryPointSeconds) / 2;
    }

    static List<RecoveryPointStatus>? Older(AgentReport trusted) =>
        trusted.Older is { Count: > 0 } older
            ?
            [
                .. older.Select(window => new RecoveryPointStatus
                {
                    From = TruncateToSeconds(window.From)!.Value,
                    Until = window.Until > window.From ? TruncateToSeconds(window.Until) : null,
                }),
            ]
            : null;

    static RecoveryHoleStatus HoleStatusOf(AgentHole hole) =>
        new()
        {
            From = TruncateToSeconds(hole.From)!.Value,
            Until = TruncateToSeconds(hole.Until)!.Value,
            FirstRevision = hole.FirstRevision <= hole.LastRevision ? hole.FirstRevision : null,
            LastRevision = hole.FirstRevision <= hole.LastRevision ? hole.LastRevision : null,
        };

    static DateTime? TruncateToSeconds(DateTimeOffset? time) =>
        time is { UtcTicks: var ticks }
            ? new DateTime(ticks - ticks % TimeSpan.TicksPerSecond, DateTimeKind.Utc)
            : null;
}
