using Microsoft.Extensions.Logging;
using Store.Agent.Backups;
using Store.Agent.Catalog;
using Store.Agent.Format;
using Store.Agent.Members;
using Store.Agent.Monitoring;
using Store.Telemetry.Throttling;

namespace Store.Agent.Loops;

/// <summary>
/// One agent's life: look, decide, take, tidy up, and look again. Nothing is remembered that is not at the target:
/// after a crash it goes on from what is there. An attempt that failed is only waited for, longer each time; it stands
/// in no later one's way.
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
    static readonly TimeSpan ListIntervalInTurn = TimeSpan.FromSeconds(30);
    static readonly TimeSpan RankingInterval = TimeSpan.FromSeconds(3);
    static readonly TimeSpan CleanupInterval = TimeSpan.FromSeconds(30);
    static readonly Backoff Retries = new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1));

    /// <summary>A delta that takes longer is very large, or there is no processor time left over.</summary>
    static readonly TimeSpan SlowDeltaThreshold = TimeSpan.FromSeconds(3);

    /// <summary>Waits are told by <see cref="Running"/>: the wall clock may be set while the agent runs.</summary>
    readonly long startTimestamp = time.GetTimestamp();

    /// <summary>What the backups ended with when one became due, and when that was.</summary>
    (string? Newest, TimeSpan Since)? waiting;
    Task? full;

    /// <summary>What the full backup under way will be.</summary>
    volatile Manifest? begun;
    TimeSpan nextFull;
    int fullFailures;
    long lastSequence;

    /// <summary>The schedule compares the member's clock with the agent's. This keeps the interval if they
    /// differ.</summary>
    TimeSpan nextDelta;
    CatalogContent? known;
    string folder = "";
    TimeSpan nextList;
    int? rank;
    TimeSpan nextRanking;
    string? loggedRole;
    IReadOnlyList<string> loggedUnusable = [];
    readonly BackupCleanup cleanup = new(options, services, time, logger);
    Task? cleanupTask;
    TimeSpan nextCleanup;

    TimeSpan Running => time.GetElapsedTime(startTimestamp);

    public async Task RunAsync(CancellationToken stopping)
    {
        for (var failures = 0; !stopping.IsCancellationRequested; )
        {
            var wait = options.Schedule.DeltaInterval < PollInterval ? options.Schedule.DeltaInterval : PollInterval;
            try
            {
                // What was taken is to be seen at once.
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
                // Also what nobody foresaw: an odd object at the target must not end drills and answers, too.
                known = null;
                wait = Report(BackupException.Of(e), failures++);
            }
            await Task.Delay(wait, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        // It was told to stop, too.
        await Task.WhenAll(full ?? Task.CompletedTask, cleanupTask ?? Task.CompletedTask)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>How long to wait now.</summary>
    TimeSpan Report(BackupException failure, int failures)
    {
        var wait = Retries.Delay(failures);
        state.RecordFailure(failure, time.GetUtcNow());
        AgentLog.AttemptFailed(logger, failure.Failure.ToString(), failure.Message, wait.TotalSeconds);
        return wait;
    }

    /// <returns>Whether a delta was taken.</returns>
    async Task<bool> RunOnceAsync(CancellationToken stopping)
    {
        var member = await services.Member.StatusAsync(stopping);
        if (!member.HasBegun)
        {
            LogRole("the cluster has had no leader yet");
            return false;
        }
        var now = time.GetUtcNow();
        // Before the list is looked at: one from before the full backup's end would have another one taken.
        await EndFullAsync();
        var content = await ListAsync(member, now, stopping);
        state.Observe(member, content, now);
        var next = Decide(content, member, now);
        var newest = RecoveryPlan.Newest(content.Backups)?.Chain[^1];
        lastSequence = content.Backups.Max(backup => (long?)backup.Sequence) ?? 0;
        waiting =
            next is NextBackup.Nothing ? null
            : waiting is { } since && since.Newest == newest?.Id ? since
            : (newest?.Id, Running);
        await RankAsync(member, stopping);
        if (!AgentRanking.IsMine(rank, Running - waiting?.Since, next))
            return false;
        var took = await TakeAsync(next, newest, stopping);
        await CleanUpAsync(member.Folder, stopping);
        return took;
    }

    /// <summary>Takes the outcome of a full backup that has ended. One that failed is waited for by itself: deltas go
    /// on.</summary>
    async Task EndFullAsync()
    {
        if (full is not { IsCompleted: true } ended)
            return;
        (full, begun, known) = (null, null, null);
        try
        {
            await ended;
            fullFailures = 0;
        }
        catch (BackupException e)
        {
            nextFull = Running + Report(e, fullFailures++);
        }
    }

    NextBackup Decide(CatalogContent content, MemberStatus member, DateTimeOffset now) =>
        NextBackup.Decide(
            content.Backups,
            member,
            options.Schedule,
            now,
            isFullUnderWay: full is not null || Running < nextFull,
            begun,
            state.Wanted
        );

    /// <summary>
    /// A list costs money in a cloud. Whoever has the turn makes one when a backup seems due, to see whether another
    /// agent has taken it; all do from time to time.
    /// </summary>
    async Task<CatalogContent> ListAsync(MemberStatus member, DateTimeOffset now, CancellationToken stopping)
    {
        if (
            known is { } last
            && member.Folder == folder
            && Running < nextList
            && !(rank == 0 && Decide(last, member, now) is not NextBackup.Nothing)
        )
            return last;
        known = await services.Catalog.ReadAsync(member.Folder, stopping);
        folder = member.Folder;
        nextList = Running + (rank == 0 ? ListIntervalInTurn : ListInterval);
        var problems = known.UnusableSummary;
        if (!problems.SequenceEqual(loggedUnusable))
            foreach (var problem in problems)
                AgentLog.Unusable(logger, problem);
        loggedUnusable = problems;
        return known;
    }

    /// <summary>Members come, go and lead; but not every half second is worth a question to all of them.</summary>
    async Task RankAsync(MemberStatus member, CancellationToken stopping)
    {
        if (Running < nextRanking)
            return;
        var order = AgentRanking.Order(await services.Member.AllAsync(stopping));
        rank = AgentRanking.RankOf(member.MemberId, order);
        state.SetRank(rank);
        LogRole(AgentRanking.Describe(rank, order));
        nextRanking = Running + RankingInterval;
    }

    /// <summary>Once for as long as it stays so.</summary>
    void LogRole(string turn)
    {
        if (turn == loggedRole)
            return;
        loggedRole = turn;
        AgentLog.Turn(logger, turn);
    }

    /// <summary>A full backup may take long; deltas go on beside it.</summary>
    async Task<bool> TakeAsync(NextBackup next, Manifest? newest, CancellationToken stopping)
    {
        if (next is NextBackup.Full(var why))
            full = FullAsync(why, newest, stopping);
        if (next is not NextBackup.Delta(var after) || Running < nextDelta)
            return false;
        var started = Running;
        nextDelta = started + options.Schedule.DeltaInterval;
        var taking = services.Taker.DeltaAsync(after, withHash: false, stopping);
        // It may never end with what nobody else wants.
        if (await Task.WhenAny(taking, Task.Delay(SlowDeltaThreshold, time, stopping)) != taking)
            LowPriority.Apply(idle: false);
        var delta = await taking;
        // What nobody else wants is enough as long as deltas are prompt with it. Said after each, since threads are
        // made meanwhile.
        LowPriority.Apply(idle: Running - started <= SlowDeltaThreshold);
        known = null;
        if (delta is not null)
            state.RecordBackup(delta, Running - started);
        else if (full is null && Running >= nextFull)
            full = FullAsync("the member's history does not go on from the last backup", newest, stopping);
        return delta is not null;
    }

    async Task FullAsync(string why, Manifest? newest, CancellationToken stopping)
    {
        AgentLog.TakingFull(logger, why);
        var started = Running;
        var full = await services.Taker.FullAsync(newest, lastSequence + 1, draft => begun = draft, stopping);
        state.RecordBackup(full, Running - started);
        AgentLog.TookFull(
            logger,
            full.Id,
            full.To,
            full.PlainBytes,
            full.StoredBytes,
            (Running - started).TotalSeconds
        );
    }

    /// <summary>Merging may take long, too.</summary>
    async Task CleanUpAsync(string folder, CancellationToken stopping)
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
                Report(e, 0);
            }
        }
        if (cleanupTask is not null || Running < nextCleanup)
            return;
        nextCleanup = Running + CleanupInterval;
        cleanupTask = cleanup.RunAsync(folder, stopping);
    }
}
