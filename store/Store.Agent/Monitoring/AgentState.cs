using Store.Agent.Backups;
using Store.Agent.Catalog;
using Store.Agent.Format;
using Store.Agent.Members;
using Store.Agent.Verification;

namespace Store.Agent.Monitoring;

/// <summary>The agent's status, written by its loops and read by metrics and endpoints.</summary>
sealed class AgentState
{
    public const int OlderMax = 100;

    /// <summary>Serializes the updates. Readers need no lock, since the values are immutable.</summary>
    readonly Lock gate = new();
    volatile AgentStatus status = new();
    volatile FullBackupRequest? wanted;
    volatile int unusable;

    public AgentStatus Status => status;

    /// <summary>The number of listed backups that cannot be used.</summary>
    public int Unusable => unusable;

    /// <summary>The last request for a full backup, if any.</summary>
    public FullBackupRequest? Wanted => wanted;

    /// <summary>What was known of another place, or with another key, says nothing of this one.</summary>
    public void Reset(string location, string? publicKey)
    {
        lock (gate)
            status = new()
            {
                Location = location,
                PublicKey = publicKey,
                LastFailure = status.LastFailure,
            };
    }

    public void Observe(MemberStatus member, CatalogContent content, DateTimeOffset now)
    {
        var newest = RecoveryPlan.Newest(content.Backups);
        var end = newest?.Chain[^1];
        // Nothing was written since: what is there is the state of now.
        var to =
            end is null ? default(DateTimeOffset?)
            : member.HasLeader && !NextBackup.HasMoved(member, end) ? now
            : end.Time < now ? end.Time
            : now;
        var kept = RecoveryWindow.Of(BackupTimeline.Corrected(content.Backups, now));
        var ambiguous = AmbiguousPeriod.Of(content.Backups, now);
        lock (gate)
        {
            status = status with
            {
                ClusterId = member.ClusterId,
                Folder = member.Folder,
                RecoverableFrom = kept is [.., var last] ? last.From : null,
                Older = [.. kept.SkipLast(1).TakeLast(OlderMax)],
                RecoverableTo = to,
                Ambiguous = ambiguous,
                RecoverableRevision = newest?.Until ?? 0,
                Fulls = content.Backups.Count(backup => backup.IsFull),
                Deltas = content.Backups.Count(backup => !backup.IsFull),
                LastFull = NextBackup.NewestFull(content.Backups) is { } full ? BackupSummary.Of(full) : null,
                LastDelta = NewestDelta(content),
                Unusable = content.UnusableSummary,
            };
            unusable = content.Unusable.Count;
        }
    }

    /// <summary>Asking twice is asking once: what is wanted is that there is a newer one.</summary>
    /// <param name="after">See <see cref="FullBackupRequest.After"/>.</param>
    public void RequestFull(string after, DateTimeOffset now)
    {
        lock (gate)
            if (wanted?.After != after || now < wanted.Since)
                wanted = new(after, now);
    }

    public void SetRank(int? rank)
    {
        lock (gate)
            status = status with { Turn = rank == 0 };
    }

    /// <summary>What can be restored with it is seen at the next look: it may need another one that is under way, or be
    /// older than what is there.</summary>
    public void RecordBackup(Manifest taken, TimeSpan took)
    {
        AgentMetrics.Took(taken, took);
        var summary = BackupSummary.Of(taken);
        lock (gate)
            status = taken.IsFull ? status with { LastFull = summary } : status with { LastDelta = summary };
    }

    public void RecordFailure(BackupException failure, DateTimeOffset now)
    {
        AgentMetrics.Failures.Add(1, new KeyValuePair<string, object?>("reason", failure.Failure.ToString()));
        lock (gate)
            status = status with { LastFailure = new(now, failure.Failure.ToString(), failure.Message) };
    }

    public void SetVerification(VerificationResult result)
    {
        lock (gate)
            status = status with { LastDrill = result };
    }

    static BackupSummary? NewestDelta(CatalogContent content) =>
        content.Backups.Where(backup => !backup.IsFull).MaxBy(backup => (backup.To, backup.AppliedIndex)) is { } last
            ? BackupSummary.Of(last)
            : null;
}
