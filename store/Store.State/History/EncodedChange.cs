using System.Buffers;

namespace Store.State;

/// <summary>
/// A key that differs between two revisions. Before and After are encoded KeyValue messages, and are empty if the key
/// did not exist.
/// </summary>
/// <param name="Id">Of the newest write that made the difference.</param>
/// <param name="TimeMs">Zero where nobody knows.</param>
public readonly record struct EncodedChange(
    RowId Id,
    long TimeMs,
    ReadOnlyMemory<byte> Before,
    ReadOnlyMemory<byte> After
)
{
    // Fields of storecluster.history.Change and Position, and the changes of a DifferenceResponse.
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

    /// <summary>What it takes as a field of an answer.</summary>
    public int FieldBytes => KeyValueCodec.FieldSize(ContentBytes(Key.Length));

    ReadOnlySpan<byte> Key => KeyValueCodec.Read(After.IsEmpty ? Before.Span : After.Span).Key;

    int PositionBytes => KeyValueCodec.NumberSize(Id.Main.Value) + KeyValueCodec.NumberSize(Id.Sub);

    /// <summary>Writes the field `changes` of a DifferenceResponse, which has one for each change.</summary>
    public void WriteTo(IBufferWriter<byte> answer)
    {
        var key = Key;
        var size = ContentBytes(key.Length);
        var field = answer.GetSpan(KeyValueCodec.FieldSize(size));
        KeyValueCodec.WriteNumber(ref field, ChangesTag, size);
        KeyValueCodec.WriteNumber(ref field, KindTag, (long)Kind);
        KeyValueCodec.WriteBytes(ref field, KeyTag, key);
        KeyValueCodec.WriteNumber(ref field, PositionTag, PositionBytes);
        KeyValueCodec.WriteNumber(ref field, RevisionTag, Id.Main.Value);
        KeyValueCodec.WriteNumber(ref field, NumberTag, Id.Sub);
        KeyValueCodec.WriteNumber(ref field, TimeTag, TimeMs);
        KeyValueCodec.WriteBytes(ref field, BeforeTag, Before.Span);
        KeyValueCodec.WriteBytes(ref field, AfterTag, After.Span);
        answer.Advance(KeyValueCodec.FieldSize(size));
    }

    int ContentBytes(int keyBytes) =>
        KeyValueCodec.NumberSize((long)Kind)
        + KeyValueCodec.BytesSize(keyBytes)
        + KeyValueCodec.BytesSize(PositionBytes)
        + KeyValueCodec.NumberSize(TimeMs)
        + KeyValueCodec.BytesSize(Before.Length)
        + KeyValueCodec.BytesSize(After.Length);
}
