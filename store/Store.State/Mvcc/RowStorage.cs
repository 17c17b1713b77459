using Store.State.Engine;

namespace Store.State.Mvcc;

/// <summary>The engine and the caches from which the writer and all readers of one state load rows.</summary>
abstract class RowStorage
{
    protected RowStorage(IKeyValueEngine engine, long eventTailBytes, long cacheBytes)
    {
        Engine = new(engine);
        Cache = new(cacheBytes);
        Tail = new(eventTailBytes, maxSlabBytes: Math.Max(cacheBytes, 4 * eventTailBytes));
        Rows = new(Engine, Cache, Missed);
    }

    public RevocableEngine Engine { get; }

    public EventTail Tail { get; }

    public ValueCache Cache { get; }

    public MissedRows Missed { get; } = new();

    public EngineRows Rows { get; }
}
