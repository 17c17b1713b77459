using Microsoft.Extensions.Logging;
using Store.Node.Configuration;
using Store.Node.Loop;
using Store.Node.Persistence;
using Store.Raft;
using Store.Storage;
using Store.Storage.Data;
using Store.Storage.Engine;
using Store.Storage.Files;
using Store.Storage.Wal;
using Store.Telemetry.Throttling;

namespace Store.Node.Maintenance;

/// <summary>
/// Reads all of the member's files from disk at a limited rate, so that corruption is detected while other members
/// still have a healthy copy. A corrupt SST file marks the engine as corrupt, which triggers a rebuild. All other files
/// are repaired from memory so that the next start succeeds.
/// </summary>
/// <param name="engine">Returns the current engine.</param>
sealed class Scrubber(
    IntegrityOptions options,
    DataDirectory data,
    Func<RocksEngine> engine,
    EngineFlusher flusher,
    LogWriter writer,
    ListingWatcher listings,
    ReplicaLoop loop,
    TimeProvider time,
    ILogger logger,
    CancellationToken stopping
)
{
    /// <summary>
    /// The delay before the first pass. It is short because files can become corrupt while the member is down, and
    /// startup reads only some of them.
    /// </summary>
    static readonly TimeSpan FirstPassDelay = TimeSpan.FromSeconds(5);

    static readonly TimeSpan ApplyTimeout = TimeSpan.FromSeconds(30);
    static readonly TimeSpan ApplyPollInterval = TimeSpan.FromMilliseconds(50);

    readonly TokenBucket throttle = TokenBucket.ForBytes(
        options.ScrubBytesPerSecond,
        TimeSpan.FromMilliseconds(20),
        time
    );

    /// <summary>Runs the scrubber on a dedicated thread until the member stops.</summary>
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
            RunPass(reader);
            WaitForNextPass(scrubbed);
        }
    }

    /// <summary>
    /// Waits until the scrub interval elapses or a snapshot replaces the engine. A new snapshot is scrubbed
    /// immediately, because it was verified only in transit and not after it was written to the local disk.
    /// </summary>
    void WaitForNextPass(RocksEngine scrubbed)
    {
        for (var left = options.ScrubInterval; left > TimeSpan.Zero && engine() == scrubbed; left -= FirstPassDelay)
            Sleep(left < FirstPassDelay ? left : FirstPassDelay);
    }

    /// <summary>
    /// Runs one scrubber pass. A failure in one part does not prevent the other parts from being checked.
    /// </summary>
    void RunPass(ScrubReader reader)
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
        foreach (var problem in data.RepairMetadataFiles(reader))
            RecordRepair(problem);
    }

    void ScrubState(ScrubReader reader)
    {
        var scrub = new StateScrub(engine(), reader, RecordRepair);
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

    /// <summary>
    /// Verifies the WAL. Corrupt segments are discarded instead of rewritten. The current term and vote are written to
    /// a new segment, and the older segments are deleted once the state machine has flushed their entries. Replication
    /// is not affected, except that a follower that needs a corrupt record receives a snapshot.
    /// </summary>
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
                log.Compact(last);
                return log.Extents().All(segment => segment.Path != newestSuspect);
            });
        if (!isRepaired)
            throw new StorageException($"{problem}; the segment cannot be deleted until its entries are applied");
        // The member cannot restart from its own log while the corrupt segment exists.
        listings.Release();
        RecordRepair(problem);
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

    void RecordRepair(string problem)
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
