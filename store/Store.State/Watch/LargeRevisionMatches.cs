using Store.State.Mvcc;

namespace Store.State.Watch;

/// <summary>
/// Matches a <see cref="LargeRevision"/> against the watchers of one stream. It keeps only where each group's events
/// begin and end, and they are read again as they are sent.
/// </summary>
sealed class LargeRevisionMatches(Revision revision, LargeRevision events, IEventHistory history)
{
    /// <summary>The number of different ranges that may match each event, on average.</summary>
    const int MaxOverlap = 8;

    readonly Dictionary<(WatcherGroup Group, bool IsDelete), (int First, int Last)> subs = [];

    public Revision Revision => revision;

    /// <summary>Reads the revision once. Returns <c>false</c> if the ranges overlap too often.</summary>
    /// <param name="spareMatches">The number of matches that are allowed regardless of the overlap.</param>
    public bool TryCollect(WatcherSet watchers, long spareMatches)
    {
        List<WatcherGroup> matched = [];
        foreach (var stored in events)
        {
            matched.Clear();
            watchers.Match(stored.Key.Span, matched);
            spareMatches += MaxOverlap - matched.Count;
            if (spareMatches < 0)
                return false;
            foreach (var group in matched)
            {
                var first = subs.TryGetValue((group, stored.IsDelete), out var known) ? known.First : stored.Id.Sub;
                subs[(group, stored.IsDelete)] = (first, stored.Id.Sub);
            }
        }
        return true;
    }

    /// <summary>Returns the events of a watcher, or <c>null</c> if it has none.</summary>
    public LazyList<WatchEvent>? For(Watcher watcher)
    {
        var puts = SubsOf(watcher, isDelete: false);
        var deletions = SubsOf(watcher, isDelete: true);
        if (watcher.Next > revision || (puts ?? deletions) is not { } some)
            return null;
        var other = deletions ?? some;
        var withPrevious = watcher.PrevKv && revision > CompactedFor(watcher);
        return new(Read(watcher, Math.Min(some.First, other.First), Math.Max(some.Last, other.Last), withPrevious));
    }

    static bool Accepts(Watcher watcher, bool isDelete) =>
        !watcher.Filter.HasFlag(isDelete ? WatchFilter.NoDelete : WatchFilter.NoPut);

    static bool Contains(WatchRange range, StoredEvent stored) =>
        new KeyRange(range.Key, range.RangeEnd).Contains(stored.Key.Span);

    (int First, int Last)? SubsOf(Watcher watcher, bool isDelete) =>
        Accepts(watcher, isDelete) && subs.TryGetValue((watcher.Group, isDelete), out var found) ? found : null;

    Revision CompactedFor(Watcher watcher) =>
        history.CompactedIn(watcher.Group.Range.Key, watcher.Group.Range.RangeEnd);

    IEnumerable<WatchEvent> Read(Watcher watcher, int firstSub, int lastSub, bool withPrevious)
    {
        foreach (var stored in events.Between(firstSub, lastSub))
        {
            if (!Accepts(watcher, stored.IsDelete) || !Contains(watcher.Group.Range, stored))
                continue;
            var previous = withPrevious ? history.Previous(stored) : null;
            // A compaction at the revision itself removes the previous values.
            if (withPrevious && previous is null && !stored.IsCreate && revision <= CompactedFor(watcher))
                throw new EventsLostException();
            ThrowIfCompacted(watcher);
            yield return new WatchEvent(stored, previous);
        }
        ThrowIfCompacted(watcher);
    }

    void ThrowIfCompacted(Watcher watcher)
    {
        if (revision < CompactedFor(watcher))
            throw new EventsLostException();
    }
}
