namespace Store.State;

/// <summary>What views of one state share: the newest view, and the places where rows and events are found.</summary>
sealed class ViewSources
{
    volatile StateView? latest;
    volatile Succession succession;

    public ViewSources(IKeyValueEngine engine, long eventTailBytes, long cacheBytes)
    {
        Engine = engine;
        Cache = new(cacheBytes);
        Tail = new(eventTailBytes, slabBytesMax: Math.Max(cacheBytes, 4 * eventTailBytes));
        Rows = new(engine, Cache, Missed);
        Events = new(this);
        succession = new(this);
    }

    public IKeyValueEngine Engine { get; }

    public EventTail Tail { get; }

    public ValueCache Cache { get; }

    public MissedRows Missed { get; } = new();

    public EngineRows Rows { get; }

    public EventLog Events { get; }

    /// <summary>
    /// Replaced by the writer after the batch that it shows was written, and before any row is deleted that it no
    /// longer needs: a reader that misses a row finds here the compaction that took it.
    /// </summary>
    public StateView Latest
    {
        get => latest!;
        set => latest = value;
    }

    /// <summary>The sources of the state that is in use: these, until a snapshot replaces the state.</summary>
    public ViewSources InUse => succession.InUse;

    /// <summary>The engine of a replaced state may be closed at any moment.</summary>
    public bool IsReplaced => InUse != this;

    public void GiveWayTo(ViewSources next)
    {
        next.succession = succession;
        succession.InUse = next;
    }

    /// <summary>Shared by all states of one replica, so that an old view keeps no state between in memory.</summary>
    sealed class Succession(ViewSources first)
    {
        public volatile ViewSources InUse = first;
    }
}
