using Store.State.Engine;
using Store.State.Mvcc;

namespace Store.State.Time;

/// <summary>
/// Writes the timestamps that <see cref="RevisionTimeReader"/> reads. Timestamps are excluded from the running state
/// hash, because the operations that delete them depend on when the member last started.
/// </summary>
sealed class RevisionTimeWriter(AppliedBatch batch, IKeyValueEngine engine)
{
    /// <summary>
    /// The maximum number of timestamps to delete individually. Timestamps are at least one second apart, so a range
    /// deletion covers at least 16 minutes of writes.
    /// </summary>
    const int MaxSingleDeletions = 1_000;

    /// <summary>The revisions of timestamps that are in the batch but not yet in the engine.</summary>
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
        batch.Writes.Put(Table.Meta, MetaKeys.RevisionTime(revision.Value), pair.Encode());
        unwritten.Add(revision);
        Newest = pair;
    }

    /// <summary>Records that the batch has been written to the engine.</summary>
    public void OnBatchWritten() => unwritten.Clear();

    /// <summary>
    /// Removes the timestamps of compacted revisions in constant time. The latest timestamp is always kept. Otherwise,
    /// the next timestamp would be marked as the first in the history.
    /// </summary>
    /// <remarks>
    /// After each new range deletion, the first read makes RocksDB reprocess all range deletions in its memtable. That
    /// step needs quadratic space if the ranges overlap. This method therefore never deletes overlapping ranges, and it
    /// deletes small numbers of timestamps individually.
    /// </remarks>
    public void Compact(Revision compacted)
    {
        if (Newest is not { } newest)
            return;
        var end = newest.Revision < compacted ? newest.Revision : compacted;
        if (end <= deletedBelow)
            return;
        var from = MetaKeys.RevisionTime(deletedBelow.Value);
        var to = MetaKeys.RevisionTime(end.Value);
        var stored = engine.Scan(Table.Meta, from, to).Select(row => row.Key);
        var pending = unwritten
            .Where(revision => revision >= deletedBelow && revision < end)
            .Select(revision => MetaKeys.RevisionTime(revision.Value));
        var keys = stored.Concat(pending).Take(MaxSingleDeletions + 1).ToList();
        if (keys.Count > MaxSingleDeletions)
            batch.Writes.DeleteRange(Table.Meta, from, to);
        else
            keys.ForEach(key => batch.Writes.Delete(Table.Meta, key));
        deletedBelow = end;
    }
}
