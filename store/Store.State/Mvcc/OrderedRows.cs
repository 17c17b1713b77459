namespace Store.State.Mvcc;

/// <summary>Returns the row to select from a key's entry, or <c>null</c> for none.</summary>
delegate RowId? RowSelector(in KeyEntry entry);

/// <summary>Lists one row of each key in storage order, in bounded memory.</summary>
/// <remarks>
/// A walk over the index collects the IDs, which are then sorted. A large index is walked once for each of a few
/// windows of revisions, so that the IDs need only about 4 bytes per key.
/// </remarks>
sealed class OrderedRows(IndexRoot root, KeySpan keys, RowSelector select)
{
    const int MaxWindows = 4;
    const int SamplesPerWindow = 4 << 10;

    static readonly RowId End = RowId.FirstOf(long.MaxValue);

    /// <summary>The number of IDs below which another walk is not worth the memory that it saves.</summary>
    public int MinWindow { get; init; } = 128 << 10;

    /// <summary>Lets the walks skip keys that have not changed after this revision.</summary>
    public long ChangedAfter { get; init; } = -1;

    public IEnumerable<RowId> Ids()
    {
        var entries = (int)IndexReader.CountEntries(root, keys.Range);
        var windowSize = Math.Max(MinWindow, entries / MaxWindows + 1);
        var ends = entries <= windowSize ? [End] : EstimateWindowEnds(windowSize);
        // The margin covers the error of the estimate.
        var window = new List<RowId>(ends.Count > 1 ? windowSize + windowSize / 8 : 0);
        var from = RowId.None;
        foreach (var end in ends)
        {
            foreach (var id in Collect(window, from, end, stride: 1))
                yield return id;
            from = end;
        }
    }

    List<RowId> EstimateWindowEnds(int windowSize)
    {
        var stride = Math.Max(1, windowSize / SamplesPerWindow);
        var samples = Collect([], RowId.None, End, stride);
        return [.. samples.Chunk(windowSize / stride + 1).Skip(1).Select(window => window[0]), End];
    }

    List<RowId> Collect(List<RowId> ids, RowId from, RowId to, int stride)
    {
        ids.Clear();
        var collector = new Collector(ids, select, from, to, stride);
        IndexReader.WalkChanged(root, keys.Range, ChangedAfter, ref collector);
        ids.Sort();
        return ids;
    }

    /// <summary>Collects one in <paramref name="stride"/> of the selected IDs in [from, to).</summary>
    struct Collector(List<RowId> ids, RowSelector select, RowId from, RowId to, int stride) : IEntryVisitor
    {
        int skipped;

        public bool Visit(in KeyEntry entry)
        {
            if (select(entry) is { } id && id.CompareTo(from) >= 0 && id.CompareTo(to) < 0 && ++skipped == stride)
            {
                ids.Add(id);
                skipped = 0;
            }
            return true;
        }
    }
}
