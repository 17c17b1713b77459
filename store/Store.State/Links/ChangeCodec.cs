using System.Buffers;
using System.Buffers.Binary;
using Google.Protobuf;
using Store.State.Engine;
using Store.State.EtcdFormat;
using Store.State.Mvcc;

namespace Store.State.Links;

/// <summary>One change of a key in a batch.</summary>
/// <param name="KeyValue">The encoded mvccpb.KeyValue. A deletion needs only the key.</param>
public readonly record struct ReplicatedChange(RowId Id, bool IsDelete, ReadOnlyMemory<byte> KeyValue)
{
    /// <exception cref="BackendFormatException">The key-value pair is malformed.</exception>
    internal KeyValueFields Fields => BackendRows.Fields(Id, IsDelete, KeyValue.Span);
}

/// <summary>
/// Encodes the changes of a batch. Stored rows are copied without being parsed, which keeps the cost to the source low.
/// </summary>
/// <remarks>
/// Each change has the following layout. All numbers are little-endian.
/// <code>
///   bytes 0-7     main revision
///   bytes 8-11    sub revision
///   bytes 12-15   length of the key-value pair, with the top bit set for a deletion
///   bytes 16-     key-value pair
/// </code>
/// </remarks>
public sealed class ChangeCodec
{
    public const int HeaderBytes = 16;
    const uint DeleteFlag = 1u << 31;

    ArrayBufferWriter<byte> buffer = new();

    /// <summary>The number of bytes that have been added since the last <see cref="Take"/>.</summary>
    public int Bytes => buffer.WrittenCount;

    public void Add(in ReplicatedChange change)
    {
        var size = HeaderBytes + change.KeyValue.Length;
        var bytes = buffer.GetSpan(size);
        BinaryPrimitives.WriteInt64LittleEndian(bytes, change.Id.Main.Value);
        BinaryPrimitives.WriteInt32LittleEndian(bytes[8..], change.Id.Sub);
        BinaryPrimitives.WriteUInt32LittleEndian(
            bytes[12..],
            (uint)change.KeyValue.Length | (change.IsDelete ? DeleteFlag : 0)
        );
        change.KeyValue.Span.CopyTo(bytes[HeaderBytes..]);
        buffer.Advance(size);
    }

    /// <summary>Returns the encoded changes and starts over.</summary>
    public ByteString Take()
    {
        var full = buffer;
        buffer = new();
        return UnsafeByteOperations.UnsafeWrap(full.WrittenMemory);
    }

    /// <summary>Decodes and validates changes. The results reference the given bytes.</summary>
    /// <exception cref="BackendFormatException">The changes are malformed or out of order.</exception>
    public static List<ReplicatedChange> Read(ByteString changes)
    {
        List<ReplicatedChange> all = [];
        for (var rest = changes.Memory; !rest.IsEmpty; rest = rest[(HeaderBytes + all[^1].KeyValue.Length)..])
        {
            var change = ReadFirst(rest);
            if (all.Count > 0 && change.Id.CompareTo(all[^1].Id) <= 0)
                throw new BackendFormatException($"the change at revision {change.Id.Main} is out of order");
            all.Add(change);
        }
        return all;
    }

    /// <summary>Returns the checksum that the changes of one revision have at a member that stores them.</summary>
    public static uint ChecksumOf(IEnumerable<ReplicatedChange> revision) =>
        Crc32C.Finish(
            revision.Aggregate(Crc32C.Start, (crc, change) =>
                Crc32C.Add(Crc32C.Add(crc, Row.EngineKey(change.Id)), change.KeyValue.Span)
            )
        );

    static ReplicatedChange ReadFirst(ReadOnlyMemory<byte> rest)
    {
        var bytes = rest.Span;
        if (bytes.Length < HeaderBytes)
            throw Malformed();
        var main = BinaryPrimitives.ReadInt64LittleEndian(bytes);
        var sub = BinaryPrimitives.ReadInt32LittleEndian(bytes[8..]);
        var flagged = BinaryPrimitives.ReadUInt32LittleEndian(bytes[12..]);
        var length = (int)(flagged & ~DeleteFlag);
        if (main is <= 1 or > Revision.MaxValue || sub is < 0 or int.MaxValue || length > bytes.Length - HeaderBytes)
            throw Malformed();
        var change = new ReplicatedChange(
            new RowId(new Revision(main), sub),
            flagged >= DeleteFlag,
            rest.Slice(HeaderBytes, length)
        );
        _ = change.Fields;
        return change;
    }

    static BackendFormatException Malformed() => new("a replicated change is malformed");
}
