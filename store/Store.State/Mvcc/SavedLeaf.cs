using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Store.State.Engine;

namespace Store.State.Mvcc;

/// <summary>Writes and reads up to 64 adjacent entries of a <see cref="SavedIndex"/>.</summary>
/// <remarks>
/// Four-byte integers are little-endian. Offsets count from the number of keys.
/// <code>
///   4 bytes     length of everything from the number of keys to the last record
///   4 bytes     length of the long histories
///   4 bytes     number of keys
///   4 bytes     length of the common prefix
///   then        offset of each key's record, 4 bytes each
///   then        common prefix
///   then        records, each consisting of:
///                 key suffix (varint length and bytes)
///                 flags
///                 varints: main revision, main minus create revision, version, value length
///                 varints, if flagged: sub revision, lease, number of older rows
///                 older rows, if there are at most eight
///   then        the long histories: the older rows of the other keys
/// </code>
/// </remarks>
sealed class SavedLeaf
{
    const int LengthsBytes = 8;
    const int HeaderBytes = 8;
    const int MaxInlineRows = 8;
    const int MaxNumbersBytes = 1 + 5 * 10 + 3 * 5;

    readonly List<byte> key = [];
    readonly ArrayBufferWriter<byte> records = new();
    readonly ArrayBufferWriter<byte> histories = new();

    [Flags]
    enum Fields : byte
    {
        None = 0,
        Tombstone = 1,
        Sub = 2,
        Lease = 4,
        Older = 8,
    }

    /// <param name="entries">All entries of one leaf of the index.</param>
    public void Write(ReadOnlySpan<KeyEntry> entries, ArrayBufferWriter<byte> to)
    {
        var prefixBytes = entries[0].Key.AsSpan().CommonPrefixLength(entries[^1].Key);
        Span<int> header = stackalloc int[4 + entries.Length];
        var recordsOffset = HeaderBytes + entries.Length * sizeof(int) + prefixBytes;
        records.ResetWrittenCount();
        histories.ResetWrittenCount();
        for (var slot = 0; slot < entries.Length; slot++)
        {
            header[4 + slot] = recordsOffset + records.WrittenCount;
            entries[slot].Address.ReplacePreviousKey(key);
            Write(CollectionsMarshal.AsSpan(key)[prefixBytes..], entries[slot]);
        }
        header[0] = recordsOffset + records.WrittenCount;
        header[1] = histories.WrittenCount;
        header[2] = entries.Length;
        header[3] = prefixBytes;
        // Both supported CPU architectures are little-endian.
        to.Write(MemoryMarshal.AsBytes(header));
        to.Write(CollectionsMarshal.AsSpan(key)[..prefixBytes]);
        to.Write(records.WrittenSpan);
        to.Write(histories.WrittenSpan);
    }

    /// <summary>Adds the entries of the first leaf to an index, and returns the bytes after that leaf.</summary>
    public ReadOnlySpan<byte> Read(ReadOnlySpan<byte> bytes, IndexLoader loader)
    {
        var leaf = bytes.Slice(LengthsBytes, BinaryPrimitives.ReadInt32LittleEndian(bytes));
        var rest = bytes[(LengthsBytes + leaf.Length)..];
        var longHistories = rest[..BinaryPrimitives.ReadInt32LittleEndian(bytes[4..])];
        rest = rest[longHistories.Length..];
        var count = BinaryPrimitives.ReadInt32LittleEndian(leaf);
        var prefix = leaf.Slice(HeaderBytes + count * sizeof(int), BinaryPrimitives.ReadInt32LittleEndian(leaf[4..]));
        key.Clear();
        key.AddRange(prefix);
        foreach (var offset in MemoryMarshal.Cast<byte, int>(leaf.Slice(HeaderBytes, count * sizeof(int))))
        {
            var at = offset;
            var suffixBytes = (int)Varint.ReadTrusted(leaf, ref at);
            CollectionsMarshal.SetCount(key, prefix.Length);
            key.AddRange(leaf.Slice(at, suffixBytes));
            at += suffixBytes;
            var change = ReadChange(leaf, ref at, out var olderCount);
            var older = (olderCount > MaxInlineRows ? longHistories : leaf[at..])[..(olderCount * OlderRow.Bytes)];
            if (olderCount > MaxInlineRows)
                longHistories = longHistories[older.Length..];
            loader.Add(CollectionsMarshal.AsSpan(key), change, older);
        }
        return rest;
    }

    void Write(ReadOnlySpan<byte> suffix, in KeyEntry entry)
    {
        var (id, create, version, lease, valueBytes, tombstone) = entry.Change;
        var fields =
            (tombstone ? Fields.Tombstone : Fields.None)
            | (id.Sub != 0 ? Fields.Sub : Fields.None)
            | (lease != 0 ? Fields.Lease : Fields.None)
            | (entry.Older.Count != 0 ? Fields.Older : Fields.None);
        var record = records.GetSpan(suffix.Length + MaxNumbersBytes + sizeof(long));
        var rest = record;
        Varint.Write(ref rest, (ulong)suffix.Length);
        suffix.CopyTo(rest);
        rest[suffix.Length] = (byte)fields;
        rest = rest[(suffix.Length + 1)..];
        Varint.Write(ref rest, (ulong)id.Main.Value);
        Varint.Write(ref rest, (ulong)(tombstone ? 0 : id.Main.Value - create));
        Varint.Write(ref rest, (ulong)version);
        Varint.Write(ref rest, (ulong)valueBytes);
        foreach (var flagged in (ReadOnlySpan<long>)[id.Sub, lease, entry.Older.Count])
            if (flagged != 0)
                Varint.Write(ref rest, (ulong)flagged);
        records.Advance(record.Length - rest.Length);
        entry.Older.WriteTo(entry.Older.Count > MaxInlineRows ? histories : records);
    }

    static KeyChange ReadChange(ReadOnlySpan<byte> leaf, ref int at, out int olderCount)
    {
        var fields = (Fields)leaf[at++];
        var main = Varint.ReadTrusted(leaf, ref at);
        var create = main - Varint.ReadTrusted(leaf, ref at);
        var version = Varint.ReadTrusted(leaf, ref at);
        var valueBytes = (int)Varint.ReadTrusted(leaf, ref at);
        var sub = fields.HasFlag(Fields.Sub) ? (int)Varint.ReadTrusted(leaf, ref at) : 0;
        var lease = fields.HasFlag(Fields.Lease) ? Varint.ReadTrusted(leaf, ref at) : 0;
        olderCount = fields.HasFlag(Fields.Older) ? (int)Varint.ReadTrusted(leaf, ref at) : 0;
        var tombstone = fields.HasFlag(Fields.Tombstone);
        var id = new RowId(new Revision(main), sub);
        return new KeyChange(id, tombstone ? 0 : create, version, lease, valueBytes, tombstone);
    }
}
