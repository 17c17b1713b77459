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
/// The earlier changes of a key, in ascending order. A short history is stored inline in the key's record, because one
/// array per key would overload the garbage collector when there are millions of keys. A longer history uses a separate
/// array, which all versions of the key's entry share. Each version sees a prefix of that array. A key's history never
/// branches, so a newer version can safely append to the array.
/// </summary>
readonly struct OlderRows(byte[]? memory, int start, int count)
{
    public const int MaxInline = 8;

    public int Count => count;

    public ReadOnlySpan<byte> Bytes => memory.AsSpan(start, count * OlderRow.Bytes);

    /// <summary>The separate array, or <c>null</c> if the rows are stored inline.</summary>
    public byte[]? OwnArray => count > MaxInline ? memory : null;

    public OlderRow this[int index] => OlderRow.Read(Bytes[(index * OlderRow.Bytes)..]);

    public OlderRows With(OlderRow next)
    {
        var array = OwnArray;
        var used = Bytes.Length;
        if (array is null || array.Length == used)
        {
            array = new byte[count < MaxInline ? used + OlderRow.Bytes : used * 2];
            Bytes.CopyTo(array);
        }
        next.Write(array.AsSpan(used));
        return new(array, 0, count + 1);
    }

    public OlderRows From(int first) =>
        first == 0 ? this
        : first == count ? default
        : new(Bytes[(first * OlderRow.Bytes)..].ToArray(), 0, count - first);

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
