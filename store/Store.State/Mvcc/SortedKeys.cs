using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Store.State.Engine;

namespace Store.State.Mvcc;

/// <summary>
/// Reads and edits a sequence of sorted keys, each with a short payload. A key is stored without the prefix that it
/// shares with the previous one. An edit writes a new sequence.
/// </summary>
/// <remarks>
/// A record consists of the lengths of the shared prefix and of the suffix as varints, the length of the payload as a
/// byte, the suffix, and the payload. For example, the keys "pod-a", "pod-b" and "port" have the suffixes "pod-a", "b"
/// and "rt". An offset is the position of a record in bytes.
/// </remarks>
readonly ref struct SortedKeys(ReadOnlySpan<byte> bytes)
{
    public ReadOnlySpan<byte> Bytes { get; } = bytes;

    public KeyCursor GetEnumerator() => new(Bytes, offset: 0);

    public KeyCursor At(int offset)
    {
        var record = new KeyCursor(Bytes, offset);
        record.MoveNext();
        return record;
    }

    /// <summary>Returns the position of the first key that is not less than the given one.</summary>
    public KeyPosition Find(ReadOnlySpan<byte> key)
    {
        var matched = 0;
        var slot = 0;
        for (var record = GetEnumerator(); record.MoveNext(); slot++)
        {
            // A record that shares more with the previous one than the key does is less than the key too.
            if (record.Shared > matched)
                continue;
            if (record.Shared < matched)
                return new KeyPosition(slot, record.Offset, IsFound: false, matched, record.Shared);
            var suffix = record.Suffix;
            var rest = key[matched..];
            var common = suffix.CommonPrefixLength(rest);
            if (common == rest.Length || (common < suffix.Length && suffix[common] > rest[common]))
                return new KeyPosition(
                    slot,
                    record.Offset,
                    IsFound: common == suffix.Length,
                    matched,
                    matched + common
                );
            matched += common;
        }
        return new KeyPosition(slot, Bytes.Length, IsFound: false, matched, SharedWithNext: 0);
    }

    public byte[] KeyAt(int offset)
    {
        var target = At(offset);
        var key = new byte[target.KeyBytes];
        for (var record = GetEnumerator(); record.MoveNext() && record.Offset < offset; )
            if (target.Shared - record.Shared is > 0 and var needed)
                record.Suffix[..Math.Min(needed, record.Suffix.Length)].CopyTo(key.AsSpan(record.Shared));
        target.Suffix.CopyTo(key.AsSpan(target.Shared));
        return key;
    }

    public int OffsetOf(int slot)
    {
        var record = At(0);
        for (; slot > 0; slot--)
            record.MoveNext();
        return record.Offset;
    }

    /// <summary>Writes the sequence with a key inserted at its position, or with its payload replaced.</summary>
    public void WriteWith(KeyPosition at, ReadOnlySpan<byte> key, ReadOnlySpan<byte> payload, KeyWriter to)
    {
        to.AddRecords(Bytes[..at.Offset]);
        to.Add(at.SharedWithPrevious, key[at.SharedWithPrevious..], payload);
        if (at.Offset == Bytes.Length)
            return;
        var next = At(at.Offset);
        if (!at.IsFound)
            to.Add(at.SharedWithNext, next.Suffix[(at.SharedWithNext - next.Shared)..], next.Payload);
        to.AddRecords(Bytes[next.End..]);
    }

    public void WriteWithout(int offset, KeyWriter to)
    {
        to.AddRecords(Bytes[..offset]);
        var removed = At(offset);
        var next = removed;
        if (!next.MoveNext())
            return;
        var inherited = removed.Suffix[..Math.Max(0, next.Shared - removed.Shared)];
        to.Add(next.Shared - inherited.Length, inherited, next.Suffix, next.Payload);
        to.AddRecords(Bytes[next.End..]);
    }

    /// <summary>Writes the records from an offset onward.</summary>
    /// <param name="previous">The last key that has been written, which is less than all of them.</param>
    public void WriteFrom(int offset, ReadOnlySpan<byte> previous, KeyWriter to)
    {
        var first = At(offset);
        to.AddAfter(previous, KeyAt(offset), first.Payload);
        to.AddRecords(Bytes[first.End..]);
    }
}

