using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Members;
using Store.Backup.Planning;
using Store.Backup.Verification;

namespace Store.Backup.Monitoring;

/// <summary>
/// The agent's status. The agent's loops update the status, and the metrics and HTTP endpoints report it.
/// </summary>
sealed class AgentState
{
    public const int MaxOlderWindows = 100;

    const int MaxForwardedRequests = 100;

    /// <summary>Serializes updates. Readers need no lock, because the values are immutable.</summary>
    readonly Lock gate = new();
    volatile AgentStatus status = new();
    volatile AgentRequests requests = new();
    volatile int unusable;
    volatile string? backupToVerify;

    /// <summary>Only the backup loop uses it.</summary>
    BackupOverview? overview;

    /// <summary>The requests that were passed on to <see cref="Second"/>, by their original parameters.</summary>
    readonly Dictionary<(string After, string? Hold), FullBackupRequest> forwarded = [];

    public AgentMetrics Metrics { get; init; } = AgentMetrics.First;

    /// <summary>The state of the second location, which also gets the requests for backups and releases.</summary>
    public AgentState? Second { get; init; }

    public AgentStatus Status => status;

    /// <summary>The number of listed backups that cannot be used.</summary>
    public int Unusable => unusable;

    /// <summary>The requests that have not been fulfilled yet.</summary>
    public AgentRequests Requests => requests;

    /// <summary>The ID of the full backup for which a restore verification was last requested, if any.</summary>
    public string? BackupToVerify
    {
        get => backupToVerify;
        set => backupToVerify = value;
    }

    /// <summary>Resets the status, because information about a previous location or key no longer applies.</summary>
    public void Reset(string location, string? publicKey, string? keyId)
    {
        lock (gate)
            status = new()
            {
                Location = location,
                PublicKey = publicKey,
                KeyId = keyId,
                LastFailure = status.LastFailure,
            };
    }

    /// <param name="listed">All backups in the member's directory, of which only those in its lineage count.</param>
    public void Observe(MemberStatus member, CatalogContent listed, Lineage lineage, DateTimeOffset now)
    {
        if (overview?.IsCurrent(listed, lineage, now) is not true)
            overview = new(listed, lineage, now);
        var (content, clones, newest, windows) = (overview.Past, overview.Clones, overview.Newest, overview.Windows);
        var own = clones.Find(set => lineage.History is { } history && set.Matches(Histories.SetIdOf(history)));
        var end = newest?.Chain[^1];
        // If nothing was written since the last backup, that backup still represents the member's state.
        var backedUp =
            end is null ? default(DateTimeOffset?)
            : member.HasLeader && !NextBackup.HasChanged(member, end) ? now
            : end.Time < now ? end.Time
            : now;
        // The state of a standby also stops changing when it has lost its source.
        var to =
            end?.Points[^1] is { LagMs: not null } point && point.CompleteTime < now ? point.CompleteTime : backedUp;
        lock (gate)
        {
            status = status with
            {
                ClusterId = member.ClusterId,
                Directory = member.DirectoryPath,
                BackupSet = clones is [] ? member.Incarnation : own?.Id,
                Clones = [.. clones.Select(set => set.Id).Where(id => id != own?.Id).Order(StringComparer.Ordinal)],
                // The start is rounded up to a second, so it can follow the end of a new window.
                RecoverableFrom = windows is [.., var last] ? (to < last.From ? to : last.From) : null,
                Older = [.. windows.SkipLast(1).TakeLast(MaxOlderWindows)],
                Holes = [.. RecoveryHole.FindAll(windows).TakeLast(MaxOlderWindows)],
                RecoverableTo = to,
                Ambiguous = overview.Ambiguous,
                RecoverableRevision = newest?.Until ?? 0,
                FullBackups = content.Backups.Count(backup => backup.IsFull),
                IncrementalBackups = content.Backups.Count(backup => !backup.IsFull),
                LastFull = NextBackup.NewestFull(content.Backups) is { } full ? BackupSummary.Of(full) : null,
                LastIncremental = NewestIncremental(content),
                Holds =
                [
                    .. listed
                        .Holds.Select(hold => new BackupHold(hold.Name, BackupSummary.Of(hold.Backup)))
                        .OrderBy(hold => hold.Name, StringComparer.Ordinal),
                ],
                Unusable = content.UnusableSummary,
                LastFailure = status.LastFailure?.At is { } at && to < at && at < backedUp ? null : status.LastFailure,
            };
            unusable = content.Unusable.Count;
            requests = requests.Pending(
                status.Holds.Select(hold => hold.Name),
                status.Active,
                NextBackup.NewestFull(content.Backups),
                end?.Position
            );
        }
    }

