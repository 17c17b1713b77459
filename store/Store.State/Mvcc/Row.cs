using System.Buffers.Binary;
using Store.Raft;

namespace Store.State.Mvcc;

/// <summary>
/// Encodes a row of <see cref="Table.Revisions"/>, which is a 24-byte header followed by the encoded KeyValue. The
/// engine, the cache and the watchers share one array, and the KeyValue sent to clients is a slice of it.
/// </summary>
/// <remarks>
/// All numbers are big-endian.
/// <code>
///   byte 0        format (1)
///   byte 1        flags (1 = tombstone)
///   bytes 2-3     zero
///   bytes 4-7     sub revision of the superseded row
///   bytes 8-15    main revision of the superseded row, or zero
///   bytes 16-23   quota bytes superseded by all earlier changes (see SpaceUsage)
/// </code>
/// </remarks>
static class Row
{
    public const int HeaderBytes = 24;
    public const int KeyBytes = 12;
    const byte Format = 1;

    public static int Size(in KeyValueFields fields) => HeaderBytes + KeyValueCodec.Size(fields);

    public static byte[] Encode(in KeyValueFields fields, bool tombstone, RowId superseded, long supersededBytes)
    {
        var row = new byte[Size(fields)];
        Write(row, fields, tombstone, superseded, supersededBytes);
        return row;
    }

    /// <summary>Writes a row.</summary>
    /// <param name="row">A buffer of exactly <see cref="Size"/> bytes. It does not need to be initialized.</param>
    public static void Write(
        Span<byte> row,
        in KeyValueFields fields,
        bool tombstone,
        RowId superseded,
        long supersededBytes
    )
    {
        row[0] = Format;
        row[1] = tombstone ? (byte)1 : (byte)0;
        BinaryPrimitives.WriteInt16BigEndian(row[2..], 0);
        BinaryPrimitives.WriteInt32BigEndian(row[4..], superseded.Sub);
        BinaryPrimitives.WriteInt64BigEndian(row[8..], superseded.Main.Value);
        BinaryPrimitives.WriteInt64BigEndian(row[16..], supersededBytes);
        KeyValueCodec.Write(row[HeaderBytes..], fields);
    }

    public static bool IsTombstone(ReadOnlySpan<byte> row) => row[1] == 1;

    public static RowId Superseded(ReadOnlySpan<byte> row) =>
        new(new(BinaryPrimitives.ReadInt64BigEndian(row[8..])), BinaryPrimitives.ReadInt32BigEndian(row[4..]));

    public static long SupersededBytes(ReadOnlySpan<byte> row) => BinaryPrimitives.ReadInt64BigEndian(row[16..]);

    public static ReadOnlyMemory<byte> KeyValue(ReadOnlyMemory<byte> row) => row[HeaderBytes..];

    public static KeyValueFields Fields(ReadOnlySpan<byte> row) => KeyValueCodec.Read(row[HeaderBytes..]);

    /// <summary>
    /// Validates a row read from the engine. An unknown format terminates the process, because none of the row's
    /// content can be trusted.
    /// </summary>
    public static byte[] Checked(byte[] row)
    {
        Check(row);
        return row;
    }

    /// <inheritdoc cref="Checked"/>
    public static void Check(ReadOnlySpan<byte> row) => Invariant.Require(row.Length > HeaderBytes && row[0] == Format);

    public static byte[] EngineKey(RowId id)
    {
        var key = new byte[KeyBytes];
        WriteKey(key, id);
        return key;
    }

    public static void WriteKey(Span<byte> key, RowId id)
    {
        BinaryPrimitives.WriteInt64BigEndian(key, id.Main.Value);
        BinaryPrimitives.WriteInt32BigEndian(key[8..], id.Sub);
    }

    public static RowId ReadKey(ReadOnlySpan<byte> key)
    {
        Invariant.Require(key.Length == KeyBytes);
        return new(new(BinaryPrimitives.ReadInt64BigEndian(key)), BinaryPrimitives.ReadInt32BigEndian(key[8..]));
    }
}
