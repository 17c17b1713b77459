namespace Store.State.Mvcc;

/// <summary>Receives each change of a key before it is written.</summary>
/// <param name="previous">The live entry that the change replaces.</param>
/// <returns>
/// Whether the key's history is exempt from the quota, so that the replaced value stops counting immediately instead of
/// at the next compaction.
/// </returns>
delegate bool ChangeAccounting(ReadOnlySpan<byte> key, in KeyEntry? previous, in KeyChange change);
