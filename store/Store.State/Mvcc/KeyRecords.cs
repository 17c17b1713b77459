using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Store.State.Mvcc;

/// <summary>
/// Stores keys with their latest changes back to back in slabs, so that millions of them cost the garbage collector
/// nothing. An address consists of the number of a slab and an offset in it.
/// </summary>
sealed class KeyRecords
{
    public const int AddressBits = 40;
    const int OffsetBits = 18;
    const int MinSlabBytes = 4 << 10;
    const int MaxSlabBytes = 1 << OffsetBits;

    /// <summary>The used part of each slab. A record that exceeds the largest slab has an array of its own.</summary>
    List<ArraySegment<byte>> slabs = [];

    public int Count { get; private set; }

    public long Bytes { get; private set; }

    public IEnumerable<long> Addresses
    {
        get
        {
            for (var slab = 0; slab < slabs.Count; slab++)
            for (var at = 0; at < slabs[slab].Count; at += SizeOf(this[Address(slab, at)].KeyBytes))
                yield return Address(slab, at);
        }
    }

    static int HeaderBytes => Unsafe.SizeOf<KeyRecord>();

    public ref KeyRecord this[long address] => ref MemoryMarshal.AsRef<KeyRecord>(From(address));

    /// <summary>Returns the size of a record, which is padded so that the next one is aligned.</summary>
    public static int SizeOf(int keyBytes) => (HeaderBytes + keyBytes + 7) & ~7;

    public ReadOnlySpan<byte> KeyAt(long address) => From(address).Slice(HeaderBytes, this[address].KeyBytes);

    /// <summary>Appends a record and returns its address.</summary>
    public long Add(ReadOnlySpan<byte> key, in KeyRecord record)
    {
        var size = SizeOf(key.Length);
        if (slabs.Count == 0 || slabs[^1].Count + size > slabs[^1].Array!.Length)
        {
            var slabBytes = Math.Max(size, (int)Math.Clamp(Bytes, MinSlabBytes, MaxSlabBytes));
            slabs.Add(new ArraySegment<byte>(GC.AllocateUninitializedArray<byte>(slabBytes), offset: 0, count: 0));
        }
        var last = slabs[^1];
        var address = Address(slabs.Count - 1, last.Count);
        slabs[^1] = new ArraySegment<byte>(last.Array!, offset: 0, last.Count + size);
        this[address] = record with { KeyBytes = key.Length };
        key.CopyTo(From(address)[HeaderBytes..]);
        Count++;
        Bytes += size;
        return address;
    }

    /// <summary>Removes the keys that were deleted before a revision. All addresses change.</summary>
    public void RemoveDeleted(long before)
    {
        var old = slabs;
        slabs = [];
        Count = 0;
        Bytes = 0;
        for (var slab = 0; slab < old.Count; slab++)
        {
            for (var rest = old[slab].AsSpan(); !rest.IsEmpty; )
            {
                var record = MemoryMarshal.Read<KeyRecord>(rest);
                if (!record.IsDeletedBefore(before))
                    Add(rest.Slice(HeaderBytes, record.KeyBytes), record);
                rest = rest[SizeOf(record.KeyBytes)..];
            }
            old[slab] = default;
        }
    }

    /// <summary>
    /// Sorts addresses by key. Comparing whole keys would miss the CPU cache in every comparison. Each round therefore
    /// sorts by the next few bytes as a number, and only the runs that are still equal need another round.
    /// </summary>
    public void Sort(long[] addresses)
    {
        const int DigitBytes = sizeof(ulong) - 1;
        var digits = new ulong[addresses.Length];
        var runs = new Stack<(int From, int To, int Depth)>([(0, addresses.Length, 0)]);
        while (runs.TryPop(out var run))
        {
            var (from, to, depth) = run;
            for (var i = from; i < to; i++)
                digits[i] = Digit(KeyAt(addresses[i])[depth..]);
            if (from < to && digits.AsSpan(from..to).ContainsAnyExcept(digits[from]))
                Array.Sort(digits, addresses, from, to - from);
            for (int start = from, end = from; start < to; start = end)
            {
                while (end < to && digits[end] == digits[start])
                    end++;
                if (end - start > 1)
                    runs.Push((start, end, depth + DigitBytes));
            }
        }

        // The last byte is the length, which sorts a key before the same key with zeros appended.
        static ulong Digit(ReadOnlySpan<byte> rest)
        {
            var length = Math.Min(rest.Length, DigitBytes);
            var digit = (ulong)length;
            for (var i = 0; i < length; i++)
                digit |= (ulong)rest[i] << (8 * (DigitBytes - i));
            return digit;
        }
    }

    static long Address(int slab, int offset) => ((long)slab << OffsetBits) + offset;

    Span<byte> From(long address) =>
        slabs[(int)(address >> OffsetBits)].Array.AsSpan((int)(address & (MaxSlabBytes - 1)));
}

/// <summary>A <see cref="KeyChange"/> without its padding, and what <see cref="IndexBuilder"/> adds to it.</summary>
[StructLayout(LayoutKind.Sequential)]
struct KeyRecord
{
    long main;
    long create;
    long version;
    long lease;
    int sub;
    int valueBytes;
    bool tombstone;

    public int KeyBytes;

    /// <summary>The number of the key's list of older rows, or zero if it has none.</summary>
    public int History;

    /// <summary>See <see cref="IndexBuilder.FirstKeysOfLeases"/>.</summary>
    public int Rank;

    public KeyChange Change
    {
        readonly get => new(new RowId(new Revision(main), sub), create, version, lease, valueBytes, tombstone);
        set
        {
            main = value.Id.Main.Value;
            sub = value.Id.Sub;
            create = value.Create;
            version = value.Version;
            lease = value.Lease;
            valueBytes = value.ValueBytes;
            tombstone = value.Tombstone;
        }
    }

    public readonly bool IsDeletedBefore(long revision) => tombstone && main < revision;
}
