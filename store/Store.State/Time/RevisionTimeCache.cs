using Store.State.Mvcc;

namespace Store.State.Time;

/// <summary>
/// Looks up the times of many revisions in any order. Adjacent revisions share a timestamp (see
/// <see cref="RevisionTimeReader"/>), so a million changes within one minute need only 60 lookups.
/// </summary>
/// <param name="compacted">The compacted revision. Timestamps of earlier revisions have been deleted.</param>
/// <param name="nowMs">The time to report for recent revisions that have no timestamp yet.</param>
sealed class RevisionTimeCache(RevisionTimeReader times, long compacted, long nowMs)
{
    const int MaxEntries = 4096;

    /// <summary>
    /// The cached timestamps, indexed by revision. Each entry also records the lowest revision that the timestamp is
    /// known to cover.
    /// </summary>
    readonly SortedList<long, (long From, long TimeMs)> known = [];

    /// <summary>Returns the time of a revision in Unix milliseconds, or zero if it is unknown.</summary>
    public long TimeOf(Revision revision)
    {
        if (revision.Value < compacted)
            return 0;
        var at = LowerBound(revision.Value);
        if (at < known.Count && known.GetValueAtIndex(at).From <= revision.Value)
            return known.GetValueAtIndex(at).TimeMs;
        var pair = times.From(revision);
        // Without any timestamp, the next one will be the first, which dates nothing.
        var time = pair is null && times.From(Revision.None) is null ? 0 : RevisionTimeReader.TimeOf(pair, nowMs) ?? 0;
        if (known.Count == MaxEntries)
            known.Clear();
        known[pair?.Revision.Value ?? long.MaxValue] = (revision.Value, time);
        return time;
    }

    int LowerBound(long revision)
    {
        var low = 0;
        var high = known.Count;
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            if (known.GetKeyAtIndex(middle) < revision)
                low = middle + 1;
            else
                high = middle;
        }
        return low;
    }
}
