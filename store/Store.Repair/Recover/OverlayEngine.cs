using Store.State.Engine;
using Store.Storage.Engine;

namespace Store.Repair.Recover;

/// <summary>
/// Layers in-memory writes over a member's on-disk state, so that its log can be applied without modifying the disk.
/// </summary>
/// <remarks>A log that replaces a standby's data deletes ranges, and then reopens the state with scans.</remarks>
sealed class OverlayEngine(RocksEngine disk) : IKeyValueEngine
{
    readonly Dictionary<(Table Table, string Key), byte[]?> written = [];
    readonly List<(Table Table, byte[] From, byte[] To)> deleted = [];

    public long AllocatedBytes => disk.AllocatedBytes;

    public void Write(EngineBatch batch)
    {
        foreach (var (table, key, value, end) in batch.Operations)
        {
            if (end is null)
            {
                written[(table, Convert.ToHexString(key))] = value?.ToArray();
                continue;
            }
            deleted.Add((table, key, end));
            foreach (var row in WrittenIn(table, key, end).ToList())
                written.Remove((table, Convert.ToHexString(row.Key)));
        }
    }

    public byte[]? Get(Table table, ReadOnlySpan<byte> key) =>
        written.TryGetValue((table, Convert.ToHexString(key)), out var value) ? value
        : IsDeleted(table, key.ToArray()) ? null
        : disk.Get(table, key);

    public IEnumerable<EngineRow> Scan(Table table, ReadOnlyMemory<byte> from, ReadOnlyMemory<byte>? to)
    {
        var added = new Queue<EngineRow>(WrittenIn(table, from, to));
        foreach (var row in disk.Scan(table, from, to))
        {
            while (added.TryPeek(out var next) && next.Key.AsSpan().SequenceCompareTo(row.Key) <= 0)
                yield return added.Dequeue();
            if (!written.ContainsKey((table, Convert.ToHexString(row.Key))) && !IsDeleted(table, row.Key))
                yield return row;
        }
        foreach (var row in added)
            yield return row;
    }

    public IEngineSnapshot Snapshot() => disk.Snapshot();

    /// <summary>Always throws, because the overlay never writes to disk.</summary>
    public void Save(IEnumerable<ReadOnlyMemory<byte>> chunks) => throw new NotSupportedException();

    public IEnumerable<byte[]> ReadSaved() => disk.ReadSaved();

    /// <summary>Hexadecimal keys have the same order as their bytes.</summary>
    IEnumerable<EngineRow> WrittenIn(Table table, ReadOnlyMemory<byte> from, ReadOnlyMemory<byte>? to) =>
        written
            .Where(row =>
                row.Key.Table == table
                && row.Value is not null
                && Contains(from, to, Convert.FromHexString(row.Key.Key))
            )
            .OrderBy(row => row.Key.Key, StringComparer.Ordinal)
            .Select(row => new EngineRow(Convert.FromHexString(row.Key.Key), row.Value!));

    bool IsDeleted(Table table, byte[] key) =>
        deleted.Exists(range => range.Table == table && Contains(range.From, range.To, key));

    static bool Contains(ReadOnlyMemory<byte> from, ReadOnlyMemory<byte>? to, byte[] key) =>
        from.Span.SequenceCompareTo(key) <= 0 && (to is not { } end || end.Span.SequenceCompareTo(key) > 0);
}
