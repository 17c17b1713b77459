namespace Store.State;

public readonly record struct HashResult(
    StoreError Error,
    uint Hash,
    Revision Compacted,
    Revision HashRevision,
    Revision Current
);
