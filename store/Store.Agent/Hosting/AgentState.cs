namespace Store.Agent;

/// <param name="Failure">One of <see cref="BackupFailure"/>.</param>
public sealed record FailedAttempt(DateTimeOffset At, string Failure, string Message);

/// <summary>What one backup was, for reports.</summary>
public sealed record TakenBackup(string Id, long Revision, DateTimeOffset Time, long Bytes, long StoredBytes)
{
    public static TakenBackup Of(Manifest manifest) =>
        new(manifest.Id, manifest.To, manifest.Time, manifest.PlainBytes, manifest.StoredBytes);
}

/// <summary>What the agent knows of the backups, as `/status` tells it. Computed from the catalogue at every look,
/// never latched.</summary>
/// <param name="PublicKey">Whose private key alone reads what is written; null where one key does both, or there is
/// none.</param>
/// <param name="Folder">Of this cluster's backups, at the location.</param>
/// <param name="RecoverableFrom">Every moment from here on can be restored.</param>
/// <param name="Older">What can be restored of before, oldest first; the newest <see cref="AgentState.OlderMost"/> of
/// them.</param>
/// <param name="RecoverableTo">Everything that was acknowledged before can be restored; null while nothing can.</param>
/// <param name="Unusable">See <see cref="CatalogueContent.ToldUnusable"/>.</param>
/// <param name="LastFailure">Of this agent, with its time; a success since then does not remove it.</param>
public sealed record AgentStatus(
    string Location,
    string? PublicKey,
    string ClusterId,
    string Folder,
    bool Turn,
    DateTimeOffset? RecoverableFrom,
    IReadOnlyList<KeptMoments> Older,
    DateTimeOffset? RecoverableTo,
    long RecoverableRevision,
    int Fulls,
    int Deltas,
    TakenBackup? LastFull,
    TakenBackup? LastDelta,
    IReadOnlyList<string> Unusable,
    FailedAttempt? LastFailure,
    DrillResult? LastDrill
)
{
    /// <summary>Empty unless a clock was wrong.</summary>
    public IReadOnlyList<AmbiguousPeriod> Ambiguous { get; init; } = [];
}

/// <summary>What loops tell, and reports read. One loop writes each part.</summary>
sealed class AgentState
{
    public const int OlderMost = 100;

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
    WantedFull? wanted;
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

    public void Looked(MemberStatus member, CatalogueContent content, DateTimeOffset now)
    {
        var newest = RecoveryPlan.Newest(content.Backups);
        var end = newest?.Chain[^1];
        // Nothing was written since: what is there is the state of now.
        var to =
            end is null ? default(DateTimeOffset?)
            : member.HasLeader && !NextBackup.HasMoved(member, end) ? now
            : end.Time < now ? end.Time
            : now;
        var kept = KeptMoments.Of(BackupTimeline.Corrected(content.Backups, now));
        var ambiguous = AmbiguousPeriod.Of(content.Backups, now);
        lock (gate)
        {
            status = status with
            {
                ClusterId = member.ClusterId,
                Folder = member.Folder,
                RecoverableFrom = kept is [.., var last] ? last.From : null,
                Older = [.. kept.SkipLast(1).TakeLast(OlderMost)],
                RecoverableTo = to,
                Ambiguous = ambiguous,
                RecoverableRevision = newest?.Until ?? 0,
                Fulls = content.Backups.Count(backup => backup.IsFull),
                Deltas = content.Backups.Count(backup => !backup.IsFull),
                LastFull = NextBackup.NewestFull(content.Backups) is { } full ? TakenBackup.Of(full) : null,
                LastDelta = NewestDelta(content),
                Unusable = content.ToldUnusable,
            };
            unusable = content.Unusable.Count;
        }
    }

    /// <summary>Null when nobody has asked for a full backup.</summary>
    public WantedFull? Wanted
    {
        get
        {
            lock (gate)
                return wanted;
        }
    }

    /// <summary>Asking twice is asking once: what is wanted is that there is a newer one.</summary>
    /// <param name="after">See <see cref="WantedFull.After"/>.</param>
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
                LastFull = taken.IsFull ? TakenBackup.Of(taken) : status.LastFull,
                LastDelta = taken.IsFull ? status.LastDelta : TakenBackup.Of(taken),
            };
        }
    }

    public void Failed(BackupException failure, DateTimeOffset now)
    {
        AgentMetrics.Failures.Add(1, new KeyValuePair<string, object?>("reason", failure.Failure.ToString()));
        lock (gate)
            status = status with { LastFailure = new(now, failure.Failure.ToString(), failure.Message) };
    }

    public void Drilled(DrillResult result)
    {
        lock (gate)
            status = status with { LastDrill = result };
    }

    static TakenBackup? NewestDelta(CatalogueContent content) =>
        content.Backups.Where(backup => !backup.IsFull).MaxBy(backup => (backup.To, backup.AppliedIndex)) is { } last
            ? TakenBackup.Of(last)
            : null;
}
