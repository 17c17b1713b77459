using Store.State.Mvcc;

namespace Store.State.Watch;

/// <summary>
/// The events of a revision that is read from disk a page at a time. A compaction beyond the revision can remove them
/// between two pages, so a reader must check the compaction point afterward.
/// </summary>
/// <param name="read">Returns the events from one sub revision up to and including another.</param>
sealed class LargeRevision(Func<int, int, IEnumerable<StoredEvent>> read)
    : LazyList<StoredEvent>(read(0, int.MaxValue - 1))
{
    /// <summary>The number of events, and their size in bytes, above which a revision is large.</summary>
    public const int MinEvents = 4_096,
        MinBytes = 2 << 20;

    public IEnumerable<StoredEvent> Between(int firstSub, int lastSub) => read(firstSub, lastSub);
}
