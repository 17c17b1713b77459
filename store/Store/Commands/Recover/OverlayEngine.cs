using Store.State.Engine;
using Store.Storage.Engine;

namespace Store.Commands.Recover;

/// <summary>
/// Layers in-memory writes over a member's on-disk state, so that its log can be applied without modifying the disk.
/// </summary>
/// <remarks>
/// Scans read only the on-disk state. This is sufficient because the state machine scans only when it is opened, before
/// any write.
/// </remarks>
sealed class OverlayEngine(RocksEngine disk) : IKeyValueEngine
{
    readonly Dictionary<(Table, string), byte[]?> written = [];

    public long AllocatedBytes => disk.AllocatedBytes;

    public void Write(EngineBatch batch)
    {
        foreach (var (table, key, value, end) in batch.Operations)
        {
            // Range deletions can be ignored. Only compaction issues them, and it deletes only rows that are no longer
            // read.
            if (end is null)
                written[(table, Convert.ToHexString(key))] = value?.ToArray();
        }
    }

    public byte[]? Get(Table table, ReadOnlySpan<byte> key) =>
        written.TryGetValue((table, Convert.ToHexString(key)), out var value) ? value : disk.Get(table, key);

    public IEnumerable<EngineRow> Scan(Table table, ReadOnlyMemory<byte> from, ReadOnlyMemory<byte>? to) =>
        disk.Scan(table, from, to);

    public IEngineSnapshot Snapshot() => disk.Snapshot();

    /// <summary>Always throws, because the overlay never writes to disk.</summary>
    public void Save(IEnumerable<ReadOnlyMemory<byte>> chunks) => throw new NotSupportedException();

    public IEnumerable<byte[]> ReadSaved() => disk.ReadSaved();
}
