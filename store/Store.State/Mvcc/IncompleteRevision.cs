namespace Store.State.Mvcc;

/// <summary>A revision whose changes are still being applied in slices.</summary>
/// <param name="Keys">A span that contains every key that the slices have changed or will change.</param>
public sealed record IncompleteRevision(Revision Revision, KeySpan Keys);
