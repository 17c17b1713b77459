using Store.Raft;
using Store.State;
using Store.Storage;

namespace Store.Node.Persistence;

/// <summary>
/// Makes the engine durable from time to time, on a thread of its own: what is not flushed must be replayed from the
/// log after a crash, so entries, bytes and time without a flush are bounded (20,000 entries replay in well under a
/// second), and only what is flushed may be cut from the log. Then it saves the index of keys if a start without it
/// would take much longer (<see cref="IndexAge"/>).
/// </summary>
/// <param name="opened">The state at startup, all of which is durable.</param>
sealed class EngineFlusher(
    RocksEngine engine,
    StateView opened,
    TimeProvider time,
    Action<LogIndex> flushed,
    Action<StorageException> unsaved,
    Action<Exception> failed
) : IDisposable
{
    const ulong EntriesMax = 20_000;
    static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(30);

    /// <summary>After saving the index it rests so many times as long before it saves one for a compaction: clients may
    /// compact without pause.</summary>
    const int RestFactor = 4;

    readonly object gate = new();
    Thread? thread;
    RocksEngine engine = engine;
    LogIndex durable = opened.Applied;
    long sinceTimestamp = time.GetTimestamp();
    long restsUntil;

    /// <summary>Null while the state of a new engine is being opened.</summary>
    StateView? newest = opened;
    IndexAge index;
    bool isWanted;
    bool mustSave;
    bool wasCorrupt;

    /// <summary>The replica waits for a flush that begins after its request.</summary>
    bool isRequested;
    bool stopping;

    public void Start()
    {
        thread = new(Run) { Name = "engine flusher", IsBackground = true };
        thread.Start();
    }

    /// <summary>Called after each apply; nearly always just compares.</summary>
    public void Applied(StateView view)
    {
        lock (gate)
        {
            newest = view;
            // With a current index the next start does not have to read the corrupt rows.
            if (wasCorrupt != engine.IsCorrupt && (wasCorrupt = !wasCorrupt))
                SaveIndex();
            if (view.Applied == durable || isWanted)
                return;
            if (view.Applied > durable + EntriesMax || time.GetElapsedTime(sinceTimestamp) > TimeMax)
                Want();
        }
    }

    /// <summary>See <see cref="Effects.FlushEngine"/>.</summary>
    public void Request()
    {
        lock (gate)
        {
            isRequested = true;
            Monitor.Pulse(gate);
        }
    }

    /// <summary>
    /// Up to which revision compaction may delete rows; null: all. The saved index needs those behind it, and a newer
    /// one is saved when compaction is going to pass it. So a crash and a snapshot find a usable index, unless the
    /// disk had no room for it.
    /// </summary>
    public Revision? DeletableUpTo()
    {
        lock (gate)
        {
            if (newest is null || !index.IsOvertaken(newest))
                return null;
            if (time.GetTimestamp() >= restsUntil)
                Want();
            return index.RevisionFor(newest);
        }
    }

    /// <summary>Another engine took the place, durable up to the index.</summary>
    public void Replace(RocksEngine replacement, LogIndex durableUpTo)
    {
        lock (gate)
            (engine, durable, newest, index, isWanted) = (replacement, durableUpTo, null, default, false);
    }

    /// <summary>Saves the index soon, whatever its age.</summary>
    public void SaveIndex()
    {
        lock (gate)
        {
            mustSave = true;
            if (newest is not null)
                Want();
        }
    }

    /// <summary>For a member that stops in order, after <see cref="Dispose"/>: its next start reads few rows.</summary>
    public void SaveForNextStart()
    {
        // A snapshot may still be on its way into use.
        lock (gate)
        {
            if (newest is { } view && index.IsWorthSavingAtEnd(view))
                Save(engine, view, flush: true);
        }
    }

    void Want()
    {
        isWanted = true;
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
            while (!isWanted && !(isRequested && newest is not null) && !stopping)
                Monitor.Wait(gate);
            (isWanted, isRequested) = (true, false);
            return stopping ? null : (engine, newest!);
        }
    }

    /// <summary>Everything of the view is in the flush; what is applied meanwhile may or may not be, and does not
    /// count.</summary>
    void Flush(RocksEngine target, StateView view)
    {
        try
        {
            target.Flush();
        }
        catch (ObjectDisposedException)
        {
            // Replaced by a snapshot in the meantime.
            return;
        }
        catch (StorageException e) when (e.IsCorruption)
        {
            // The engine has recorded it. Nothing became durable, so the log is kept.
            lock (gate)
                isWanted &= engine != target;
            return;
        }
        bool isOld;
        lock (gate)
        {
            if (engine != target)
                return;
            (durable, sinceTimestamp) = (view.Applied, time.GetTimestamp());
            (isOld, mustSave) = (mustSave || index.IsWorthSaving(view), false);
        }
        flushed(view.Applied);
        var began = time.GetTimestamp();
        if (isOld)
            Save(target, view, flush: false);
        lock (gate)
        {
            if (engine != target)
                return;
            isWanted = mustSave;
            // Also after a failure: whoever has no space does not want the next try at once, and needs compaction.
            if (isOld && time.GetTimestamp() is var now)
                (index, restsUntil) = (IndexAge.SavedAt(view), now + RestFactor * (now - began));
        }
    }

    /// <summary>Everything of the view is flushed before: a start never finds an index that is ahead of its
    /// rows.</summary>
    void Save(RocksEngine target, StateView view, bool flush)
    {
        try
        {
            if (flush)
                target.Flush();
            target.Save(view.Index());
        }
        catch (StorageException e)
        {
            unsaved(e);
        }
        catch (ObjectDisposedException)
        {
            // Replaced by a snapshot in the meantime.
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
