namespace Store.State.Mvcc;

/// <summary>The result of a range request. The rows are mvccpb.KeyValue messages in wire format.</summary>
public sealed record RangeResult(
    StoreError Error,
    Revision Revision,
    IReadOnlyList<ReadOnlyMemory<byte>> KeyValues,
    bool More,
    long Count
);