    /// <summary>
    /// Requests a full backup that is newer than a given backup. Repeating a request has no additional effect.
    /// </summary>
    /// <param name="after">See <see cref="FullBackupRequest.After"/>.</param>
    /// <param name="hold">The name of a hold that keeps the backup, or <c>null</c>.</param>
    public void RequestFull(string after, DateTimeOffset now, string? hold = null)
    {
        Request(pending => pending.WithFull(new(after, now), hold));
        if (Second is null)
            return;
        var request = Forward(after, now, hold);
        Second.Request(pending => pending.WithFull(request, hold));
    }

    /// <summary>Lets this agent take and keep a full backup at the second location, even if it is not active.</summary>
    public void RequestSecondFull(string hold, DateTimeOffset now)
    {
        if (Second is null)
            return;
        var request = AfterLatestSecond(now);
        Second.Request(pending => pending.WithFull(request, hold) with { Direct = request, DirectHold = hold });
    }

    public void Release(string hold)
    {
        Request(pending => pending.WithRelease(hold));
        Second?.Release(hold);
    }

    public void Request(Func<AgentRequests, AgentRequests> change)
    {
        lock (gate)
            requests = change(requests);
    }

    public void SetActive(bool isActive)
    {
        lock (gate)
            status = status with { Active = isActive };
    }

    /// <summary>
    /// Records a completed backup. The recovery window is not updated until the next observation, because the new
    /// backup may depend on a backup that is still in progress, or may be older than the existing backups.
    /// </summary>
    public void RecordBackup(Manifest backup, TimeSpan duration)
    {
        Metrics.RecordBackup(backup, duration);
        var summary = BackupSummary.Of(backup);
        lock (gate)
            status = backup.IsFull ? status with { LastFull = summary } : status with { LastIncremental = summary };
    }

    public void RecordFailure(BackupException failure, DateTimeOffset now)
    {
        Metrics.RecordFailure(failure.Failure);
        lock (gate)
            status = status with { LastFailure = new(now, failure.Failure.ToString(), failure.Message) };
    }

    public void SetVerification(VerificationResult result)
    {
        lock (gate)
            status = status with { LastVerification = result };
    }

    /// <summary>
    /// Translates a request for the second location, whose backups have other IDs and times. It needs a backup that
    /// starts after the request was first received.
    /// </summary>
    FullBackupRequest Forward(string after, DateTimeOffset now, string? hold)
    {
        lock (gate)
        {
            if (forwarded.TryGetValue((after, hold), out var known))
                return known;
            if (forwarded.Count == MaxForwardedRequests)
                forwarded.Clear();
            return forwarded[(after, hold)] = AfterLatestSecond(now);
        }
    }

    FullBackupRequest AfterLatestSecond(DateTimeOffset now)
    {
        // An ID has only whole seconds, so the latest backup may have the current timestamp.
        string?[] bounds = [BackupName.NewId(now, 0), Second!.Status.LastFull?.Id];
        return new(bounds.Max(StringComparer.Ordinal)!, now);
    }

    static BackupSummary? NewestIncremental(CatalogContent content) =>
        content.Backups.Where(backup => !backup.IsFull).MaxBy(backup => (backup.To, backup.AppliedIndex)) is { } last
            ? BackupSummary.Of(last)
            : null;
}
