namespace Store.State;

/// <summary>
/// Writes the pairs that <see cref="RevisionTimeReader"/> reads. They are not part of the running hash, because the way
/// in which a member deletes them depends on when it last started.
/// </summary>
sealed class RevisionTimeWriter(AppliedBatch batch, IKeyValueEngine engine)
{
    /// <summary>Pairs are a second apart, so a range deletion covers at least 16 minutes of writes.</summary>
    const int SingleDeletionsMax = 1_000;

    /// <summary>Revisions of the pairs that are only in the batch so far.</summary>
    readonly List<Revision> unwritten = [];
    Revision deletedBelow = Revision.None;

    public TimedRevision? Newest { get; private set; }

    public void Restore(Revision current) =>
        Newest = new RevisionTimeReader((from, to) => engine.Scan(Table.Meta, from, to)).Last(current);

    public void Add(Revision revision, ClockReading clock)
    {
        if (revision == Newest?.Revision)
            return;
        var pair = TimedRevision.After(Newest, revision, clock);
        batch.Writes.Put(Table.Meta, MetaKeys.Time(revision), pair.Encode());
        unwritten.Add(revision);
        Newest = pair;
    }

    /// <summary>The batch has been written to the engine.</summary>
    public void Written() => unwritten.Clear();

    /// <summary>Removes the pairs of compacted revisions, in constant time. The newest pair stays, so that the next one
    /// is not marked as the first.</summary>
    /// <remarks>RocksDB reprocesses all range deletions in its memtable on the first read after each new one, in
    /// quadratic space if they overlap. So ranges never overlap, and a few pairs are deleted individually.</remarks>
    public void Compact(Revision compacted)
    {
        if (Newest is not { } newest)
            return;
        var end = newest.Revision < compacted ? newest.Revision : compacted;
        if (end <= deletedBelow)
            return;
        var (from, to) = (MetaKeys.Time(deletedBelow), MetaKeys.Time(end));
        var stored = engine.Scan(Table.Meta, from, to).Select(row => row.Key);
        var pending = unwritten.Where(revision => revision >= deletedBelow && revision < end).Select(MetaKeys.Time);
        var keys = stored.Concat(pending).Take(SingleDeletionsMax + 1).ToList();
        if (keys.Count > SingleDeletionsMax)
            batch.Writes.DeleteRange(Table.Meta, from, to);
        else
            keys.ForEach(key => batch.Writes.Delete(Table.Meta, key));
        deletedBelow = end;
    }
}
