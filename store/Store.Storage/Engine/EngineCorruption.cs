using System.Text;

namespace Store.Storage;

/// <summary>
/// Whether an engine is known to be corrupt. Every finding ends here, from any thread. The first one is recorded in the
/// file "corrupt" in the engine's directory, so it survives a restart and disappears with the replaced state.
/// </summary>
/// <remarks>Compactions are paused meanwhile. They would fail on the corrupt file again and again, until RocksDB stalls
/// writes because they are behind.</remarks>
sealed class EngineCorruption(string directory, Action<string>? found)
{
    internal const string MarkerName = "corrupt";

    readonly Lock gate = new();
    volatile string? reason;
    long findings;
    DatabaseHandle? database;

    /// <summary>Updates run in order on the thread pool: the finder may be the consensus thread or RocksDB's.</summary>
    Task updating = Task.CompletedTask;

    internal bool IsCorrupt => reason is not null;

    /// <summary>Increases with every report.</summary>
    internal long Findings => Interlocked.Read(ref findings);

    string MarkerPath => Path.Combine(directory, MarkerName);

    /// <summary>Starts to record findings for a database that was opened for writing.</summary>
    internal void Attach(DatabaseHandle opened)
    {
        if (File.Exists(MarkerPath))
            Report(
                $"{directory}: corruption was detected before the last restart; the file '{MarkerName}' has details"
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
            Interlocked.Increment(ref findings);
            if (IsCorrupt)
                return;
            reason = problem;
            ScheduleUpdate();
        }
        found?.Invoke(problem);
    }

    /// <summary>All files were verified. Has no effect if there was a report after <see cref="Findings"/> had this
    /// value.</summary>
    internal void Withdraw(long findingsBefore)
    {
        lock (gate)
        {
            if (!IsCorrupt || findings != findingsBefore)
                return;
            reason = null;
            ScheduleUpdate();
        }
    }

    /// <summary>Waits until the finding is recorded. Later ones are not.</summary>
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
        TryTo(() =>
        {
            if (problem is null)
                File.Delete(MarkerPath);
            else if (!File.Exists(MarkerPath))
                Disk.WriteAtomically(MarkerPath, Encoding.UTF8.GetBytes(problem + "\n"));
        });
        TryTo(() => target.PauseCompactions(problem is not null));
    }

    /// <summary>The disk may reject this too. The finding stays in memory, and the scrubber repeats it after a
    /// restart.</summary>
    static void TryTo(Action update)
    {
        try
        {
            update();
        }
        catch (Exception e) when (e is StorageException or RocksException or IOException or UnauthorizedAccessException)
        { }
    }
}
