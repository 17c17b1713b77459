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
/// contain whole leaves in the form of <see cref="SavedLeaf"/>.
/// <para>A saved index is usable only while all rows after its revision still exist. The reason is that keys deleted
/// after that revision are recorded only as tombstones, which compaction removes.</para>
/// </remarks>
static class SavedIndex
{
    const long Format = 2;
    const int ChunkBytes = 256 << 10;

    /// <summary>Serializes an index. The same buffer is reused for each chunk.</summary>
    /// <param name="generation">
    /// Distinguishes the index from one of data that a standby has since discarded. It is stored with the format.
    /// </param>
    public static IEnumerable<ReadOnlyMemory<byte>> Serialize(IndexRoot root, long revision, ulong generation = 0)
    {
        var header = new byte[24];
        BinaryPrimitives.WriteInt64LittleEndian(header, Tag(generation));
        BinaryPrimitives.WriteInt64LittleEndian(header.AsSpan(8), revision);
        BinaryPrimitives.WriteInt64LittleEndian(header.AsSpan(16), IndexReader.CountLeaves(root));
        yield return header;
        var chunk = new ArrayBufferWriter<byte>();
        var codec = new SavedLeaf();
        foreach (var entries in IndexReader.Leaves(root))
        {
            codec.Write(CollectionsMarshal.AsSpan(entries), chunk);
            if (chunk.WrittenCount < ChunkBytes - IndexNode.MaxKeyBytes)
                continue;
            yield return chunk.WrittenMemory;
            chunk.ResetWrittenCount();
        }
        if (chunk.WrittenCount > 0)
            yield return chunk.WrittenMemory;
    }

    /// <summary>
    /// Returns the saved index and its revision, or <c>null</c> if chunks are missing or the index is no longer usable.
    /// </summary>
    /// <param name="usable">The range of revisions for which a saved index is usable.</param>
    public static (KeyIndex Index, long Revision)? Read(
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
        if (revision < usable.From || revision > usable.To)
            return null;
        var index = new KeyIndex();
        var codec = new SavedLeaf();
        using var loader = index.Load();
        for (var leaves = Number(header, 16); leaves > 0; )
        {
            if (!enumerator.MoveNext())
                return null;
            for (ReadOnlySpan<byte> rest = enumerator.Current; !rest.IsEmpty; leaves--)
                rest = codec.Read(rest, loader);
            StateTooLargeException.ThrowIfAbove(index.Memory.CountedBytes, maxBytes);
        }
        return (index, revision);
    }

    static long Tag(ulong generation) => Format | (long)(generation << 8);

    static long Number(byte[] header, int at) => BinaryPrimitives.ReadInt64LittleEndian(header.AsSpan(at));
}
