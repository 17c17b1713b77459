using System.Buffers;
using System.Buffers.Binary;

namespace Store.State.Mvcc;

/// <summary>An earlier change of a key that compaction has not removed yet.</summary>
readonly record struct OlderRow(RowId Id, bool Tombstone)
{
    /// <summary>
    /// The encoded size, which covers the main revision and the sub revision. The sign bit of the sub revision marks a
    /// tombstone.
    /// </summary>
    public const int Bytes = 12;

    public long Main => Id.Main.Value;

    public void Write(Span<byte> bytes)
    {
        BinaryPrimitives.WriteInt64LittleEndian(bytes, Main);
        BinaryPrimitives.WriteInt32LittleEndian(bytes[8..], Tombstone ? Id.Sub | int.MinValue : Id.Sub);
    }

    public static OlderRow Read(ReadOnlySpan<byte> bytes)
    {
        var sub = BinaryPrimitives.ReadInt32LittleEndian(bytes[8..]);
        return new(new(new(BinaryPrimitives.ReadInt64LittleEndian(bytes)), sub & int.MaxValue), Tombstone: sub < 0);
    }
}

/// <summary>
/// The earlier changes of a key, in ascending order. A short history is stored inline in the key's leaf. A longer one
/// has its own block, which all versions of the key's entry share. Each version sees a prefix of that block. A key's
/// history never branches, so a newer version can safely append to it.
/// </summary>
readonly struct OlderRows(IndexVersion? version, NativeBlock block, int start, int count)
{
    public const int MaxInline = 8;
    public const int MaxInlineBytes = MaxInline * OlderRow.Bytes;

    public int Count => count;

    /// <summary>The encoded rows, for the writer only. The span does not keep their memory allocated.</summary>
    public ReadOnlySpan<byte> Bytes => count == 0 ? [] : block.Bytes.Slice(start, count * OlderRow.Bytes);

    /// <summary>The separate block, which is null if the rows are stored inline.</summary>
    public NativeBlock OwnBlock => count > MaxInline ? block : default;

    public OlderRow this[int index]
    {
        get
        {
            var row = OlderRow.Read(Bytes[(index * OlderRow.Bytes)..]);
            GC.KeepAlive(version);
            return row;
        }
    }

    public void WriteTo(IBufferWriter<byte> to)
    {
        if (count > 0)
            to.Write(Bytes);
        GC.KeepAlive(version);
    }

    /// <summary>Returns the index of the last row at or before the revision, or -1 if no such row exists.</summary>
    public int LastAt(long revision)
    {
        int low = 0,
            high = count;
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            if (this[middle].Main <= revision)
                low = middle + 1;
            else
                high = middle;
        }
        return low - 1;
    }
}
