namespace Store.State;

/// <summary>The tables of the engine. Values are stable: they name what stands on disk.</summary>
public enum Table : byte
{
    /// <summary>Big-endian (main revision, sub) to the encoded change: the values and the event log in one.</summary>
    Revisions = 0,

    /// <summary>Everything small: applied index and term, compacted revision, leases, members, alarms, versions. Keys
    /// are listed in MetaKeys.</summary>
    Meta = 1,
}

/// <summary>
/// An ordered, atomic, crash-safe map of bytes per <see cref="Table"/>. One writer; any number of concurrent readers.
/// Writes are durable only once the implementation has flushed them; a crash loses a suffix of the writes, never part
/// of a batch, across all tables. Two implementations: RocksDB for disks, a managed one for the simulator; both pass
/// the same contract tests. A closed engine throws <see cref="ObjectDisposedException"/>; snapshots and scans that have
/// begun go on.
/// </summary>
public interface IKeyValueEngine
{
    /// <summary>Applies the batch atomically. The batch may be reused after <see cref="EngineBatch.Clear"/>.</summary>
    void Write(EngineBatch batch);

    /// <summary>The value, or null.</summary>
    byte[]? Get(Table table, ReadOnlySpan<byte> key);

    /// <summary>Rows with from &lt;= key &lt; to in key order, as of one moment; <paramref name="to"/> null reads to
    /// the end.</summary>
    IEnumerable<EngineRow> Scan(Table table, ReadOnlyMemory<byte> from, ReadOnlyMemory<byte>? to);

    /// <summary>A frozen view of all tables; dispose it soon, it holds space.</summary>
    IEngineSnapshot Snapshot();

    /// <summary>
    /// Keeps the pieces beside the tables, durably, in the place of those of the call before: what could be made anew
    /// from the tables, but not soon. It may be lost. Beside readers and writers; takes as long as the disk does.
    /// The memory of a piece is good until the next one is asked for.
    /// </summary>
    void Save(IEnumerable<ReadOnlyMemory<byte>> pieces);

    /// <summary>The pieces of the last <see cref="Save"/>, in their order. They end at the first that is
    /// damaged.</summary>
    IEnumerable<byte[]> Saved();

    /// <summary>On disk, and in memory until it is written there.</summary>
    long AllocatedBytes { get; }

    /// <summary>True once any reader, background job or verification has found corruption in this engine. It survives
    /// a restart. Reads that do not touch the corrupt data still succeed. Never blocks.</summary>
    bool IsCorrupt => false;
}

public interface IEngineSnapshot : IDisposable
{
    byte[]? Get(Table table, ReadOnlySpan<byte> key);

    /// <summary>The values of keys that come in ascending order, null for one that is not there: in one pass, which
    /// takes a fraction of what as many calls of <see cref="Get"/> would.</summary>
    IEnumerable<byte[]?> Values(Table table, IEnumerable<byte[]> keys);

    IEnumerable<EngineRow> Scan(Table table, ReadOnlyMemory<byte> from, ReadOnlyMemory<byte>? to);
}

/// <summary>The memory belongs to the receiver.</summary>
public readonly record struct EngineRow(byte[] Key, byte[] Value);
