using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Store.State.Engine;

namespace Store.State.Mvcc;

/// <summary>Encodes what a leaf stores for a key besides the key itself. It is never written to disk.</summary>
/// <remarks>
/// <code>
///   flags
///   if flagged: varint number of older rows, and then the rows or the address of their block
///   varint main revision
///   varints, if flagged: sub revision, lease, value length, and main minus create revision with the version
/// </code>
/// </remarks>
static class EntryCodec
{
    public const int MaxBytes = 1 + 3 * 5 + 4 * 10 + OlderRows.MaxInlineBytes;

    [Flags]
    enum Fields : byte
    {
        None = 0,
        Tombstone = 1,
        Older = 2,
        Sub = 4,
        Lease = 8,
        Value = 16,
        Updated = 32,
    }

    public static bool IsTombstone(ReadOnlySpan<byte> payload) => ((Fields)payload[0]).HasFlag(Fields.Tombstone);

    /// <summary>Returns how many bytes of a payload are older rows or refer to them.</summary>
    public static int OlderBytes(ReadOnlySpan<byte> payload)
    {
        var at = 1;
        return ((Fields)payload[0]).HasFlag(Fields.Older)
            ? 1 + StoredBytes((int)Varint.ReadTrusted(payload, ref at))
            : 0;
    }

    /// <param name="older">The older rows if they are stored inline, and otherwise the address of their block.</param>
    public static ReadOnlySpan<byte> Write(
        Span<byte> buffer,
        scoped in KeyChange change,
        int olderCount,
        scoped ReadOnlySpan<byte> older
    )
    {
        var fields = change.Tombstone ? Fields.Tombstone : Fields.None;
        var rest = buffer[1..];
        WriteIf(olderCount != 0, Fields.Older, olderCount, ref fields, ref rest);
        older.CopyTo(rest);
        rest = rest[older.Length..];
        var main = change.Id.Main.Value;
        Varint.Write(ref rest, (ulong)main);
        WriteIf(change.Id.Sub != 0, Fields.Sub, change.Id.Sub, ref fields, ref rest);
        WriteIf(change.Lease != 0, Fields.Lease, change.Lease, ref fields, ref rest);
        WriteIf(change.ValueBytes != 0, Fields.Value, change.ValueBytes, ref fields, ref rest);
        var isUpdated = change.Tombstone ? change.Version != 0 : (change.Create, change.Version) != (main, 1);
        WriteIf(isUpdated, Fields.Updated, main - change.Create, ref fields, ref rest);
        WriteIf(isUpdated, Fields.Updated, change.Version, ref fields, ref rest);
        buffer[0] = (byte)fields;
        return buffer[..^rest.Length];
    }

    public static KeyEntry Read(EntryAddress address)
    {
        var record = address.Leaf.Keys.At(address.Offset);
        var payload = record.Payload;
        var fields = (Fields)payload[0];
        var at = 1;
        var older = default(OlderRows);
        if (ReadIf(fields, Fields.Older, payload, ref at) is > 0 and var count)
        {
            older =
                count > OlderRows.MaxInline
                    ? new OlderRows(address.Version, MemoryMarshal.Read<NativeBlock>(payload[at..]), 0, (int)count)
                    : new OlderRows(
                        address.Version,
                        address.Leaf.Block,
                        IndexNode.HeaderBytes + record.PayloadOffset + at,
                        (int)count
                    );
            at += StoredBytes((int)count);
        }
        var main = Varint.ReadTrusted(payload, ref at);
        var sub = (int)ReadIf(fields, Fields.Sub, payload, ref at);
        var lease = ReadIf(fields, Fields.Lease, payload, ref at);
        var valueBytes = (int)ReadIf(fields, Fields.Value, payload, ref at);
        var create = main - ReadIf(fields, Fields.Updated, payload, ref at);
        var tombstone = fields.HasFlag(Fields.Tombstone);
        var version =
            fields.HasFlag(Fields.Updated) ? Varint.ReadTrusted(payload, ref at)
            : tombstone ? 0
            : 1;
        GC.KeepAlive(address.Version);
        var id = new RowId(new Revision(main), sub);
        return new KeyEntry(address)
        {
            KeyBytes = record.KeyBytes,
            Change = new KeyChange(id, tombstone ? 0 : create, version, lease, valueBytes, tombstone),
            Older = older,
        };
    }

    static int StoredBytes(int olderCount) =>
        olderCount > OlderRows.MaxInline ? Unsafe.SizeOf<NativeBlock>() : olderCount * OlderRow.Bytes;

    static void WriteIf(bool isPresent, Fields field, long number, ref Fields fields, scoped ref Span<byte> rest)
    {
        if (!isPresent)
            return;
        fields |= field;
        Varint.Write(ref rest, (ulong)number);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    static long ReadIf(Fields fields, Fields field, ReadOnlySpan<byte> payload, ref int at) =>
        (fields & field) == Fields.None ? 0 : Varint.ReadTrusted(payload, ref at);
}
