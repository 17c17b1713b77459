using Store.State.Engine;
using Store.State.Mvcc;

namespace Store.State.Salvage;

/// <summary>
/// Provides access to a damaged storage engine. Exposes the records that passed checksum verification and the key
/// ranges that could not be read.
/// </summary>
public interface ISalvagedTables
{
    /// <summary>Returns every intact version of every key, in key order and newest first within each key.</summary>
    IEnumerable<SalvagedRecord> Scan(Table table);

    IReadOnlyList<UnreadableRange> Unreadable { get; }

    /// <summary>Whether the engine's file list is intact. Without it, a missing file cannot be detected.</summary>
    bool HasFileList { get; }

    /// <inheritdoc cref="IKeyValueEngine.ReadSaved"/>
    IEnumerable<byte[]> Saved();
}

/// <summary>One version of a key that was recovered from a damaged storage engine.</summary>
/// <param name="Value">The value, or <c>null</c> for a deletion.</param>
/// <param name="Sequence">
/// The sequence number that orders writes across all tables. It is zero for some of the oldest records.
/// </param>
public readonly record struct SalvagedRecord(byte[] Key, byte[]? Value, ulong Sequence);

/// <summary>A key range whose records are lost. Both bounds are inclusive, and <c>null</c> means unbounded.</summary>
/// <param name="FirstSequence">A lower bound for the sequence numbers of the lost records.</param>
public sealed record UnreadableRange(Table Table, byte[]? From, byte[]? To, ulong FirstSequence)
{
    internal bool Overlaps(byte[] from, byte[] end) =>
        (From is null || From.AsSpan().SequenceCompareTo(end) < 0)
        && (To is null || To.AsSpan().SequenceCompareTo(from) >= 0);

    internal bool IsWithin(byte[] prefix) => From.AsSpan().StartsWith(prefix) && To.AsSpan().StartsWith(prefix);

    internal RowId FirstRow => From is null ? RowId.None : RowOf(From);

    internal RowId LastRow => To is null ? new(new(long.MaxValue), 0) : RowOf(To);

    /// <summary>Converts a range bound to a row ID. The bound is padded because it may be a truncated key.</summary>
    static RowId RowOf(byte[] bound) => Row.ReadKey([.. bound.Concat(new byte[Row.KeyBytes]).Take(Row.KeyBytes)]);
}
