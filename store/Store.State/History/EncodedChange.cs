using System.Buffers;
using Store.State.Mvcc;

namespace Store.State.History;

/// <summary>
/// A key that differs between two revisions. <paramref name="Before"/> and <paramref name="After"/> are encoded
/// KeyValue messages. Each is empty if the key did not exist at the corresponding revision.
/// </summary>
/// <param name="Id">The row ID of the latest write that contributed to the difference.</param>
/// <param name="TimeMs">The time of that write in Unix milliseconds, or zero if it is unknown.</param>
public readonly record struct EncodedChange(
    RowId Id,
    long TimeMs,
    ReadOnlyMemory<byte> Before,
    ReadOnlyMemory<byte> After
)
{
    // These are the field tags of storecluster.history.Change and Position, and of DifferenceResponse.changes.
    const byte KindTag = 1 << 3,
        KeyTag = 2 << 3 | 2,
        PositionTag = 3 << 3 | 2,
        TimeTag = 4 << 3,
        BeforeTag = 5 << 3 | 2,
        AfterTag = 6 << 3 | 2;
    const byte RevisionTag = 1 << 3,
        NumberTag = 2 << 3;
    const byte ChangesTag = 4 << 3 | 2;

    public Protocol.History.ChangeKind Kind =>
        Before.IsEmpty ? Protocol.History.ChangeKind.Created
        : After.IsEmpty ? Protocol.History.ChangeKind.Deleted
        : Protocol.History.ChangeKind.Changed;

    /// <summary>The encoded size of this change as a field of a response, in bytes.</summary>
    public int FieldBytes => KeyValueCodec.FieldSize(ContentBytes(Key.Length));

    ReadOnlySpan<byte> Key => KeyValueCodec.Read(After.IsEmpty ? Before.Span : After.Span).Key;

    int PositionBytes => KeyValueCodec.NumberSize(Id.Main.Value) + KeyValueCodec.NumberSize(Id.Sub);

    /// <summary>
    /// Writes this change as one element of the repeated <c>changes</c> field of a DifferenceResponse.
    /// </summary>
    public void WriteTo(IBufferWriter<byte> response)
    {
        var key = Key;
        var size = ContentBytes(key.Length);
        var field = response.GetSpan(KeyValueCodec.FieldSize(size));
        KeyValueCodec.WriteNumber(ref field, ChangesTag, size);
        KeyValueCodec.WriteNumber(ref field, KindTag, (long)Kind);
        KeyValueCodec.WriteBytes(ref field, KeyTag, key);
        KeyValueCodec.WriteNumber(ref field, PositionTag, PositionBytes);
        KeyValueCodec.WriteNumber(ref field, RevisionTag, Id.Main.Value);
        KeyValueCodec.WriteNumber(ref field, NumberTag, Id.Sub);
        KeyValueCodec.WriteNumber(ref field, TimeTag, TimeMs);
        KeyValueCodec.WriteBytes(ref field, BeforeTag, Before.Span);
        KeyValueCodec.WriteBytes(ref field, AfterTag, After.Span);
        response.Advance(KeyValueCodec.FieldSize(size));
    }

    int ContentBytes(int keyBytes) =>
        KeyValueCodec.NumberSize((long)Kind)
        + KeyValueCodec.BytesSize(keyBytes)
        + KeyValueCodec.BytesSize(PositionBytes)
        + KeyValueCodec.NumberSize(TimeMs)
        + KeyValueCodec.BytesSize(Before.Length)
        + KeyValueCodec.BytesSize(After.Length);
}
