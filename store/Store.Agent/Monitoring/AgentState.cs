namespace Store.Agent;

/// <summary>What loops tell, and reports read. One loop writes each part.</summary>
sealed class AgentState
{
    public const int OlderMax = 100;

    static readonly AgentStatus Unknown = new(
        "",
        null,
        "",
        "",
        false,
        null,
        [],
        null,
        0,
        0,
        0,
        null,
        null,
        [],
        null,
        null
    );

    readonly Lock gate = new();
    FullBackupRequest? wanted;
    int unusable;
    AgentStatus status = Unknown;

    public AgentStatus Status
    {
        get
        {
            lock (gate)
                return status;
        }
    }

    /// <summary>Listed backups that cannot be used.</summary>
    public int Unusable
    {
        get
        {
            lock (gate)
                return unusable;
        }
    }

    /// <summary>No other agent is to be waited for.</summary>
    public bool IsFirst => Status.Turn;

    /// <summary>What was known of another place, or with another key, says nothing of this one.</summary>
    public void At(string location, string? publicKey)
    {
        lock (gate)
            status = Unknown with { Location = location, PublicKey = publicKey, LastFailure = status.LastFailure };
    }

    public void Looked(MemberStatus member, CatalogContent content, DateTimeOffset now)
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

    /// <summary>Null when nobody has asked for a full backup.</summary>
    public FullBackupRequest? Wanted
    {
        get
        {
            lock (gate)
                return wanted;
        }
    }

    /// <summary>Asking twice is asking once: what is wanted is that there is a newer one.</summary>
    /// <param name="after">See <see cref="FullBackupRequest.After"/>.</param>
    public void Want(string after, DateTimeOffset now)
    {
        lock (gate)
            if (wanted?.After != after || now < wanted.Since)
                wanted = new(after, now);
    }

    public void Ranked(int? rank)
    {
        lock (gate)
            status = status with { Turn = rank == 0 };
    }

    /// <summary>What can be restored with it is seen at the next look: it may need another one that is under way, or be
    /// older than what is there.</summary>
    public void Took(Manifest taken, TimeSpan took)
    {
        AgentMetrics.Took(taken, took);
        lock (gate)
        {
            status = status with
            {
                LastFull = taken.IsFull ? BackupSummary.Of(taken) : status.LastFull,
                LastDelta = taken.IsFull ? status.LastDelta : BackupSummary.Of(taken),
            };
        }
    }

    public void Failed(BackupException failure, DateTimeOffset now)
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
