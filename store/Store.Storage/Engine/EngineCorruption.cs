using System.Text;
using Store.Storage.Files;

namespace Store.Storage.Engine;

/// <summary>
/// Tracks whether a storage engine is known to be corrupt. Any thread can report corruption. The first report is
/// recorded in a file named "corrupt" in the engine's directory. The report therefore survives a restart and is removed
/// when the state is replaced.
/// </summary>
/// <remarks>
/// Compactions are paused while the engine is corrupt. Otherwise they would fail repeatedly on the corrupt file, and
/// RocksDB would eventually stall writes because of the compaction backlog.
/// </remarks>
sealed class EngineCorruption(string directory, Action<string>? onCorruption)
{
    internal const string MarkerName = "corrupt";

    readonly Lock gate = new();
    volatile string? reason;
    long reportCount;
    DatabaseHandle? database;

    /// <summary>
    /// The chain of pending updates. They run in order on the thread pool because a report can come from the Raft
    /// thread or a RocksDB thread.
    /// </summary>
    Task updating = Task.CompletedTask;

    internal bool IsCorrupt => reason is not null;

    /// <summary>The number of corruption reports so far.</summary>
    internal long ReportCount => Interlocked.Read(ref reportCount);

    string MarkerPath => Path.Combine(directory, MarkerName);

    /// <summary>Starts persisting corruption reports for a database that was opened for writing.</summary>
    internal void Attach(DatabaseHandle opened)
    {
        if (File.Exists(MarkerPath))
            Report(
                $"{directory}: corruption was detected before the last restart; see the file '{MarkerName}' for details"
            );
        lock (gate)
        {
            database = opened;
            if (IsCorrupt)
                ScheduleUpdate();
        }
    }

    internal void Report(string problem)
    {
        lock (gate)
        {
            Interlocked.Increment(ref reportCount);
            if (IsCorrupt)
                return;
            reason = problem;
            ScheduleUpdate();
        }
        onCorruption?.Invoke(problem);
    }

    /// <summary>
    /// Clears the corrupt status after all files have been verified. Has no effect if <see cref="ReportCount"/> has
    /// changed since the caller read <paramref name="reportCountBefore"/>.
    /// </summary>
    internal void Clear(long reportCountBefore)
    {
        lock (gate)
        {
            if (!IsCorrupt || reportCount != reportCountBefore)
                return;
            reason = null;
            ScheduleUpdate();
        }
    }

    /// <summary>Waits until pending corruption reports have been persisted. Later reports are not persisted.</summary>
    internal void Detach()
    {
        lock (gate)
            database = null;
        updating.Wait();
    }

    void ScheduleUpdate()
    {
        if (database is { } target)
            updating = updating.ContinueWith(_ => Update(target), TaskScheduler.Default);
    }

    void Update(DatabaseHandle target)
    {
        var problem = reason;
        IgnoreDiskErrors(() =>
        {
            if (problem is null)
                File.Delete(MarkerPath);
            else if (!File.Exists(MarkerPath))
                Disk.WriteAtomically(MarkerPath, Encoding.UTF8.GetBytes(problem + "\n"));
        });
        IgnoreDiskErrors(() => target.PauseCompactions(problem is not null));
    }

    /// <summary>
    /// Runs an update and ignores disk errors. The report stays in memory, and the scrubber detects the corruption
    /// again after a restart.
    /// </summary>
    static void IgnoreDiskErrors(Action update)
    {
        try
        {
            update();
        }
        catch (Exception e) when (e is StorageException or RocksException or IOException or UnauthorizedAccessException)
        { }
    }
}
