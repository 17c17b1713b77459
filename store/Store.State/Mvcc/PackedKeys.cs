using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Store.State;

/// <summary>
/// Up to <see cref="LeafNode.Capacity"/> keys in order, each with its newest change, in bytes that never change. What
/// all keys begin with stands there once.
/// </summary>
/// <remarks>
/// bytes 0-3   keys                                (numbers of four bytes are little-endian)
/// bytes 4-7   length of the common beginning
/// then        where the record of each key begins, 4 bytes each
/// then        the common beginning
/// then        the records: varint length and bytes of the key's rest; flags; varints: main revision, main - create
///             revision, version, length of the value, and as the flags say sub, lease and number of older rows;
///             the older rows if they are few (<see cref="OlderRows"/>)
/// </remarks>
readonly struct PackedKeys(byte[] memory, int start, int length)
{
    const int HeaderBytes = 8;
    const int PlaceBytes = 4;

    /// <summary>Five varints of 64 bits, three of 32 bits, the flags, and older rows.</summary>
    const int NumbersBytesMax = 5 * 10 + 3 * 5 + 1 + OlderRows.InRecordMax * OlderRow.Bytes;

    [Flags]
    enum Has : byte
    {
        None = 0,
        Tombstone = 1,
        Sub = 2,
        Lease = 4,
        Older = 8,
    }

    public static readonly PackedKeys Empty = new(new byte[HeaderBytes]);

    PackedKeys(byte[] bytes)
        : this(bytes, 0, bytes.Length) { }

    public ReadOnlySpan<byte> Bytes => new(memory, start, length);

    /// <summary>Where they stand, perhaps with those of other leaves.</summary>
    public byte[] Memory => memory;

    public int Count => BinaryPrimitives.ReadInt32LittleEndian(Bytes);

    int PrefixBytes => BinaryPrimitives.ReadInt32LittleEndian(Bytes[4..]);

    /// <summary>Both processors that the store is built for are little-endian.</summary>
    ReadOnlySpan<int> Places => MemoryMarshal.Cast<byte, int>(Bytes.Slice(HeaderBytes, Count * PlaceBytes));

    public ReadOnlySpan<byte> Prefix => Bytes.Slice(HeaderBytes + Count * PlaceBytes, PrefixBytes);

    /// <summary>The slot of the first key that is not below; found when it is that key.</summary>
    public int LowerBound(ReadOnlySpan<byte> key, out bool found)
    {
        found = false;
        var prefix = Prefix;
        var shared = Math.Min(prefix.Length, key.Length);
        var order = prefix[..shared].SequenceCompareTo(key[..shared]);
        if (order != 0 || key.Length < prefix.Length)
            return order < 0 ? Count : 0;
        var rest = key[prefix.Length..];
        int low = 0,
            high = Count;
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            order = RestAt(middle, out _).SequenceCompareTo(rest);
            if (order == 0)
            {
                found = true;
                return middle;
            }
            if (order < 0)
                low = middle + 1;
            else
                high = middle;
        }
        return low;
    }

    public byte[] KeyAt(int slot) => [.. Prefix, .. RestAt(slot, out _)];

    /// <param name="older">The array of its older rows, if it has one; not looked at here.</param>
    public KeyEntry At(int slot, byte[]? older = null)
    {
        var rest = RestAt(slot, out var at);
        var has = (Has)memory[start + at++];
        var main = Number(ref at);
        var create = main - Number(ref at);
        var version = Number(ref at);
        var valueBytes = (int)Number(ref at);
        var sub = has.HasFlag(Has.Sub) ? (int)Number(ref at) : 0;
        var lease = has.HasFlag(Has.Lease) ? Number(ref at) : 0;
        var olderCount = has.HasFlag(Has.Older) ? (int)Number(ref at) : 0;
        var tombstone = has.HasFlag(Has.Tombstone);
        return new(this, slot)
        {
            KeyBytes = PrefixBytes + rest.Length,
            Change = new(new(new(main), sub), tombstone ? 0 : create, version, lease, valueBytes, tombstone),
            Older =
                olderCount > OlderRows.InRecordMax ? new(older, 0, olderCount) : new(memory, start + at, olderCount),
        };
    }

    /// <summary>With the key in place of those in the slots, or before the slot when there are none.</summary>
    /// <param name="replaced">0 or 1.</param>
    public PackedKeys With(int slot, int replaced, ReadOnlySpan<byte> key, in KeyChange change, OlderRows older)
    {
        if (!key.StartsWith(Prefix))
        {
            var common = Prefix[..Prefix.CommonPrefixLength(key)];
            return Pack([new(this, 0, Count)], common).With(slot, replaced, key, change, older);
        }
        var rest = key[PrefixBytes..];
        Span<byte> numbers = stackalloc byte[NumbersBytesMax];
        numbers = numbers[..Write(numbers, change, older)];
        var recordBytes = Varint.Size((ulong)rest.Length) + rest.Length + numbers.Length;
        var spliced = Splice(slot, replaced, recordBytes, out var record);
        Varint.Write(ref record, (ulong)rest.Length);
        rest.CopyTo(record);
        numbers.CopyTo(record[rest.Length..]);
        return spliced;
    }

    public PackedKeys Without(int slot) => Splice(slot, removed: 1, addedBytes: -1, out _);

    /// <summary>The keys of the slots from one up to another, which is not among them.</summary>
    public PackedKeys Slice(int from, int to, KeySlabs slabs) =>
        from == to ? Empty : Pack([new(this, from, to)], CommonOf(KeyAt(from), KeyAt(to - 1)), slabs);

    public PackedKeys Followed(PackedKeys by)
    {
        if (Count == 0 || by.Count == 0)
            return Count == 0 ? by : this;
        return Pack([new(this, 0, Count), new(by, 0, by.Count)], CommonOf(KeyAt(0), by.KeyAt(by.Count - 1)));
    }

    public static ReadOnlySpan<byte> CommonOf(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other) =>
        one[..one.CommonPrefixLength(other)];

    /// <param name="prefix">What all the keys begin with.</param>
    /// <param name="slabs">Where the bytes go; null: into an array of their own.</param>
    public static PackedKeys Pack(ReadOnlySpan<KeyRun> runs, ReadOnlySpan<byte> prefix, KeySlabs? slabs = null)
    {
        var (count, size) = (0, HeaderBytes + prefix.Length);
        foreach (var (keys, from, to) in runs)
        {
            count += to - from;
            size += (to - from) * PlaceBytes + keys.RecordsBytes(from, to, prefix.Length);
        }
        var target = slabs?.Take(size) ?? new byte[size];
        var packed = target.AsSpan();
        BinaryPrimitives.WriteInt32LittleEndian(packed, count);
        BinaryPrimitives.WriteInt32LittleEndian(packed[4..], prefix.Length);
        var places = MemoryMarshal.Cast<byte, int>(packed.Slice(HeaderBytes, count * PlaceBytes));
        var at = HeaderBytes + count * PlaceBytes;
        prefix.CopyTo(packed[at..]);
        at += prefix.Length;
        foreach (var (keys, from, to) in runs)
        {
            at = keys.CopyRecords(from, prefix.Length, places[..(to - from)], packed, at);
            places = places[(to - from)..];
        }
        return new(target.Array!, target.Offset, size);
    }

    /// <summary>Behind a common beginning of this length.</summary>
    int RecordsBytes(int from, int to, int prefixBytes)
    {
        if (prefixBytes == PrefixBytes)
            return Place(to) - Place(from);
        var size = 0;
        for (var slot = from; slot < to; slot++)
            size += RecordBytes(slot, prefixBytes);
        return size;
    }

    /// <param name="places">Of the copies: as many records are copied.</param>
    /// <returns>Where they end.</returns>
    int CopyRecords(int from, int prefixBytes, Span<int> places, Span<byte> target, int at)
    {
        if (prefixBytes == PrefixBytes)
        {
            var (first, end) = (Place(from), Place(from + places.Length));
            var old = Places[from..];
            for (var i = 0; i < places.Length; i++)
                places[i] = old[i] - first + at;
            Bytes[first..end].CopyTo(target[at..]);
            return at + end - first;
        }
        for (var i = 0; i < places.Length; i++)
        {
            places[i] = at;
            CopyRecord(from + i, prefixBytes, target[at..]);
            at += RecordBytes(from + i, prefixBytes);
        }
        return at;
    }

    int RecordBytes(int slot, int prefixBytes)
    {
        var rest = RestAt(slot, out var numbers);
        var restBytes = PrefixBytes + rest.Length - prefixBytes;
        return Varint.Size((ulong)restBytes) + restBytes + End(slot) - numbers;
    }

    /// <summary>The record as it is behind another common beginning.</summary>
    void CopyRecord(int slot, int prefixBytes, Span<byte> target)
    {
        var rest = RestAt(slot, out var numbers);
        var prefix = Prefix;
        Varint.Write(ref target, (ulong)(prefix.Length + rest.Length - prefixBytes));
        // A longer beginning than before takes some of the rest, a shorter one gives some back.
        var given = prefixBytes < prefix.Length ? prefix[prefixBytes..] : default;
        rest = rest[Math.Max(0, prefixBytes - prefix.Length)..];
        given.CopyTo(target);
        rest.CopyTo(target[given.Length..]);
        Bytes[numbers..End(slot)].CopyTo(target[(given.Length + rest.Length)..]);
    }

    /// <summary>Makes room for one record in place of others; none for -1 bytes.</summary>
    PackedKeys Splice(int slot, int removed, int addedBytes, out Span<byte> record)
    {
        var (count, added) = (Count, addedBytes < 0 ? 0 : 1);
        var (from, to) = (Place(slot), Place(slot + removed));
        var shift = (added - removed) * PlaceBytes;
        var grown = Math.Max(addedBytes, 0) - (to - from);
        var spliced = new byte[length + shift + grown];
        BinaryPrimitives.WriteInt32LittleEndian(spliced, count + added - removed);
        BinaryPrimitives.WriteInt32LittleEndian(spliced.AsSpan(4), PrefixBytes);
        var old = Places;
        var moved = MemoryMarshal.Cast<byte, int>(spliced.AsSpan(HeaderBytes, (count + added - removed) * PlaceBytes));
        for (var before = 0; before < slot; before++)
            moved[before] = old[before] + shift;
        if (added == 1)
            moved[slot] = from + shift;
        for (var behind = slot + removed; behind < count; behind++)
            moved[behind + added - removed] = old[behind] + shift + grown;
        var places = HeaderBytes + count * PlaceBytes;
        Bytes[places..from].CopyTo(spliced.AsSpan(places + shift));
        record = spliced.AsSpan(from + shift, Math.Max(addedBytes, 0));
        Bytes[to..].CopyTo(spliced.AsSpan(to + shift + grown));
        return new(spliced);
    }

    /// <summary>Where the record of the slot begins; after the last one its end.</summary>
    int Place(int slot) => slot == Count ? length : RecordAt(slot);

    int RecordAt(int slot) => BinaryPrimitives.ReadInt32LittleEndian(Bytes[(HeaderBytes + slot * PlaceBytes)..]);

    int End(int slot) => Place(slot + 1);

    ReadOnlySpan<byte> RestAt(int slot, out int numbers)
    {
        var at = RecordAt(slot);
        var restBytes = (int)Number(ref at);
        numbers = at + restBytes;
        return new(memory, start + at, restBytes);
    }

    public bool IsTombstone(int slot)
    {
        RestAt(slot, out var numbers);
        return ((Has)memory[start + numbers]).HasFlag(Has.Tombstone);
    }

    static int Write(Span<byte> buffer, in KeyChange change, OlderRows older)
    {
        var left = buffer[1..];
        var has = change.Tombstone ? Has.Tombstone : Has.None;
        Varint.Write(ref left, (ulong)change.Id.Main.Value);
        Varint.Write(ref left, (ulong)(change.Tombstone ? 0 : change.Id.Main.Value - change.Create));
        Varint.Write(ref left, (ulong)change.Version);
        Varint.Write(ref left, (ulong)change.ValueBytes);
        if (change.Id.Sub != 0)
        {
            has |= Has.Sub;
            Varint.Write(ref left, (ulong)change.Id.Sub);
        }
        if (change.Lease != 0)
        {
            has |= Has.Lease;
            Varint.Write(ref left, (ulong)change.Lease);
        }
        if (older.Count != 0)
        {
            has |= Has.Older;
            Varint.Write(ref left, (ulong)older.Count);
        }
        if (older.OwnArray is null)
        {
            older.Bytes.CopyTo(left);
            left = left[older.Bytes.Length..];
        }
        buffer[0] = (byte)has;
        return buffer.Length - left.Length;
    }

    /// <summary>A varint that was written here, so that it needs no checks. Each key of a range has several.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    long Number(ref int at)
    {
        long number = 0;
        for (var shift = 0; ; shift += 7)
        {
            long part = memory[start + at++];
            number |= (part & 0x7f) << shift;
            if (part < 0x80)
                return number;
        }
    }
}

/// <summary>The keys of the slots from one up to another, which is not among them.</summary>
readonly record struct KeyRun(PackedKeys Keys, int From, int To);
