using Store.Protocol.History;

namespace Store.Agent;

/// <summary>What the agent knows of the backups, for its member.</summary>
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
            Fulls = status.Fulls,
            Deltas = status.Deltas,
            LastFull = Of(status.LastFull),
            LastDelta = Of(status.LastDelta),
            LastDrill = Of(lastDrill),
            NeedsPrivateKey = status.PublicKey is not null,
            Location = status.Location,
            LastFailure = Of(status.LastFailure),
            Unusable = { status.Unusable },
        };
    }

    static BackupTaken? Of(BackupSummary? taken) =>
        taken is null
            ? null
            : new()
            {
                TimeMs = Milliseconds(taken.Time),
                Revision = taken.Revision,
                Bytes = taken.Bytes,
                StoredBytes = taken.StoredBytes,
            };

    static BackupDrill? Of(VerificationResult? drill) =>
        drill is null
            ? null
            : new()
            {
                TimeMs = Milliseconds(drill.At),
                TookMs = (long)drill.Took.TotalMilliseconds,
                Revision = drill.Revision,
                Failed = drill.Problem is not null,
                Problem = drill.Problem ?? "",
            };

    static BackupFailed? Of(FailedAttempt? failure) =>
        failure is null ? null : new() { TimeMs = Milliseconds(failure.At), Problem = failure.Message };

    static long Milliseconds(DateTimeOffset? time) => time?.ToUnixTimeMilliseconds() ?? 0;
}
