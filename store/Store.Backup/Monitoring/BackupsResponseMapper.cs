using Store.Backup.Catalog;
using Store.Backup.Verification;
using Store.Protocol.History;

namespace Store.Backup.Monitoring;

/// <summary>Converts the agent's status to the response that its member receives.</summary>
static class BackupsResponseMapper
{
    public static BackupsResponse Map(AgentStatus status, VerificationResult? lastVerification)
    {
        if (status is { ClusterId: "", LastFailure: null })
            throw new BackupException(
                BackupFailure.NotRecoverable,
                "the backup agent has not listed the backups yet; try again"
            );
        return new()
        {
            RecoverableFromMs = Milliseconds(status.RecoverableFrom),
            RecoverableToMs = Milliseconds(status.RecoverableTo),
            RecoverableRevision = status.RecoverableRevision,
            FullBackups = status.FullBackups,
            IncrementalBackups = status.IncrementalBackups,
            LastFull = Map(status.LastFull),
            LastIncremental = Map(status.LastIncremental),
            LastVerification = Map(lastVerification),
            NeedsPrivateKey = status.PublicKey is not null,
            Location = status.Location,
            LastFailure = Map(status.LastFailure),
            Unusable = { status.Unusable },
            Holes = { status.Holes.Select(Map) },
            BackupSet = status.BackupSet ?? "",
            Clones = { status.Clones },
        };
    }

    static BackupHole Map(RecoveryHole hole) =>
        new()
        {
            FromMs = Milliseconds(hole.From),
            UntilMs = Milliseconds(hole.Until),
            FirstRevision = hole.FirstRevision,
            LastRevision = hole.LastRevision,
        };

    static BackupInfo? Map(BackupSummary? backup) =>
        backup is null
            ? null
            : new()
            {
                TimeMs = Milliseconds(backup.Time),
                Revision = backup.Revision,
                Bytes = backup.Bytes,
                StoredBytes = backup.StoredBytes,
            };

    static BackupVerification? Map(VerificationResult? verification) =>
        verification is null
            ? null
            : new()
            {
                TimeMs = Milliseconds(verification.At),
                DurationMs = (long)verification.Duration.TotalMilliseconds,
                Revision = verification.Revision,
                Failed = verification.Problem is not null,
                Problem = verification.Problem ?? "",
            };

    static BackupError? Map(FailedAttempt? failure) =>
        failure is null ? null : new() { TimeMs = Milliseconds(failure.At), Problem = failure.Message };

    static long Milliseconds(DateTimeOffset? time) => time?.ToUnixTimeMilliseconds() ?? 0;
}
