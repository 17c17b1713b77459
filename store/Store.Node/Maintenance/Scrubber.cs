using Microsoft.Extensions.Logging;
using Store.Node.Configuration;
using Store.Node.Persistence;
using Store.Node.Replication;
using Store.Raft;
using Store.Storage;
using Store.Telemetry.Throttling;

namespace Store.Node.Maintenance;

/// <summary>
/// Reads all files of the member back from the disk at a limited rate, so that corruption is found while other members
/// still have a healthy copy. A corrupt SST file marks the engine as corrupt, which starts a rebuild. All other files
/// are repaired from memory, so that the next start succeeds.
/// </summary>
/// <param name="engine">Returns the engine in use.</param>
sealed class Scrubber(
    IntegrityOptions options,
    DataDirectory data,
    Func<RocksEngine> engine,
    EngineFlusher flusher,
    LogWriter writer,
    ReplicaLoop loop,
    TimeProvider time,
    ILogger logger,
    CancellationToken stopping
)
{
    /// <summary>Files can rot while the member is down, and a start reads only some of them.</summary>
    static readonly TimeSpan FirstPassDelay = TimeSpan.FromSeconds(5);

    static readonly TimeSpan ApplyTimeout = TimeSpan.FromSeconds(30);
    static readonly TimeSpan ApplyPollInterval = TimeSpan.FromMilliseconds(50);

    readonly TokenBucket throttle = TokenBucket.ForBytes(
        options.ScrubBytesPerSecond,
        TimeSpan.FromMilliseconds(20),
        time
    );

    /// <summary>Runs on a thread of its own until the member stops.</summary>
    public Task RunAsync() =>
        options.ScrubInterval <= TimeSpan.Zero
            ? Task.CompletedTask
            : Task.Factory.StartNew(
                Run,
                CancellationToken.None,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default
            );

    void Run()
    {
        var reader = new ScrubReader(Throttle);
        Sleep(options.ScrubInterval < FirstPassDelay ? options.ScrubInterval : FirstPassDelay);
        while (true)
        {
            var scrubbed = engine();
            Pass(reader);
            AwaitNextPass(scrubbed);
        }
    }

    /// <summary>A state from a snapshot was verified as it arrived. It is read back from this disk without waiting for
    /// the interval.</summary>
    void AwaitNextPass(RocksEngine scrubbed)
    {
        for (var left = options.ScrubInterval; left > TimeSpan.Zero && engine() == scrubbed; left -= FirstPassDelay)
            Sleep(left < FirstPassDelay ? left : FirstPassDelay);
    }

    /// <summary>A part that fails does not keep the others from being checked.</summary>
    void Pass(ScrubReader reader)
    {
        Action<ScrubReader>[] parts = [ScrubSmallFiles, ScrubState, ScrubLog];
        var failed = parts.Count(part => !TryScrub(part, reader));
        (failed == 0 ? DiskMetrics.ScrubPasses : DiskMetrics.ScrubFailures).Add();
    }

    bool TryScrub(Action<ScrubReader> part, ScrubReader reader)
    {
        try
        {
            part(reader);
            return true;
        }
        catch (StorageException e)
        {
            MaintenanceLog.ScrubFailed(logger, e.Message);
            return false;
        }
    }

    void ScrubSmallFiles(ScrubReader reader)
    {
        foreach (var problem in data.RepairSmallFiles(reader))
            Repaired(problem);
    }

    void ScrubState(ScrubReader reader)
    {
        var scrub = new StateScrub(engine(), reader, Repaired);
        try
        {
            scrub.Run();
        }
        catch (ObjectDisposedException)
        {
            // A snapshot has replaced the state.
        }
        if (scrub.DeletedIndex)
            flusher.SaveIndex();
    }

    /// <summary>The log is not rewritten but made unnecessary: a new segment repeats the term and the vote, and the
    /// older ones are deleted once the state holds their entries durably. Followers are served from memory.</summary>
    void ScrubLog(ScrubReader reader)
    {
        if (new SegmentScrub(reader, () => OnWriter(log => log.Extents())).FindCorruption() is not { } problem)
            return;
        var newestSuspect = OnWriter(log => log.Extents())[^1].Path;
        var last = OnWriter(log => log.StartNewSegment());
        var isRepaired =
            TryFlushThrough(last)
            && OnWriter(log =>
            {
                log.Cut(last);
                return log.Extents().All(segment => segment.Path != newestSuspect);
            });
        if (!isRepaired)
            throw new StorageException($"{problem}; it cannot be deleted before its entries are applied");
        Repaired(problem);
    }

    bool TryFlushThrough(LogIndex index)
    {
        var started = time.GetTimestamp();
        while (loop.View.Applied < index)
        {
            if (time.GetElapsedTime(started) > ApplyTimeout)
                return false;
            Sleep(ApplyPollInterval);
        }
        try
        {
            engine().Flush();
            return true;
        }
        catch (ObjectDisposedException)
        {
            return false;
        }
    }

    void Repaired(string problem)
    {
        StorageMetrics.CorruptionsDetected.Add();
        MaintenanceLog.ScrubRepaired(logger, problem);
    }

    T OnWriter<T>(Func<WriteAheadLog, T> operation) =>
        writer.RunAsync(operation).WaitAsync(stopping).GetAwaiter().GetResult();

    void Throttle(int bytes)
    {
        DiskMetrics.ScrubbedBytes.Add(bytes);
        throttle.Wait(bytes, stopping);
    }

    void Sleep(TimeSpan duration) => Task.Delay(duration, time, stopping).GetAwaiter().GetResult();
}
