using Store.State.Mvcc;

namespace Store.State.Watch;

public sealed partial class WatchStream
{
    /// <summary>The maximum number of watchers whose ranges <see cref="SkipUnchanged"/> looks up.</summary>
    const int MaxSkippingWatchers = 64;

    /// <summary>
    /// Whether a lookup may save work. It does not after a previous lookup, or while the batches are full of matches.
    /// </summary>
    bool maySkip = true;

    /// <summary>
    /// Moves the cursors that would read from disk to the first revision that changed their ranges. A watcher of a
    /// quiet range thus catches up without reading the events of all other ranges.
    /// </summary>
    public void SkipUnchanged(IEventHistory history)
    {
        if (!maySkip || !ReadsDisk(history))
            return;
        maySkip = false;
        if (IsOnDisk(next, history) && watchers.Count <= MaxSkippingWatchers)
            next = watchers
                .Values.Where(watcher => !watcher.CatchingUp)
                .Select(watcher => FirstChange(watcher, Max(next, watcher.Next)))
                .Aggregate(position.Next, Min);
        foreach (var watcher in catchingUp.Where(each => IsOnDisk(each.Next, history)).Take(MaxSkippingWatchers))
            watcher.Next = Min(position.Next, FirstChange(watcher, watcher.Next));

        Revision FirstChange(Watcher watcher, Revision from) =>
            history.FirstChangeIn(watcher.Group.Range.Key, watcher.Group.Range.RangeEnd, from);
    }

    static Revision Min(Revision a, Revision b) => a < b ? a : b;
}
