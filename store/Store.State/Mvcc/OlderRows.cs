using System.Buffers.Binary;

namespace Store.State;

/// <summary>An earlier change of a key that compaction has not removed yet.</summary>
readonly record struct OlderRow(RowId Id, bool Tombstone)
{
    /// <summary>The main revision, then the sub with the tombstone as its sign.</summary>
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
/// The earlier changes of a key, in ascending order. A few stand in the key's record: an array for each of millions of
/// keys would be too much for the garbage collector. More have an array of their own. Entries of the same key share it,
/// and each sees the first so many: the history of a state machine never branches, so the next entry may append behind
/// what this one sees.
/// </summary>
readonly struct OlderRows(byte[]? memory, int start, int count)
{
    public const int InRecordMax = 8;

    public int Count => count;

    public ReadOnlySpan<byte> Bytes => memory.AsSpan(start, count * OlderRow.Bytes);

    /// <summary>Null for so few that they stand in the record.</summary>
    public byte[]? OwnArray => count > InRecordMax ? memory : null;

    public OlderRow this[int index] => OlderRow.Read(Bytes[(index * OlderRow.Bytes)..]);

    public OlderRows With(OlderRow next)
    {
        var (longer, used) = (OwnArray, Bytes.Length);
        if (longer is null || longer.Length == used)
        {
            longer = new byte[count < InRecordMax ? used + OlderRow.Bytes : used * 2];
            Bytes.CopyTo(longer);
        }
        next.Write(longer.AsSpan(used));
        return new(longer, 0, count + 1);
    }

    public OlderRows From(int first) =>
        first == 0 ? this
        : first == count ? default
        : new(Bytes[(first * OlderRow.Bytes)..].ToArray(), 0, count - first);

    /// <summary>The last one at or before the revision; -1 when there is none.</summary>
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
