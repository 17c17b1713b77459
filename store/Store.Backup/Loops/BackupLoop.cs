using Microsoft.Extensions.Logging;
using Store.Backup.Backups;
using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Members;
using Store.Backup.Monitoring;
using Store.Telemetry.Throttling;

namespace Store.Backup.Loops;

/// <summary>
/// The agent's main loop, which lists the backups, takes the backup that is due, and cleans up. All durable state is
/// stored at the backup target, so the agent can resume from that state after a crash. A failed attempt is retried with
/// exponential backoff and does not block later attempts.
/// </summary>
sealed class BackupLoop(
    AgentOptions options,
    AgentServices services,
    AgentState state,
    TimeProvider time,
    ILogger logger
)
{
    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);
    static readonly TimeSpan ListInterval = TimeSpan.FromSeconds(5);
    static readonly TimeSpan RankingInterval = TimeSpan.FromSeconds(3);
    static readonly TimeSpan CleanupInterval = TimeSpan.FromSeconds(30);
    static readonly Backoff Retries = new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1));

    /// <summary>
    /// The duration above which an incremental backup is considered slow. A slow backup is either very large or starved
    /// of CPU time.
    /// </summary>
    static readonly TimeSpan SlowIncrementalThreshold = TimeSpan.FromSeconds(3);

    /// <summary>
    /// The start of <see cref="Uptime"/>. Delays use the monotonic clock, because the wall clock can be changed while
    /// the agent runs.
    /// </summary>
    readonly long startTimestamp = time.GetTimestamp();

    /// <summary>
    /// The time at which the next backup became due, and the ID of the backup that was the latest at that time.
    /// </summary>
    (string? Newest, TimeSpan Since)? due;
    Task? full;

    /// <summary>The draft manifest of the full backup in progress.</summary>
    volatile Manifest? fullInProgress;
    TimeSpan nextFull;
    int fullFailures;

    /// <summary>
    /// The earliest time for the next incremental backup. The schedule compares timestamps from the member's clock with
    /// the agent's clock. This field enforces the backup interval even if those clocks differ.
    /// </summary>
    TimeSpan nextIncremental;
    CatalogContent? cachedCatalog;
    string directory = "";
    TimeSpan nextList;
    int? rank;
    TimeSpan nextRanking;
    string? loggedRole;
    IReadOnlyList<string> loggedUnusable = [];
    IReadOnlyList<string> loggedClones = [];

    /// <summary>Whether the previous listing showed damage.</summary>
    bool wasDamaged;
    readonly BackupCleanup cleanup = new(options, services, time, logger);
    Task? cleanupTask;
    TimeSpan nextCleanup;

    TimeSpan Uptime => time.GetElapsedTime(startTimestamp);

    public async Task RunAsync(CancellationToken stopping)
    {
        for (var failures = 0; !stopping.IsCancellationRequested; )
        {
            var wait =
                options.Schedule.IncrementalInterval < PollInterval
                    ? options.Schedule.IncrementalInterval
                    : PollInterval;
            try
            {
                // Skip the delay, so that the status reflects the new backup immediately.
                if (await RunOnceAsync(stopping))
                    wait = TimeSpan.Zero;
                failures = 0;
            }
            catch (OperationCanceledException) when (stopping.IsCancellationRequested)
            {
                break;
            }
            catch (Exception e)
            {
                // Catch unexpected exceptions too, so that a malformed object at the target does not also stop restore
                // verification and queries.
                cachedCatalog = null;
                wait = ReportFailure(BackupException.From(e), failures++);
            }
            await Task.Delay(wait, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        // The background tasks observe the same cancellation token.
        await Task.WhenAll(full ?? Task.CompletedTask, cleanupTask ?? Task.CompletedTask)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Records and logs a failure, and returns the backoff delay.</summary>
    TimeSpan ReportFailure(BackupException failure, int failures)
    {
        var wait = Retries.Delay(failures);
        state.RecordFailure(failure, time.GetUtcNow());
        AgentLog.AttemptFailed(logger, failure.Failure.ToString(), failure.Message, wait.TotalSeconds);
        return wait;
    }

    /// <summary>Runs one iteration of the loop.</summary>
    /// <returns>Whether an incremental backup was taken.</returns>
    async Task<bool> RunOnceAsync(CancellationToken stopping)
    {
        var member = await services.Member.StatusAsync(stopping);
        if (!member.HasIncarnation)
        {
            LogRole("inactive: the cluster has not elected its first leader");
            return false;
        }
        var now = time.GetUtcNow();
        // Collect the result of the full backup before listing the backups. A listing that was taken before the full
        // backup finished would trigger another full backup.
        await CompleteFullAsync();
        var previous = cachedCatalog;
        var content = await ListAsync(member, stopping);
        var draft = fullInProgress;
        var notCompared = await CompareAsync(member, content, draft, stopping);
        var lineage = services.Lineages.In(member.DirectoryPath);
        state.Observe(member, content, lineage, now);
        LogClones();
        var next = Decide(content, lineage, draft, member, now);
        // The first full backup of a history takes long to appear, but the incremental backups on it show progress.
        var newest = lineage.Past(content).Backups.MaxBy(backup => (backup.Sequence, backup.Position));
        due =
            next is NextBackup.Nothing ? null
            : due is { } since && since.Newest == newest?.Id ? since
            : (newest?.Id, Uptime);
        await RankAsync(member, stopping);
        if (!AgentRanking.ShouldTakeBackup(rank, Uptime - due?.Since, next))
            return false;
        if (notCompared is not null)
            return next is NextBackup.Nothing ? false : throw notCompared;
        // A backup is never based on a cached listing. Another agent may have taken it already, or may have started a
        // new history. A backup that extends the previous history would look like the writes of a clone.
        if (next is not NextBackup.Nothing && ReferenceEquals(content, previous))
        {
            cachedCatalog = null;
            return await RunOnceAsync(stopping);
        }
        // A listing that overlaps with a merge can lack the merged backup and its sources, which looks like damage.
        var isConfirmed = wasDamaged;
        wasDamaged = next is NextBackup.Full { StartsHistory: true } && lineage.End is not null;
        if (wasDamaged && !isConfirmed)
            return false;
        if (next is NextBackup.Full fullDue)
            full = TakeFullBackupAsync(fullDue, content, lineage, stopping);
        var took =
            next is NextBackup.Incremental(var after) && await TakeIncrementalAsync(after, content, lineage, stopping);
        await CleanUpAsync(member.DirectoryPath, stopping);
        return took;
    }

    /// <summary>
    /// Collects the result of a finished full backup. A failed full backup has its own backoff, so incremental backups
    /// continue.
    /// </summary>
    async Task CompleteFullAsync()
    {
        if (full is not { IsCompleted: true } ended)
            return;
        full = null;
        fullInProgress = null;
        cachedCatalog = null;
        try
        {
            await ended;
            fullFailures = 0;
        }
        catch (BackupException e)
        {
            nextFull = Uptime + ReportFailure(e, fullFailures++);
        }
    }

    /// <summary>
    /// Compares the listed backups with the member. The status is also needed while the member cannot respond to that,
    /// so a failure only prevents writing.
    /// </summary>
    /// <returns>The failure, or <c>null</c> if the lineage is current.</returns>
    async Task<BackupException?> CompareAsync(
        MemberStatus member,
        CatalogContent content,
        Manifest? draft,
        CancellationToken stopping
    )
    {
        if (!member.HasLeader)
            return new(BackupFailure.Member, "the member has no leader");
        try
        {
            var own = draft?.DirectoryPath == member.DirectoryPath ? draft : null;
            await services.Lineages.RefreshAsync(member, content, own, stopping);
            return null;
        }
        catch (BackupException e)
        {
            return e;
        }
    }

    NextBackup Decide(CatalogContent content, Lineage lineage, Manifest? draft, MemberStatus member, DateTimeOffset now)
    {
        var hasFullFailed = Uptime < nextFull;
        // If no full backup succeeds, incremental backups continue from the last intact one.
        if (
            !hasFullFailed
            && ChainDamage.NewHistory(content, lineage, member, state.Status.LastVerification) is { } start
        )
            return full is null ? start : new NextBackup.Nothing();
        return NextBackup.Decide(
            lineage.Current(content).Backups,
            member,
            options.Schedule,
            now,
            isFullInProgress: full is not null || hasFullFailed,
            draft?.History == lineage.History ? draft : null,
            state.FullBackupRequest,
            services.KeyId,
            lineage.HasUnrecordedClone
        );
    }

    void LogClones()
    {
        var status = state.Status;
        if (status is { BackupSet: { } own, Clones: [_, ..] } && !status.Clones.SequenceEqual(loggedClones))
            AgentLog.CloneFound(logger, own, string.Join(", ", loggedClones = status.Clones));
    }

    /// <summary>
    /// Returns the backups, from the cache if possible, because cloud providers charge for list requests.
    /// </summary>
    async Task<CatalogContent> ListAsync(MemberStatus member, CancellationToken stopping)
    {
        if (cachedCatalog is { } last && member.DirectoryPath == directory && Uptime < nextList)
            return last;
        await services.Encryption.CheckAsync(member.DirectoryPath, stopping);
        cachedCatalog = await services.Catalog.ReadAsync(member.DirectoryPath, stopping);
        await services.PlaintextRetention.RequireNoCloneAsync(member.DirectoryPath, cachedCatalog, stopping);
        directory = member.DirectoryPath;
        nextList = Uptime + ListInterval;
        var problems = cachedCatalog.UnusableSummary;
        if (!problems.SequenceEqual(loggedUnusable))
            foreach (var problem in problems)
                AgentLog.Unusable(logger, problem);
        loggedUnusable = problems;
        return cachedCatalog;
    }

    /// <summary>
    /// Refreshes this agent's rank. Membership and leadership can change, but too rarely to justify querying all
    /// members on every iteration.
    /// </summary>
    async Task RankAsync(MemberStatus member, CancellationToken stopping)
    {
        if (Uptime < nextRanking)
            return;
        var order = AgentRanking.Order(await services.Member.AllStatusesAsync(stopping));
        rank = AgentRanking.RankOf(member.MemberId, order);
        state.SetRank(rank);
        LogRole(AgentRanking.Describe(rank, order));
        nextRanking = Uptime + RankingInterval;
    }

    /// <summary>Logs the agent's role if it has changed.</summary>
    void LogRole(string role)
    {
        if (role == loggedRole)
            return;
        loggedRole = role;
        AgentLog.RoleChanged(logger, role);
    }

    async Task<bool> TakeIncrementalAsync(
        Manifest after,
        CatalogContent content,
        Lineage lineage,
        CancellationToken stopping
    )
    {
        if (Uptime < nextIncremental)
            return false;
        var started = Uptime;
        nextIncremental = started + options.Schedule.IncrementalInterval;
        var backupTask = services.Creator.CreateIncrementalAsync(after, lineage, withHash: false, stopping);
        // A slow backup might never finish if it only gets idle CPU time, so disable the idle scheduling policy.
        if (await Task.WhenAny(backupTask, Task.Delay(SlowIncrementalThreshold, time, stopping)) != backupTask)
            LowPriority.Apply(idle: false);
        var incremental = await backupTask;
        // Idle CPU time is sufficient as long as incremental backups finish quickly. The policy is reapplied after each
        // backup, because new threads may have been created.
        LowPriority.Apply(idle: Uptime - started <= SlowIncrementalThreshold);
        cachedCatalog = null;
        if (incremental is not null)
        {
            services.Lineages.Record(incremental);
            state.RecordBackup(incremental, Uptime - started);
        }
        else if (after.Position != lineage.End?.Position && full is null && Uptime >= nextFull)
            // The member no longer has the revisions that would close the gap before the latest full backup.
            full = TakeFullBackupAsync(
                new("the member has removed history") { StartsHistory = true },
                content,
                lineage,
                stopping
            );
        else
            services.Lineages.Invalidate();
        return incremental is not null;
    }

    /// <summary>Runs in the background, while incremental backups continue.</summary>
    async Task TakeFullBackupAsync(
        NextBackup.Full next,
        CatalogContent content,
        Lineage lineage,
        CancellationToken stopping
    )
    {
        AgentLog.TakingFull(logger, next.Reason);
        var started = Uptime;
        var full = await services.Creator.CreateFullAsync(
            lineage.End ?? RecoveryPlan.Newest(lineage.Past(content).Backups)?.Chain[^1],
            next.StartsHistory ? lineage with { End = null } : lineage,
            NextBackup.NextSequence(content.All),
            draft =>
            {
                services.Lineages.Record(draft);
                fullInProgress = draft;
            },
            stopping
        );
        state.RecordBackup(full, Uptime - started);
        AgentLog.FullCompleted(
            logger,
            full.Id,
            full.To,
            full.PlainBytes,
            full.StoredBytes,
            (Uptime - started).TotalSeconds
        );
    }

    /// <summary>Starts the cleanup in the background when it is due, because merging can take a long time.</summary>
    async Task CleanUpAsync(string directory, CancellationToken stopping)
    {
        if (cleanupTask is { IsCompleted: true } ended)
        {
            cleanupTask = null;
            try
            {
                await ended;
            }
            catch (BackupException e)
            {
                ReportFailure(e, 0);
            }
        }
        if (cleanupTask is not null || Uptime < nextCleanup)
            return;
        nextCleanup = Uptime + CleanupInterval;
        cleanupTask = cleanup.RunAsync(directory, stopping);
    }
}
