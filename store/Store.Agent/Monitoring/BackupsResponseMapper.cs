using Store.Agent.Verification;
using Store.Protocol.History;

namespace Store.Agent.Monitoring;

/// <summary>Converts the agent's status to the response that its member receives.</summary>
static class BackupsResponseMapper
{
    public static BackupsResponse Of(AgentStatus status, VerificationResult? lastDrill)
    {
        if (status is { ClusterId: "", LastFailure: null })
            throw new BackupException(
                BackupFailure.NotRecoverable,
                "the backup agent has not seen the backups yet: ask again"
            );
        return new()
        {
            RecoverableFromMs = Milliseconds(status.RecoverableFrom),
            RecoverableToMs = Milliseconds(status.RecoverableTo),
            RecoverableRevision = status.RecoverableRevision,
            FullBackups = status.Fulls,
            IncrementalBackups = status.Deltas,
            LastFull = Of(status.LastFull),
            LastIncremental = Of(status.LastDelta),
            LastVerification = Of(lastDrill),
            NeedsPrivateKey = status.PublicKey is not null,
            Location = status.Location,
            LastFailure = Of(status.LastFailure),
            Unusable = { status.Unusable },
        };
    }

    static BackupInfo? Of(BackupSummary? taken) =>
        taken is null
            ? null
            : new()
            {
                TimeMs = Milliseconds(taken.Time),
                Revision = taken.Revision,
                Bytes = taken.Bytes,
                StoredBytes = taken.StoredBytes,
            };

    static BackupVerification? Of(VerificationResult? drill) =>
        drill is null
            ? null
            : new()
            {
                TimeMs = Milliseconds(drill.At),
                DurationMs = (long)drill.Took.TotalMilliseconds,
                Revision = drill.Revision,
                Failed = drill.Problem is not null,
                Problem = drill.Problem ?? "",
            };

    static BackupError? Of(FailedAttempt? failure) =>
        failure is null ? null : new() { TimeMs = Milliseconds(failure.At), Problem = failure.Message };

    static long Milliseconds(DateTimeOffset? time) => time?.ToUnixTimeMilliseconds() ?? 0;
}
