namespace Store.State.Engine;

/// <summary>The tables of the engine. The numeric values are persisted and must not change.</summary>
public enum Table : byte
{
    /// <summary>
    /// Maps a big-endian (main revision, sub revision) pair to the encoded change. This table is both the value store
    /// and the event log.
    /// </summary>
    Revisions = 0,

    /// <summary>
    /// Contains the metadata: applied index and term, compacted revision, leases, members, alarms and versions.
    /// <see cref="MetaKeys"/> lists the keys.
    /// </summary>
    Meta = 1,
}

/// <summary>
/// A storage engine that provides an ordered, crash-safe key-value map for each <see cref="Table"/>. It supports atomic
/// batches, one writer and any number of concurrent readers. Writes are durable only after the engine flushes them. A
/// crash can lose the most recent batches, but it never loses part of a batch or leaves a gap in the sequence of writes
/// to any table. The RocksDB implementation and the simulator's managed implementation pass the same contract tests. A
/// closed engine throws <see cref="ObjectDisposedException"/>, but open snapshots and scans remain usable.
/// </summary>
public interface IKeyValueEngine
{
    /// <summary>Applies the batch atomically. The batch may be reused after <see cref="EngineBatch.Clear"/>.</summary>
    void Write(EngineBatch batch);

    /// <summary>Starts to fill an empty table.</summary>
    ITableLoader Load(Table table) => new BatchLoader(this, table);

    /// <summary>Returns the value of a key, or <c>null</c> if the key does not exist.</summary>
    byte[]? Get(Table table, ReadOnlySpan<byte> key);

    /// <summary>
    /// Returns a consistent view of the rows in [from, to), in key order. If <paramref name="to"/> is <c>null</c>,
    /// reads to the end of the table.
    /// </summary>
    IEnumerable<EngineRow> Scan(Table table, ReadOnlyMemory<byte> from, ReadOnlyMemory<byte>? to);

    /// <summary>
    /// Creates a read-only snapshot of all tables. Dispose it promptly, because it prevents space from being reclaimed.
    /// </summary>
    IEngineSnapshot Snapshot();

    /// <summary>
    /// Durably stores a sequence of chunks outside the tables and replaces any previously saved chunks. The engine is
    /// allowed to lose the chunks, so use this method only for data that can be rebuilt from the tables but is slow to
    /// rebuild. The method runs concurrently with readers and writers and blocks on disk I/O. The memory of each chunk
    /// is valid only until the next chunk is requested.
    /// </summary>
    void Save(IEnumerable<ReadOnlyMemory<byte>> chunks);

    /// <summary>
    /// Returns the chunks of the last <see cref="Save"/> in order, stopping at the first corrupt chunk.
    /// </summary>
    IEnumerable<byte[]> ReadSaved();

    /// <summary>The bytes used on disk, plus the bytes in memory that have not been flushed yet.</summary>
    long AllocatedBytes { get; }

    /// <summary>
    /// Whether a reader, background job or verification has found corruption in this engine. The flag persists across
    /// restarts, and reading it never blocks. Reads that do not touch the corrupt data still succeed.
    /// </summary>
    bool IsCorrupt => false;
}

public interface IEngineSnapshot : IDisposable
{
    byte[]? Get(Table table, ReadOnlySpan<byte> key);

    /// <summary>
    /// Returns the values for keys given in ascending order, with <c>null</c> for each missing key. It uses a single
    /// scan, which is much faster than calling <see cref="Get"/> for each key.
    /// </summary>
    IEnumerable<byte[]?> Values(Table table, IEnumerable<byte[]> keys);

    IEnumerable<EngineRow> Scan(Table table, ReadOnlyMemory<byte> from, ReadOnlyMemory<byte>? to);

    /// <summary>
    /// Like <see cref="Scan"/>, but for long scans: it reads ahead, and the memory of each row is valid only until the
    /// next row is requested.
    /// </summary>
    IEnumerable<(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value)> Stream(Table table, byte[] from, byte[] to)
    {
        foreach (var (key, value) in Scan(table, from, to))
            yield return (key, value);
    }
}

/// <summary>A key-value pair read from the engine. The caller owns both arrays.</summary>
public readonly record struct EngineRow(byte[] Key, byte[] Value);
