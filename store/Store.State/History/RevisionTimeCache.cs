namespace Store.State;

/// <summary>
/// Looks up the times of many revisions in any order. Adjacent revisions share a pair of <see
/// cref="RevisionTimeReader"/>, so a million changes within a minute take 60 lookups.
/// </summary>
/// <param name="compacted">The times of earlier revisions are gone.</param>
/// <param name="nowMs">For a revision of the last second.</param>
sealed class RevisionTimeCache(RevisionTimeReader times, long compacted, long nowMs)
{
    const int KnownMax = 4096;

    /// <summary>By the revision of their pair: from which revision on it holds, as far as it was asked.</summary>
    readonly SortedList<long, (long From, long TimeMs)> known = [];

    /// <summary>Zero where nobody knows.</summary>
    public long Of(Revision revision)
    {
        if (revision.Value < compacted)
            return 0;
        var at = FirstFrom(revision.Value);
        if (at < known.Count && known.GetValueAtIndex(at).From <= revision.Value)
            return known.GetValueAtIndex(at).TimeMs;
        var pair = times.From(revision);
        var time = RevisionTimeReader.Of(pair, nowMs) ?? 0;
        if (known.Count == KnownMax)
            known.Clear();
        known[pair?.Revision.Value ?? long.MaxValue] = (revision.Value, time);
        return time;
    }

    int FirstFrom(long revision)
    {
        var (low, high) = (0, known.Count);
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
