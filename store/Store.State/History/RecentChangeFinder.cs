namespace Store.State;

/// <summary>Selects changes of a key range.</summary>
/// <param name="After">Only what was written after this revision.</param>
/// <param name="Before">Only what stands before this change; none for everything.</param>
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
/// Finds the newest changes of a range in the index, without reading rows. Its memory is bounded by the limit of the
/// query.
/// </summary>
struct RecentChangeFinder(ChangeQuery query, long compacted) : IEntryVisitor
{
    readonly PriorityQueue<FoundRow, RowId> newest = new();
    bool more;

    public static (IReadOnlyList<FoundRow> Changes, bool More) Find(RangeReader reader, ChangeQuery query)
    {
        var visitor = new RecentChangeFinder(query, reader.Compacted);
        IndexReader.WalkChanged(reader.Root, new(query.Key.Span, query.RangeEnd.Span), query.After.Value, ref visitor);
        var changes = new FoundRow[visitor.newest.Count];
        for (var i = changes.Length - 1; i >= 0; i--)
            changes[i] = visitor.newest.Dequeue();
        return (changes, visitor.more);
    }

    public bool Visit(in KeyEntry entry)
    {
        var goesOn = Take(entry, entry.Id, entry.Tombstone);
        for (var i = entry.Older.Count - 1; i >= 0 && goesOn; i--)
            goesOn = Take(entry, entry.Older[i].Id, entry.Older[i].Tombstone);
        return true;
    }

    /// <summary>False: of this key nothing older counts.</summary>
    bool Take(in KeyEntry entry, RowId id, bool isDeletion)
    {
        var main = id.Main.Value;
        // Of what is compacted the change in force then is left, and a deletion only exactly there.
        if (main <= query.After.Value || (isDeletion && main < compacted))
            return false;
        var isWanted = (isDeletion || !query.DeletionsOnly) && (query.Before.IsNone || id.CompareTo(query.Before) < 0);
        if (isWanted && newest.Count < query.Limit)
            newest.Enqueue(entry.Found(id), id);
        else if (isWanted)
        {
            more = true;
            if (newest.Peek().Id.CompareTo(id) > 0)
                return false;
            newest.EnqueueDequeue(entry.Found(id), id);
        }
        return main > compacted;
    }
}
