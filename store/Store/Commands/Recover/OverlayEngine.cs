using Store.State;
using Store.Storage;

namespace Store.Commands.Recover;

/// <summary>A member's state on disk, to which its log can be applied in memory: nothing on the disk changes.</summary>
/// <remarks>What is scanned is the disk's: the state machine scans when it is opened, before anything is
/// written.</remarks>
sealed class OverlayEngine(RocksEngine disk) : IKeyValueEngine
{
    readonly Dictionary<(Table, string), byte[]?> written = [];

    public long AllocatedBytes => disk.AllocatedBytes;

    public void Write(EngineBatch batch)
    {
        foreach (var (table, key, value, end) in batch.Operations)
        {
            // Only compaction deletes ranges, of rows that nobody reads any more.
            if (end is null)
                written[(table, Convert.ToHexString(key))] = value?.ToArray();
        }
    }

    public byte[]? Get(Table table, ReadOnlySpan<byte> key) =>
        written.TryGetValue((table, Convert.ToHexString(key)), out var value) ? value : disk.Get(table, key);

    public IEnumerable<EngineRow> Scan(Table table, ReadOnlyMemory<byte> from, ReadOnlyMemory<byte>? to) =>
        disk.Scan(table, from, to);

    public IEngineSnapshot Snapshot() => disk.Snapshot();

    /// <summary>Never called: nothing changes on the disk.</summary>
    public void Save(IEnumerable<ReadOnlyMemory<byte>> pieces) => throw new NotSupportedException();

    public IEnumerable<byte[]> Saved() => disk.Saved();
}
