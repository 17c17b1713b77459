using Store.State.Engine;

namespace Store.State.Tests;

/// <summary>An engine whose point reads fail with a corruption error while <see cref="IsCorrupt"/> is set.</summary>
sealed class CorruptibleEngine : IKeyValueEngine
{
    readonly MemoryEngine engine = new();

    public bool IsCorrupt { get; set; }

    public MemoryEngine Fork() => engine.Fork();

    public long AllocatedBytes => engine.AllocatedBytes;

    public void Write(EngineBatch batch) => engine.Write(batch);

    public byte[]? Get(Table table, ReadOnlySpan<byte> key) =>
        IsCorrupt ? throw new EngineException("checksum mismatch") { IsCorruption = true } : engine.Get(table, key);

    public IEnumerable<EngineRow> Scan(Table table, ReadOnlyMemory<byte> from, ReadOnlyMemory<byte>? to) =>
        engine.Scan(table, from, to);

    public IEngineSnapshot Snapshot() => engine.Snapshot();

    public void Save(IEnumerable<ReadOnlyMemory<byte>> chunks) => engine.Save(chunks);

    public IEnumerable<byte[]> ReadSaved() => engine.ReadSaved();
}
