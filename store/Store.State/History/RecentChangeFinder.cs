namespace Store.State;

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
/// The newest changes of a range, found in the index: it knows where each change of a key stands, so that only those
/// that are answered are read. Memory for the limit, whatever the range holds.
/// </summary>
struct RecentChangeFinder : IEntryVisitor
{
    readonly ChangeQuery wanted;
    readonly long compacted;
    readonly PriorityQueue<FoundRow, RowId> newest = new();
    bool more;

    RecentChangeFinder(ChangeQuery wanted, long compacted) => (this.wanted, this.compacted) = (wanted, compacted);

    public static (IReadOnlyList<FoundRow> Changes, bool More) Find(RangeReader reader, ChangeQuery wanted)
    {
        var visitor = new RecentChangeFinder(wanted, reader.Compacted);
        IndexReader.WalkChanged(
            reader.Root,
            new(wanted.Key.Span, wanted.RangeEnd.Span),
            wanted.After.Value,
            ref visitor
        );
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
        if (main <= wanted.After.Value || (isDeletion && main < compacted))
            return false;
        var isWanted =
            (isDeletion || !wanted.DeletionsOnly) && (wanted.Before.IsNone || id.CompareTo(wanted.Before) < 0);
        if (isWanted && newest.Count < wanted.Limit)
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
