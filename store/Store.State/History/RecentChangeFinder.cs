using Store.State.Mvcc;

namespace Store.State.History;

/// <summary>Selects changes in a key range.</summary>
/// <param name="After">Only changes after this revision are returned.</param>
/// <param name="Before">If set, only changes before this position are returned.</param>
public sealed record ChangeQuery(
    ReadOnlyMemory<byte> Key,
    ReadOnlyMemory<byte> RangeEnd,
    Revision After,
    RowId Before,
    int Limit,
    bool DeletionsOnly,
    bool KeysOnly
);

/// <summary>
/// Finds the most recent changes in a range using only the index. Memory usage is bounded by the query's limit.
/// </summary>
struct RecentChangeFinder(ChangeQuery query, HistoryScope scope) : IEntryVisitor
{
    readonly PriorityQueue<FoundRow, RowId> newest = new();
    bool more;

    public static (IReadOnlyList<FoundRow> Changes, bool More) Find(
        RangeReader reader,
        ChangeQuery query,
        HistoryScope scope
    )
    {
        var visitor = new RecentChangeFinder(query, scope);
        IndexReader.WalkChanged(reader.Root, new(query.Key.Span, query.RangeEnd.Span), query.After.Value, ref visitor);
        var changes = new FoundRow[visitor.newest.Count];
        for (var i = changes.Length - 1; i >= 0; i--)
            changes[i] = visitor.newest.Dequeue();
        return (changes, visitor.more);
    }

    public bool Visit(in KeyEntry entry)
    {
        var shouldContinue = Consider(entry, entry.Id, entry.Tombstone);
        for (var i = entry.Older.Count - 1; i >= 0 && shouldContinue; i--)
            shouldContinue = Consider(entry, entry.Older[i].Id, entry.Older[i].Tombstone);
        return true;
    }

    /// <summary>
    /// Considers one change of a key. Returns <c>false</c> if the key's older changes can be skipped.
    /// </summary>
    bool Consider(in KeyEntry entry, RowId id, bool isDeletion)
    {
        var main = id.Main.Value;
        // Skip deletions that are older than the compacted revision, because compaction removes them. Of a key's
        // earlier changes, compaction keeps only the change that was current at the compacted revision.
        if (main <= query.After.Value || (isDeletion && (main < scope.Horizon || main <= scope.Created)))
            return false;
        var isMatch = (isDeletion || !query.DeletionsOnly) && (query.Before.IsNone || id.CompareTo(query.Before) < 0);
        if (isMatch && newest.Count < query.Limit)
            newest.Enqueue(entry.Found(id), id);
        else if (isMatch)
        {
            more = true;
            if (newest.Peek().Id.CompareTo(id) > 0)
                return false;
            newest.EnqueueDequeue(entry.Found(id), id);
        }
        return main > scope.Horizon;
    }
}
