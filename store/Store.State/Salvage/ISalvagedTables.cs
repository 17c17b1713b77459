namespace Store.State;

/// <summary>The records of a damaged engine that passed their checksums, and the key ranges that did not.</summary>
public interface ISalvagedTables
{
    /// <summary>Every intact version of every key: in key order, and newest first within a key.</summary>
    IEnumerable<SalvagedRecord> Scan(Table table);

    IReadOnlyList<UnreadableRange> Unreadable { get; }

    /// <summary>False if the engine's list of files is lost, so that a missing file would go unnoticed.</summary>
    bool HasFileList { get; }

    /// <inheritdoc cref="IKeyValueEngine.Saved"/>
    IEnumerable<byte[]> Saved();
}

/// <param name="Value">Null for a deletion.</param>
/// <param name="Sequence">Orders the writes of all tables. Zero for some of the oldest.</param>
public readonly record struct SalvagedRecord(byte[] Key, byte[]? Value, ulong Sequence);

/// <summary>Records with keys between these inclusive bounds are lost. Null is unbounded.</summary>
/// <param name="FirstSequence">No lost record is older than this.</param>
public sealed record UnreadableRange(Table Table, byte[]? From, byte[]? To, ulong FirstSequence)
{
    internal bool Overlaps(byte[] from, byte[] end) =>
        (From is null || From.AsSpan().SequenceCompareTo(end) < 0)
        && (To is null || To.AsSpan().SequenceCompareTo(from) >= 0);

    internal bool IsWithin(byte[] prefix) => From.AsSpan().StartsWith(prefix) && To.AsSpan().StartsWith(prefix);

    internal RowId FirstRow => From is null ? RowId.None : RowOf(From);

    internal RowId LastRow => To is null ? new(new(long.MaxValue), 0) : RowOf(To);

    /// <summary>A bound may be a shortened key.</summary>
    static RowId RowOf(byte[] bound) => Row.ReadKey([.. bound.Concat(new byte[Row.KeyBytes]).Take(Row.KeyBytes)]);
}
