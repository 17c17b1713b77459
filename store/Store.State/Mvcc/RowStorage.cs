using Store.State.Engine;

namespace Store.State.Mvcc;

/// <summary>The engine and the caches from which the writer and all readers of one state load rows.</summary>
abstract class RowStorage
{
    readonly long cacheBytes;
    readonly long tailSlabBytes;

    protected RowStorage(IKeyValueEngine engine, long eventTailBytes, long cacheBytes)
    {
        this.cacheBytes = cacheBytes;
        tailSlabBytes = Math.Max(cacheBytes, 4 * eventTailBytes);
        Engine = new(engine);
        Cache = new(cacheBytes);
        Tail = new(eventTailBytes, tailSlabBytes);
        Rows = new(Engine, Cache, Missed);
    }

    public RevocableEngine Engine { get; }

    public EventTail Tail { get; }

    public ValueCache Cache { get; }

    public MissedRows Missed { get; } = new();

    public EngineRows Rows { get; }

    /// <summary>Resizes the cache, and limits the evicted slabs that recent events keep alive accordingly.</summary>
    public void LimitCache(long bytes)
    {
        Cache.MoveLimitToward(Math.Min(bytes, cacheBytes));
        Tail.LimitSlabs(bytes < cacheBytes ? bytes : tailSlabBytes, Cache.TotalAllocatedBytes);
    }
}
