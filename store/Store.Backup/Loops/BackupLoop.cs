using Microsoft.Extensions.Logging;
using Store.Backup.Backups;
using Store.Backup.Format;
using Store.Backup.Monitoring;
using Store.Backup.Planning;
using Store.Telemetry.Throttling;

namespace Store.Backup.Loops;

/// <summary>
/// The agent's main loop, which observes, gets a step from <see cref="AgentPlanner"/>, and performs it. All durable
/// state is at the backup target, so the agent can resume from that state after a crash. A failed step is retried with
/// exponential backoff.
/// </summary>
sealed class BackupLoop(
    AgentOptions options,
    AgentServices services,
    AgentState state,
    TimeProvider time,
    ILogger logger
)
{
    /// <summary>Ends a step that follows an agent with a very short interval.</summary>
    const int MaxFollowed = 256;

    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);
    static readonly Backoff Retries = new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1));

    readonly long startTimestamp = time.GetTimestamp();
    readonly AgentObserver observer = new(services, state, time, logger);
    readonly BackupCleanup cleanup = new(options, services, time, logger);
    AgentMemory memory = new();
    FullBackupRun? full;
    Task<CleanupResult>? cleaning;
    int failures;

    /// <summary>The full backup that runs in the background, if any.</summary>
    public Task FullBackup => full?.Completion ?? Task.CompletedTask;

    /// <summary>The cleanup that runs in the background, if any.</summary>
    public Task Cleanup => cleaning ?? Task.CompletedTask;

    TimeSpan Uptime => time.GetElapsedTime(startTimestamp);

    public async Task RunAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
            await Task.Delay(await StepAsync(stopping), time, stopping)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // The background work observes the same cancellation token.
        await Task.WhenAll(FullBackup, Cleanup).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Performs one step, and returns how long to wait before the next one.</summary>
    public async Task<TimeSpan> StepAsync(CancellationToken stopping)
    {
        try
        {
            // A listing that was taken before a full backup finished would trigger another one.
            await CollectAsync();
            if (await observer.ObserveAsync(Uptime, full?.Draft, stopping) is not { } observed)
                return PollInterval;
            var seen = observed with { IsFullRunning = full is not null, IsCleanupRunning = cleaning is not null };
            (var step, memory) = AgentPlanner.Next(options.Schedule, seen, memory);
            state.SetActive(memory.IsActive(seen.Rank));
            await PerformAsync(step, seen, stopping);
            if (step is AgentStep.TakeIncremental || (step is AgentStep.Wait && memory.Due is null))
                failures = 0;
            var interval = options.Schedule.IncrementalInterval;
            return step is not AgentStep.Wait ? TimeSpan.Zero
                : interval < PollInterval ? interval
                : PollInterval;
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            return TimeSpan.Zero;
        }
        catch (Exception e)
        {
            // Catch unexpected exceptions too, so that a malformed object at the target does not also stop restore
            // verification and queries.
            observer.Forget();
            return ReportFailure(BackupException.From(e), failures++);
        }
    }

    async Task PerformAsync(AgentStep step, AgentObservation seen, CancellationToken stopping)
    {
        var directory = seen.Member.DirectoryPath;
        await (
            step switch
            {
                AgentStep.Wait => Task.CompletedTask,
                AgentStep.List => ListAsync(),
                AgentStep.Probe => ProbeAsync(),
                AgentStep.Follow(var after) => FollowAsync(after, seen, stopping),
                AgentStep.TakeFull(var next) => StartFull(next, seen, stopping),
                AgentStep.TakeIncremental(var next) => TakeIncrementalAsync(next, seen, stopping),
                AgentStep.CleanUp => StartCleanup(),
                AgentStep.Hold(var name, var backup) => HoldAsync(name, backup),
                AgentStep.Release(var name) => ReleaseAsync(name),
                AgentStep.Fail(var failure) => Task.FromException(failure),
            }
        );

        async Task ListAsync()
        {
            await observer.ListAsync(seen.Member, full?.Draft, stopping);
            memory = memory with { ListedAt = seen.Uptime, ConfirmedAt = seen.Uptime, IsFresh = true };
        }

        async Task ProbeAsync() =>
            memory = memory with { HasSlots = await services.Catalog.HasConditionalWritesAsync(directory, stopping) };

        Task StartCleanup()
        {
            cleaning = Task.Run(
                () => cleanup.RunAsync(seen.Member, seen.Content!, memory.HasSlots is true, stopping),
                stopping
            );
            return Task.CompletedTask;
        }

        async Task HoldAsync(string name, Manifest backup)
        {
            await services.Catalog.HoldAsync(backup, name, stopping);
            state.Request(requests => requests with { Holds = requests.Holds.Remove(name) });
            observer.Forget();
        }

        async Task ReleaseAsync(string name)
        {
            // A failed release must not block the backups. The caller retries it.
            state.Request(requests => requests with { Releases = requests.Releases.Remove(name) });
            string[] incarnations = [seen.Member.Incarnation, .. seen.Member.Ancestry?.Incarnations ?? []];
            await services.Catalog.ReleaseAsync(name, incarnations, options.ClusterName, stopping);
            observer.Forget();
        }
    }

    async Task FollowAsync(Manifest after, AgentObservation seen, CancellationToken stopping)
    {
        List<Manifest> found = [];
        try
        {
            while (found.Count < MaxFollowed && await services.Catalog.FollowAsync(after, stopping) is { } next)
                found.Add(after = next);
        }
        catch (BackupException e) when (e.Failure is BackupFailure.Damaged or BackupFailure.Misconfigured)
        {
            // The listing reports the unusable backup.
            observer.Forget();
        }
        observer.Apply([], found);
        memory = memory with { ConfirmedAt = seen.Uptime };
        // A higher sequence number announces a full backup.
        if (
            seen.Content!.Backups.All(known => !known.IsFull || known.Sequence < after.Sequence)
            && found is not []
            && seen.Draft is null
        )
            observer.Forget();
    }

    async Task TakeIncrementalAsync(NextBackup.Incremental next, AgentObservation seen, CancellationToken stopping)
    {
        var result = await services.Prioritize(() =>
            services.Creator.CreateIncrementalAsync(next, seen.Lineage, stopping)
        );
        if (result is IncrementalResult.Taken(var backup))
        {
            services.Lineages.Record(backup);
            state.RecordBackup(backup, Uptime - seen.Uptime);
            observer.Apply([], [backup]);
            if (Uptime - memory.ConfirmedAt > ListingSchedule.MaxUnconfirmed)
                observer.Forget();
            memory = memory with
            {
                ConfirmedAt = seen.Uptime,
                LastWritten = (backup.History, backup.Position),
                HasTakenOver = seen.Rank > 0,
            };
            return;
        }
        observer.Forget();
        if (result is IncrementalResult.Overtaken)
            return;
        // The member may no longer have the revisions that would close the gap before the latest full backup.
        if (next.After.Position != seen.Lineage.End?.Position && full is null && Uptime >= memory.NextFull)
            await StartFull(new("the member has removed history") { StartsHistory = true }, seen, stopping);
        else
            services.Lineages.Invalidate();
    }

    Task StartFull(NextBackup.Full next, AgentObservation seen, CancellationToken stopping)
    {
        full = new(services, state, time, logger, next, seen, stopping);
        return Task.CompletedTask;
    }

    /// <summary>
    /// Collects the results of the background work. Its failures do not delay the incremental backups, and a full
    /// backup has its own backoff.
    /// </summary>
    async Task CollectAsync()
    {
        if (full is { Completion: { IsCompleted: true } taken })
        {
            full = null;
            observer.Forget();
            memory = await FailureOfAsync(taken) is { } failure
                ? memory with
                {
                    NextFull = Uptime + ReportFailure(failure, memory.FullFailures),
                    FullFailures = memory.FullFailures + 1,
                }
                : memory with
                {
                    FullFailures = 0,
                };
        }
        if (cleaning is not { IsCompleted: true } cleaned)
            return;
        cleaning = null;
        if (await FailureOfAsync(cleaned) is { } problem)
            ReportFailure(problem, failures: 0);
        if (cleaned.IsCompletedSuccessfully && await cleaned is { NeedsListing: false } result)
            observer.Apply(result.Removed, result.Added);
        else
            observer.Forget();
    }

    static async Task<BackupException?> FailureOfAsync(Task finished)
    {
        try
        {
            await finished;
            return null;
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            return BackupException.From(e);
        }
    }

    /// <summary>Records and logs a failure, and returns the backoff delay.</summary>
    TimeSpan ReportFailure(BackupException failure, int failures)
    {
        var wait = Retries.Delay(failures);
        state.RecordFailure(failure, time.GetUtcNow());
        AgentLog.AttemptFailed(logger, failure.Failure.ToString(), failure.Message, wait.TotalSeconds);
        return wait;
    }
}
