using Store.Raft;
using Store.State.Mvcc;
using Store.State.Views;
using Store.Storage;
using Store.Storage.Engine;

namespace Store.Node.Persistence;

/// <summary>
/// Flushes the storage engine periodically on a dedicated thread. Unflushed entries must be replayed from the Raft log
/// after a crash. The flusher therefore limits the number and size of unflushed entries and the time between flushes.
/// Replaying 20,000 entries takes well under a second. Only flushed entries may be truncated from the log. After a
/// flush, the key index is saved if that would significantly shorten the next startup (see <see cref="IndexAge"/>).
/// </summary>
/// <param name="opened">The state at startup, all of which is durable.</param>
sealed class EngineFlusher(
    RocksEngine engine,
    StateView opened,
    TimeProvider time,
    Action<LogIndex> flushed,
    Action<StorageException> indexSaveFailed,
    Action<Exception> failed
) : IDisposable
{
    const ulong MaxUnflushedEntries = 20_000;
    static readonly TimeSpan MaxFlushInterval = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The minimum delay before a compaction can trigger saving the key index again, expressed as a multiple of the
    /// time that the last save took. The delay is needed because clients may compact continuously.
    /// </summary>
    const int CooldownFactor = 4;

    readonly object gate = new();
    Thread? thread;
    RocksEngine engine = engine;
    LogIndex durable = opened.Applied;
    long sinceTimestamp = time.GetTimestamp();
    long cooldownUntil;

    /// <summary>The latest view, or <c>null</c> while the state of a new engine is being opened.</summary>
    StateView? newest = opened;
    IndexAge index;
    bool isFlushScheduled;
    bool mustSave;
    bool wasCorrupt;

    /// <summary>
    /// Whether the replica has requested a flush and is waiting for it. A flush that was already running does not
    /// satisfy the request.
    /// </summary>
    bool isRequested;
    bool stopping;

    public LogIndex Durable
    {
        get
        {
            lock (gate)
                return durable;
        }
    }

    public void Start()
    {
        thread = new(Run) { Name = "engine flusher", IsBackground = true };
        thread.Start();
    }

    /// <summary>
    /// Schedules a flush if one is due. Called after each apply, and in most cases performs only a few comparisons.
    /// </summary>
    public void OnApplied(StateView view)
    {
        lock (gate)
        {
            if (newest is not null && newest.Replication.Record.Generation != view.Replication.Record.Generation)
                index = default;
            newest = view;
            // Save the key index when corruption is detected, so that the next startup does not have to read the
            // corrupt rows.
            if (wasCorrupt != engine.IsCorrupt && (wasCorrupt = !wasCorrupt))
                SaveIndex();
            if (view.Applied == durable || isFlushScheduled)
                return;
            if (
                (mustSave && view.Incomplete is null)
                || view.Applied > durable + MaxUnflushedEntries
                || time.GetElapsedTime(sinceTimestamp) > MaxFlushInterval
            )
                ScheduleFlush();
        }
    }

    /// <summary>Requests a flush. See <see cref="Effects.FlushEngine"/>.</summary>
    public void Request()
    {
        lock (gate)
        {
            isRequested = true;
            Monitor.Pulse(gate);
        }
    }

    /// <summary>
    /// Returns the revision up to which compaction may delete rows, or <c>null</c> if there is no limit. The saved key
    /// index is usable only while the rows written after it still exist, so a newer index is saved before compaction
    /// deletes those rows. Crash recovery and snapshots therefore always have a usable index, unless the disk had no
    /// space for it.
    /// </summary>
    public Revision? DeletableUpTo()
    {
        lock (gate)
        {
            if (newest is null || !index.MustSaveBeforeCompaction(newest))
                return null;
            if (time.GetTimestamp() >= cooldownUntil && newest.Incomplete is null)
                ScheduleFlush();
            return index.RevisionFor(newest);
        }
    }

    /// <summary>Switches to a replacement engine that is durable up to <paramref name="durableUpTo"/>.</summary>
    public void Replace(RocksEngine replacement, LogIndex durableUpTo)
    {
        lock (gate)
        {
            engine = replacement;
            durable = durableUpTo;
            newest = null;
            index = default;
            isFlushScheduled = false;
        }
    }

    /// <summary>Schedules saving the key index, regardless of its age.</summary>
    public void SaveIndex()
    {
        lock (gate)
        {
            mustSave = true;
            if (newest is not null)
                ScheduleFlush();
        }
    }

    /// <summary>
    /// Saves the key index during a graceful shutdown, so that the next startup has to read only a few rows. Call this
    /// method after <see cref="Dispose"/>.
    /// </summary>
    public void SaveForNextStart()
    {
        // A snapshot installation may still be in progress.
        lock (gate)
        {
            if (newest is { Incomplete: null } view && index.IsWorthSavingAtShutdown(view))
                Save(engine, view, flush: true);
        }
    }

    void ScheduleFlush()
    {
        isFlushScheduled = true;
        Monitor.Pulse(gate);
    }

    void Run()
    {
        try
        {
            while (WaitForWork() is var (target, view))
                Flush(target, view);
        }
        catch (Exception e)
        {
            failed(e);
        }
    }

    (RocksEngine Engine, StateView View)? WaitForWork()
    {
        lock (gate)
        {
            while (!isFlushScheduled && !(isRequested && newest is not null) && !stopping)
                Monitor.Wait(gate);
            isFlushScheduled = true;
            isRequested = false;
            return stopping ? null : (engine, newest!);
        }
    }

    /// <summary>
    /// Flushes the engine. The flush covers everything in <paramref name="view"/>. Entries applied concurrently may
    /// also be included, but they are not counted as durable.
    /// </summary>
    void Flush(RocksEngine target, StateView view)
    {
        try
        {
            target.Flush();
        }
        catch (ObjectDisposedException)
        {
            // A snapshot has replaced the engine.
            return;
        }
        catch (StorageException e) when (e.IsCorruption)
        {
            // The engine has recorded the corruption. No data became durable, so the log is retained.
            lock (gate)
                isFlushScheduled &= engine != target;
            return;
        }
        bool shouldSave;
        lock (gate)
        {
            if (engine != target)
                return;
            (durable, sinceTimestamp) = (view.Applied, time.GetTimestamp());
            // The index cannot be saved in the middle of a revision, so a required save waits for a later view.
            shouldSave = view.Incomplete is null && (mustSave || index.IsWorthSaving(view));
            mustSave &= !shouldSave;
        }
        flushed(view.Applied);
        var started = time.GetTimestamp();
        if (shouldSave)
            Save(target, view, flush: false);
        lock (gate)
        {
            if (engine != target)
                return;
            isFlushScheduled = mustSave && newest is { Incomplete: null };
            // Record the index as saved even if saving failed. A member that is out of disk space must not retry
            // immediately, and compaction must be able to proceed.
            if (shouldSave && time.GetTimestamp() is var now)
            {
                index = IndexAge.SavedAt(view);
                cooldownUntil = now + CooldownFactor * (now - started);
            }
        }
    }

    /// <summary>
    /// Saves the key index. The view must be flushed first, so that the saved index never references rows that are not
    /// on disk.
    /// </summary>
    void Save(RocksEngine target, StateView view, bool flush)
    {
        try
        {
            if (flush)
                target.Flush();
            target.Save(view.SerializeIndex());
        }
        catch (StorageException e)
        {
            indexSaveFailed(e);
        }
        catch (ObjectDisposedException)
        {
            // A snapshot has replaced the engine.
        }
    }

    public void Dispose()
    {
        lock (gate)
        {
            stopping = true;
            Monitor.Pulse(gate);
        }
        if (thread is { IsAlive: true })
            thread.Join();
    }
}
