namespace Store.State.Mvcc;

public readonly record struct HashResult(
    StoreError Error,
    uint Hash,
    Revision Compacted,
    Revision HashRevision,
    Revision Current
);
