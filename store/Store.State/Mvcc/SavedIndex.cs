using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace Store.State;

/// <summary>
/// The index of keys as it stood at one revision, in pieces for <see cref="IKeyValueEngine.Save"/>. With it a start
/// reads the rows since then, and not those of every key with their values.
/// </summary>
/// <remarks>
/// The first piece: format, revision, number of leaves, 8 bytes each. The others hold whole leaves, and are their slabs
/// after a start. A leaf: the lengths of its two parts, 4 bytes each; its packed keys as they are; the older rows that
/// do not stand in those.
/// <para>
/// It is of use only while all rows behind its revision are there. What was deleted since then stands in tombstones,
/// and compaction removes them.
/// </para>
/// </remarks>
static class SavedIndex
{
    const long Format = 2;
    const int LengthsBytes = 8;

    /// <summary>The memory of each piece is used again for the next.</summary>
    public static IEnumerable<ReadOnlyMemory<byte>> Of(IndexNode root, long revision)
    {
        var header = new byte[24];
        BinaryPrimitives.WriteInt64LittleEndian(header, Format);
        BinaryPrimitives.WriteInt64LittleEndian(header.AsSpan(8), revision);
        BinaryPrimitives.WriteInt64LittleEndian(header.AsSpan(16), Leaves(root).LongCount());
        yield return header;
        var piece = new ArrayBufferWriter<byte>();
        List<byte> older = [];
        foreach (var leaf in Leaves(root))
        {
            var keys = leaf.Keys;
            older.Clear();
            leaf.WriteOlder(older);
            var length = LengthsBytes + keys.Bytes.Length + older.Count;
            if (piece.WrittenCount > 0 && piece.WrittenCount + length > KeySlabs.SlabBytesMax)
            {
                yield return piece.WrittenMemory;
                piece.ResetWrittenCount();
            }
            Write(piece, keys.Bytes, CollectionsMarshal.AsSpan(older));
        }
        if (piece.WrittenCount > 0)
            yield return piece.WrittenMemory;
    }

    static void Write(ArrayBufferWriter<byte> piece, ReadOnlySpan<byte> keys, ReadOnlySpan<byte> older)
    {
        var lengths = piece.GetSpan(LengthsBytes);
        BinaryPrimitives.WriteInt32LittleEndian(lengths, keys.Length);
        BinaryPrimitives.WriteInt32LittleEndian(lengths[4..], older.Length);
        piece.Advance(LengthsBytes);
        piece.Write(keys);
        piece.Write(older);
    }

    /// <summary>The leaves and their revision; null when the pieces are not all there, or of no use any more.</summary>
    /// <param name="usable">The revisions of which an index is of use.</param>
    public static (List<IndexNode> Leaves, long Revision)? Read(IEnumerable<byte[]> pieces, (long From, long To) usable)
    {
        using var each = pieces.GetEnumerator();
        if (!each.MoveNext() || each.Current is not { Length: 24 } header || Number(header, 0) != Format)
            return null;
        var (revision, count) = (Number(header, 8), Number(header, 16));
        if (revision < usable.From || revision > usable.To)
            return null;
        var leaves = new List<IndexNode>((int)count);
        while (leaves.Count < count)
        {
            if (!each.MoveNext())
                return null;
            ReadLeaves(each.Current, leaves);
        }
        return (leaves, revision);
    }

    static void ReadLeaves(byte[] piece, List<IndexNode> leaves)
    {
        for (var at = 0; at < piece.Length; )
        {
            var keysBytes = BinaryPrimitives.ReadInt32LittleEndian(piece.AsSpan(at));
            var olderBytes = BinaryPrimitives.ReadInt32LittleEndian(piece.AsSpan(at + 4));
            at += LengthsBytes;
            leaves.Add(LeafNode.Of(new(piece, at, keysBytes), piece.AsSpan(at + keysBytes, olderBytes)));
            at += keysBytes + olderBytes;
        }
    }

    static long Number(byte[] header, int at) => BinaryPrimitives.ReadInt64LittleEndian(header.AsSpan(at));

    internal static IEnumerable<LeafNode> Leaves(IndexNode node)
    {
        if (node is LeafNode leaf)
            return leaf.Count == 0 ? [] : [leaf];
        var inner = (InnerNode)node;
        return inner.Children[..inner.Count].ToArray().SelectMany(Leaves);
    }
}