/// <summary>The place of a key in <see cref="SortedKeys"/>, and what it shares with its neighbors.</summary>
[StructLayout(LayoutKind.Auto)]
readonly record struct KeyPosition(int Slot, int Offset, bool IsFound, int SharedWithPrevious, int SharedWithNext);

/// <summary>Enumerates the records of <see cref="SortedKeys"/>.</summary>
[StructLayout(LayoutKind.Auto)]
ref struct KeyCursor(ReadOnlySpan<byte> bytes, int offset)
{
    readonly ReadOnlySpan<byte> bytes = bytes;
    int suffixOffset;

    public readonly KeyCursor Current => this;

    public int Offset { get; private set; }

    public int PayloadOffset { get; private set; }

    public int End { get; private set; } = offset;

    /// <summary>The length of the prefix that the key shares with the previous one.</summary>
    public int Shared { get; private set; }

    public readonly int KeyBytes => Shared + PayloadOffset - suffixOffset;

    public readonly ReadOnlySpan<byte> Suffix => bytes[suffixOffset..PayloadOffset];

    public readonly ReadOnlySpan<byte> Payload => bytes[PayloadOffset..End];

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool MoveNext()
    {
        if (End == bytes.Length)
            return false;
        var at = Offset = End;
        Shared = (int)Varint.ReadTrusted(bytes, ref at);
        var suffixBytes = (int)Varint.ReadTrusted(bytes, ref at);
        suffixOffset = at + 1;
        PayloadOffset = suffixOffset + suffixBytes;
        End = PayloadOffset + bytes[at];
        return true;
    }
}

/// <summary>Writes the records of <see cref="SortedKeys"/> into a reusable buffer.</summary>
sealed class KeyWriter
{
    const int MaxLengthsBytes = 11;
    const int MaxKeptBytes = 64 << 10;

    ArrayBufferWriter<byte> buffer = new();

    public SortedKeys Written => new(buffer.WrittenSpan);

    public void Clear()
    {
        if (buffer.Capacity > MaxKeptBytes)
            buffer = new ArrayBufferWriter<byte>();
        buffer.ResetWrittenCount();
    }

    public void AddRecords(ReadOnlySpan<byte> records)
    {
        records.CopyTo(buffer.GetSpan(records.Length));
        buffer.Advance(records.Length);
    }

    public void AddAfter(ReadOnlySpan<byte> previous, ReadOnlySpan<byte> key, ReadOnlySpan<byte> payload)
    {
        var shared = key.CommonPrefixLength(previous);
        Add(shared, key[shared..], payload);
    }

    public void Add(int shared, ReadOnlySpan<byte> suffix, ReadOnlySpan<byte> payload) =>
        Add(shared, suffix, suffixEnd: [], payload);

    public void Add(int shared, ReadOnlySpan<byte> suffix, ReadOnlySpan<byte> suffixEnd, ReadOnlySpan<byte> payload)
    {
        var suffixBytes = suffix.Length + suffixEnd.Length;
        var record = buffer.GetSpan(MaxLengthsBytes + suffixBytes + payload.Length);
        var at = Varint.Write(record, (ulong)shared);
        at += Varint.Write(record[at..], (ulong)suffixBytes);
        record[at++] = checked((byte)payload.Length);
        suffix.CopyTo(record[at..]);
        suffixEnd.CopyTo(record[(at + suffix.Length)..]);
        payload.CopyTo(record[(at + suffixBytes)..]);
        buffer.Advance(at + suffixBytes + payload.Length);
    }
}
