using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace Store.State.Mvcc;

/// <summary>
/// Serializes the key index at one revision into chunks for <see cref="IKeyValueEngine.Save"/>. With a saved index, a
/// member reads only the newer rows at startup instead of every key and value.
/// </summary>
/// <remarks>
/// The first chunk contains the format, the revision and the number of leaves, as 8 bytes each. The other chunks
/// contain whole leaves. After loading, each chunk is used directly as the slab for its leaves. Each leaf consists of
/// two 4-byte lengths, its packed keys, and the older rows that are not stored inline.
/// <para>A saved index is usable only while all rows after its revision still exist. The reason is that keys deleted
/// after that revision are recorded only as tombstones, which compaction removes.</para>
/// </remarks>
static class SavedIndex
{
    const long Format = 2;
    const int LengthsBytes = 8;

    /// <summary>Serializes an index. The same buffer is reused for each chunk.</summary>
    /// <param name="generation">
    /// Distinguishes the index from one of data that a standby has since discarded. It is stored with the format.
    /// </param>
    public static IEnumerable<ReadOnlyMemory<byte>> Serialize(IndexNode root, long revision, ulong generation = 0) =>
        Serialize(Leaves(root), Leaves(root).LongCount(), revision, generation);

    /// <summary>Serializes leaves in key order. Each is needed only until the next one is requested.</summary>
    public static IEnumerable<ReadOnlyMemory<byte>> Serialize(
        IEnumerable<LeafNode> leaves,
        long count,
        long revision,
        ulong generation = 0
    )
    {
        var header = new byte[24];
        BinaryPrimitives.WriteInt64LittleEndian(header, Tag(generation));
        BinaryPrimitives.WriteInt64LittleEndian(header.AsSpan(8), revision);
        BinaryPrimitives.WriteInt64LittleEndian(header.AsSpan(16), count);
        yield return header;
        var chunk = new ArrayBufferWriter<byte>();
        List<byte> older = [];
        foreach (var leaf in leaves)
        {
            var keys = leaf.Keys;
            older.Clear();
            leaf.WriteOlder(older);
            var length = LengthsBytes + keys.Bytes.Length + older.Count;
            if (chunk.WrittenCount > 0 && chunk.WrittenCount + length > KeySlabs.MaxSlabBytes)
            {
                yield return chunk.WrittenMemory;
                chunk.ResetWrittenCount();
            }
            Write(chunk, keys.Bytes, CollectionsMarshal.AsSpan(older));
        }
        if (chunk.WrittenCount > 0)
            yield return chunk.WrittenMemory;
    }

    static void Write(ArrayBufferWriter<byte> chunk, ReadOnlySpan<byte> keys, ReadOnlySpan<byte> older)
    {
        var lengths = chunk.GetSpan(LengthsBytes);
        BinaryPrimitives.WriteInt32LittleEndian(lengths, keys.Length);
        BinaryPrimitives.WriteInt32LittleEndian(lengths[4..], older.Length);
        chunk.Advance(LengthsBytes);
        chunk.Write(keys);
        chunk.Write(older);
    }

    /// <summary>
    /// Returns the saved leaves and their revision, or <c>null</c> if chunks are missing or the index is no longer
    /// usable.
    /// </summary>
    /// <param name="usable">The range of revisions for which a saved index is usable.</param>
    public static (List<IndexNode> Leaves, long Revision)? Read(
        IEnumerable<byte[]> chunks,
        (long From, long To) usable,
        ulong generation = 0,
        long maxBytes = long.MaxValue
    )
    {
        using var enumerator = chunks.GetEnumerator();
        if (
            !enumerator.MoveNext()
            || enumerator.Current is not { Length: 24 } header
            || Number(header, 0) != Tag(generation)
        )
            return null;
        var revision = Number(header, 8);
        var count = Number(header, 16);
        if (revision < usable.From || revision > usable.To)
            return null;
        var leaves = new List<IndexNode>((int)count);
        var bytes = 0L;
        while (leaves.Count < count)
        {
            if (!enumerator.MoveNext())
                return null;
            bytes += enumerator.Current.Length;
            StateTooLargeException.ThrowIfAbove(bytes, maxBytes);
            ReadLeaves(enumerator.Current, leaves);
        }
        return (leaves, revision);
    }

    static void ReadLeaves(byte[] chunk, List<IndexNode> leaves)
    {
        for (var at = 0; at < chunk.Length; )
        {
            var keysBytes = BinaryPrimitives.ReadInt32LittleEndian(chunk.AsSpan(at));
            var olderBytes = BinaryPrimitives.ReadInt32LittleEndian(chunk.AsSpan(at + 4));
            at += LengthsBytes;
            leaves.Add(LeafNode.FromSaved(new(chunk, at, keysBytes), chunk.AsSpan(at + keysBytes, olderBytes)));
            at += keysBytes + olderBytes;
        }
    }

    static long Tag(ulong generation) => Format | (long)(generation << 8);

    static long Number(byte[] header, int at) => BinaryPrimitives.ReadInt64LittleEndian(header.AsSpan(at));

    internal static IEnumerable<LeafNode> Leaves(IndexNode node)
    {
        if (node is LeafNode leaf)
            return leaf.Count == 0 ? [] : [leaf];
        var inner = (InnerNode)node;
        return inner.Children[..inner.Count].ToArray().SelectMany(Leaves);
    }
}
