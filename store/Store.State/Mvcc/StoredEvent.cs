namespace Store.State.Mvcc;

/// <summary>
/// A key change as it is stored in the event log and delivered to watchers. It is encoded once and shared by all
/// watchers.
/// </summary>
/// <param name="KeyValue">
/// The encoded mvccpb.KeyValue. For a deletion, it contains only the key and mod_revision.
/// </param>
/// <param name="Superseded">
/// The row that this change replaced, or none if the change created the key. The replaced row may belong to the same
/// revision.
/// </param>
/// <param name="IsCreate">Whether create_revision equals mod_revision.</param>
public sealed record StoredEvent(
    RowId Id,
    bool IsDelete,
    bool IsCreate,
    ReadOnlyMemory<byte> Key,
    ReadOnlyMemory<byte> KeyValue,
    RowId Superseded
)
{
    /// <summary>
    /// The encoded KeyValue before this revision, if it was available when the change was applied. If <c>null</c>, it
    /// must be looked up through <see cref="Superseded"/>.
    /// </summary>
    public ReadOnlyMemory<byte>? Previous { get; init; }

    internal static StoredEvent From(TailChange change)
    {
        var (id, row, previous) = change;
        var fields = Row.Fields(row.Span);
        row.Span.Overlaps(fields.Key, out var at);
        return new(
            id,
            Row.IsTombstone(row.Span),
            fields.Create == fields.Mod,
            row.Slice(at, fields.Key.Length),
            Row.KeyValue(row),
            Row.Superseded(row.Span)
        )
        {
            Previous = previous.IsEmpty ? default(ReadOnlyMemory<byte>?) : Row.KeyValue(previous),
        };
    }
}

/// <summary>All changes of one revision, in sub-revision order.</summary>
public sealed record RevisionEvents(Revision Revision, IReadOnlyList<StoredEvent> Events);
