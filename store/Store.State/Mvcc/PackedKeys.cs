using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Store.State.Engine;

namespace Store.State.Mvcc;

/// <summary>
/// An immutable, prefix-compressed encoding of up to <see cref="LeafNode.Capacity"/> sorted keys and their latest
/// changes.
/// </summary>
/// <remarks>
/// Four-byte integers are little-endian.
/// <code>
///   bytes 0-3   number of keys
///   bytes 4-7   length of the common prefix
///   then        offset of each key's record, 4 bytes each
///   then        common prefix
///   then        records, each consisting of:
///                 key suffix (varint length and bytes)
///                 flags
///                 varints: main revision, main minus create revision, version, value length
///                 varints, if flagged: sub revision, lease, number of older rows
///                 older rows, if they are stored inline (see OlderRows)
/// </code>
/// </remarks>
readonly struct PackedKeys(byte[] memory, int start, int length)
{
    const int HeaderBytes = 8;
    const int OffsetBytes = 4;

    /// <summary>
    /// The maximum size of a record without its key: five 64-bit varints, three 32-bit varints, the flags and the
    /// inline older rows.
    /// </summary>
    const int MaxNumbersBytes = 5 * 10 + 3 * 5 + 1 + OlderRows.MaxInline * OlderRow.Bytes;

    [Flags]
    enum RecordFlags : byte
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

    /// <summary>The underlying array, which may be shared with other leaves.</summary>
    public byte[] Memory => memory;

    public int Count => BinaryPrimitives.ReadInt32LittleEndian(Bytes);

    int PrefixBytes => BinaryPrimitives.ReadInt32LittleEndian(Bytes[4..]);

    /// <summary>
    /// The record offsets. The cast is valid because both supported CPU architectures are little-endian.
    /// </summary>
    ReadOnlySpan<int> Offsets => MemoryMarshal.Cast<byte, int>(Bytes.Slice(HeaderBytes, Count * OffsetBytes));

    public ReadOnlySpan<byte> Prefix => Bytes.Slice(HeaderBytes + Count * OffsetBytes, PrefixBytes);

    /// <summary>
    /// Returns the slot of the first key that is greater than or equal to <paramref name="key"/>, and whether it is an
    /// exact match.
    /// </summary>
    public int LowerBound(ReadOnlySpan<byte> key, out bool found)
    {
        found = false;
        var prefix = Prefix;
        var shared = Math.Min(prefix.Length, key.Length);
        var order = prefix[..shared].SequenceCompareTo(key[..shared]);
        if (order != 0 || key.Length < prefix.Length)
            return order < 0 ? Count : 0;
        var suffix = key[prefix.Length..];
        int low = 0,
            high = Count;
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            order = SuffixAt(middle, out _).SequenceCompareTo(suffix);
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

    public byte[] KeyAt(int slot) => [.. Prefix, .. SuffixAt(slot, out _)];

    /// <summary>Decodes the entry in a slot.</summary>
    /// <param name="older">
    /// The key's separate array of older rows, if it has one. It is passed through without being read.
    /// </param>
    public KeyEntry At(int slot, byte[]? older = null)
    {
        var suffix = SuffixAt(slot, out var at);
        var flags = (RecordFlags)memory[start + at++];
        var main = ReadVarint(ref at);
        var create = main - ReadVarint(ref at);
        var version = ReadVarint(ref at);
        var valueBytes = (int)ReadVarint(ref at);
        var sub = flags.HasFlag(RecordFlags.Sub) ? (int)ReadVarint(ref at) : 0;
        var lease = flags.HasFlag(RecordFlags.Lease) ? ReadVarint(ref at) : 0;
        var olderCount = flags.HasFlag(RecordFlags.Older) ? (int)ReadVarint(ref at) : 0;
        var tombstone = flags.HasFlag(RecordFlags.Tombstone);
        return new(this, slot)
        {
            KeyBytes = PrefixBytes + suffix.Length,
            Change = new(
                new RowId(new Revision(main), sub),
                tombstone ? 0 : create,
                version,
                lease,
                valueBytes,
                tombstone
            ),
            Older = olderCount > OlderRows.MaxInline ? new(older, 0, olderCount) : new(memory, start + at, olderCount),
        };
    }

    /// <summary>
    /// Returns a copy with the given key added. The key is either inserted at <paramref name="slot"/> or replaces the
    /// key at that position.
    /// </summary>
    /// <param name="replaced">1 to replace the existing key, or 0 to insert.</param>
    public PackedKeys With(int slot, int replaced, ReadOnlySpan<byte> key, in KeyChange change, OlderRows older)
    {
        if (!key.StartsWith(Prefix))
        {
            var common = Prefix[..Prefix.CommonPrefixLength(key)];
            return Pack([new(this, 0, Count)], common).With(slot, replaced, key, change, older);
        }
        var suffix = key[PrefixBytes..];
        Span<byte> numbers = stackalloc byte[MaxNumbersBytes];
        numbers = numbers[..Write(numbers, change, older)];
        var recordBytes = Varint.Size((ulong)suffix.Length) + suffix.Length + numbers.Length;
        var spliced = Splice(slot, replaced, recordBytes, out var record);
        Varint.Write(ref record, (ulong)suffix.Length);
        suffix.CopyTo(record);
        numbers.CopyTo(record[suffix.Length..]);
        return spliced;
    }

    public PackedKeys Without(int slot) => Splice(slot, removed: 1, addedBytes: -1, out _);

    /// <summary>Returns the keys in the slots [from, to).</summary>
    public PackedKeys Slice(int from, int to, KeySlabs slabs) =>
        from == to ? Empty : Pack([new(this, from, to)], CommonPrefix(KeyAt(from), KeyAt(to - 1)), slabs);

    public PackedKeys Concat(PackedKeys other)
    {
        if (Count == 0 || other.Count == 0)
            return Count == 0 ? other : this;
        return Pack(
            [new(this, 0, Count), new(other, 0, other.Count)],
            CommonPrefix(KeyAt(0), other.KeyAt(other.Count - 1))
        );
    }

    public static ReadOnlySpan<byte> CommonPrefix(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other) =>
        one[..one.CommonPrefixLength(other)];

    /// <summary>Packs runs of keys into one encoding.</summary>
    /// <param name="prefix">A prefix that all of the keys share.</param>
    /// <param name="slabs">The allocator to use, or <c>null</c> to allocate a dedicated array.</param>
    public static PackedKeys Pack(ReadOnlySpan<KeyRun> runs, ReadOnlySpan<byte> prefix, KeySlabs? slabs = null)
    {
        var count = 0;
        var size = HeaderBytes + prefix.Length;
        foreach (var (keys, from, to) in runs)
        {
            count += to - from;
            size += (to - from) * OffsetBytes + keys.RecordsBytes(from, to, prefix.Length);
        }
        var target = slabs?.Allocate(size) ?? new byte[size];
        var packed = target.AsSpan();
        BinaryPrimitives.WriteInt32LittleEndian(packed, count);
        BinaryPrimitives.WriteInt32LittleEndian(packed[4..], prefix.Length);
        var offsets = MemoryMarshal.Cast<byte, int>(packed.Slice(HeaderBytes, count * OffsetBytes));
        var at = HeaderBytes + count * OffsetBytes;
        prefix.CopyTo(packed[at..]);
        at += prefix.Length;
        foreach (var (keys, from, to) in runs)
        {
            at = keys.CopyRecords(from, prefix.Length, offsets[..(to - from)], packed, at);
            offsets = offsets[(to - from)..];
        }
        return new(target.Array!, target.Offset, size);
    }

    /// <summary>
    /// Returns the size of the records in the slots [from, to) when they are encoded with the given prefix length.
    /// </summary>
    int RecordsBytes(int from, int to, int prefixBytes)
    {
        if (prefixBytes == PrefixBytes)
            return OffsetOf(to) - OffsetOf(from);
        var size = 0;
        for (var slot = from; slot < to; slot++)
            size += RecordBytes(slot, prefixBytes);
        return size;
    }

    /// <summary>Copies records to the target buffer.</summary>
    /// <param name="offsets">
    /// Receives the offsets of the copies. Its length determines how many records are copied.
    /// </param>
    /// <returns>The offset after the last copied record.</returns>
    int CopyRecords(int from, int prefixBytes, Span<int> offsets, Span<byte> target, int at)
    {
        if (prefixBytes == PrefixBytes)
        {
            var first = OffsetOf(from);
            var end = OffsetOf(from + offsets.Length);
            var old = Offsets[from..];
            for (var i = 0; i < offsets.Length; i++)
                offsets[i] = old[i] - first + at;
            Bytes[first..end].CopyTo(target[at..]);
            return at + end - first;
        }
        for (var i = 0; i < offsets.Length; i++)
        {
            offsets[i] = at;
            CopyRecord(from + i, prefixBytes, target[at..]);
            at += RecordBytes(from + i, prefixBytes);
        }
        return at;
    }

    int RecordBytes(int slot, int prefixBytes)
    {
        var suffix = SuffixAt(slot, out var numbers);
        var suffixBytes = PrefixBytes + suffix.Length - prefixBytes;
        return Varint.Size((ulong)suffixBytes) + suffixBytes + End(slot) - numbers;
    }

    /// <summary>Copies one record and re-encodes it for a different prefix length.</summary>
    void CopyRecord(int slot, int prefixBytes, Span<byte> target)
    {
        var suffix = SuffixAt(slot, out var numbers);
        var prefix = Prefix;
        Varint.Write(ref target, (ulong)(prefix.Length + suffix.Length - prefixBytes));
        // A longer prefix removes bytes from the suffix, and a shorter prefix adds bytes to it.
        var prefixRemainder = prefixBytes < prefix.Length ? prefix[prefixBytes..] : default;
        suffix = suffix[Math.Max(0, prefixBytes - prefix.Length)..];
        prefixRemainder.CopyTo(target);
        suffix.CopyTo(target[prefixRemainder.Length..]);
        Bytes[numbers..End(slot)].CopyTo(target[(prefixRemainder.Length + suffix.Length)..]);
    }

    /// <summary>
    /// Returns a copy in which <paramref name="removed"/> records are replaced with space for one new record. No space
    /// is added if <paramref name="addedBytes"/> is -1.
    /// </summary>
    PackedKeys Splice(int slot, int removed, int addedBytes, out Span<byte> record)
    {
        var count = Count;
        var added = addedBytes < 0 ? 0 : 1;
        var from = OffsetOf(slot);
        var to = OffsetOf(slot + removed);
        var shift = (added - removed) * OffsetBytes;
        var grown = Math.Max(addedBytes, 0) - (to - from);
        var spliced = new byte[length + shift + grown];
        BinaryPrimitives.WriteInt32LittleEndian(spliced, count + added - removed);
        BinaryPrimitives.WriteInt32LittleEndian(spliced.AsSpan(4), PrefixBytes);
        var old = Offsets;
        var moved = MemoryMarshal.Cast<byte, int>(spliced.AsSpan(HeaderBytes, (count + added - removed) * OffsetBytes));
        for (var before = 0; before < slot; before++)
            moved[before] = old[before] + shift;
        if (added == 1)
            moved[slot] = from + shift;
        for (var after = slot + removed; after < count; after++)
            moved[after + added - removed] = old[after] + shift + grown;
        var offsets = HeaderBytes + count * OffsetBytes;
        Bytes[offsets..from].CopyTo(spliced.AsSpan(offsets + shift));
        record = spliced.AsSpan(from + shift, Math.Max(addedBytes, 0));
        Bytes[to..].CopyTo(spliced.AsSpan(to + shift + grown));
        return new(spliced);
    }

    /// <summary>
    /// Returns the offset of a slot's record. If the slot number equals the key count, returns the total length.
    /// </summary>
    int OffsetOf(int slot) => slot == Count ? length : RecordAt(slot);

    int RecordAt(int slot) => BinaryPrimitives.ReadInt32LittleEndian(Bytes[(HeaderBytes + slot * OffsetBytes)..]);

    int End(int slot) => OffsetOf(slot + 1);

    ReadOnlySpan<byte> SuffixAt(int slot, out int numbers)
    {
        var at = RecordAt(slot);
        var suffixBytes = (int)ReadVarint(ref at);
        numbers = at + suffixBytes;
        return new(memory, start + at, suffixBytes);
    }

    static int Write(Span<byte> buffer, in KeyChange change, OlderRows older)
    {
        var left = buffer[1..];
        var flags = change.Tombstone ? RecordFlags.Tombstone : RecordFlags.None;
        Varint.Write(ref left, (ulong)change.Id.Main.Value);
        Varint.Write(ref left, (ulong)(change.Tombstone ? 0 : change.Id.Main.Value - change.Create));
        Varint.Write(ref left, (ulong)change.Version);
        Varint.Write(ref left, (ulong)change.ValueBytes);
        if (change.Id.Sub != 0)
        {
            flags |= RecordFlags.Sub;
            Varint.Write(ref left, (ulong)change.Id.Sub);
        }
        if (change.Lease != 0)
        {
            flags |= RecordFlags.Lease;
            Varint.Write(ref left, (ulong)change.Lease);
        }
        if (older.Count != 0)
        {
            flags |= RecordFlags.Older;
            Varint.Write(ref left, (ulong)older.Count);
        }
        if (older.OwnArray is null)
        {
            older.Bytes.CopyTo(left);
            left = left[older.Bytes.Length..];
        }
        buffer[0] = (byte)flags;
        return buffer.Length - left.Length;
    }

    /// <summary>
    /// Reads a varint without validation. The data is trusted because this type wrote it, and speed matters because
    /// range scans read several varints per key.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    long ReadVarint(ref int at)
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

    /// <summary>Packs sorted keys one by one into a buffer that the next <see cref="Start"/> reuses.</summary>
    public sealed class Builder
    {
        readonly ArrayBufferWriter<byte> buffer = new();
        int prefixBytes;
        int added;

        ArraySegment<byte> Written => MemoryMarshal.TryGetArray(buffer.WrittenMemory, out var array) ? array : default;

        public void Start(int count, ReadOnlySpan<byte> prefix)
        {
            buffer.ResetWrittenCount();
            var header = buffer.GetSpan(HeaderBytes + count * OffsetBytes);
            BinaryPrimitives.WriteInt32LittleEndian(header, count);
            BinaryPrimitives.WriteInt32LittleEndian(header[4..], prefix.Length);
            buffer.Advance(HeaderBytes + count * OffsetBytes);
            buffer.Write(prefix);
            prefixBytes = prefix.Length;
            added = 0;
        }

        public void Add(ReadOnlySpan<byte> key, in KeyChange change, OlderRows older)
        {
            BinaryPrimitives.WriteInt32LittleEndian(
                Written.AsSpan(HeaderBytes + added++ * OffsetBytes),
                buffer.WrittenCount
            );
            var suffix = key[prefixBytes..];
            buffer.Advance(Varint.Write(buffer.GetSpan(Varint.Size((ulong)suffix.Length)), (ulong)suffix.Length));
            buffer.Write(suffix);
            buffer.Advance(Write(buffer.GetSpan(MaxNumbersBytes), change, older));
        }

        public PackedKeys Finish() => new(Written.Array!, start: 0, buffer.WrittenCount);
    }
}

/// <summary>The keys in the slots [From, To).</summary>
readonly record struct KeyRun(PackedKeys Keys, int From, int To);
