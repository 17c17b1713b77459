namespace Store.State.Mvcc;

/// <summary>
/// Determines for a scan in revision order which rows survive a compaction: the row of each key that was current at the
/// compacted revision, unless it is an older tombstone, and all later rows.
/// </summary>
/// <remarks>
/// Looking up each row's key would miss the CPU cache several times per row. Instead, a walk over the index collects
/// the surviving IDs, which are sorted and merged with the scan. A large index is walked once for each of a few windows
/// of revisions, so that the IDs need only about 4 bytes per key.
/// </remarks>
/// <param name="minWindow">The number of IDs below which another walk is not worth the memory that it saves.</param>
sealed class SurvivingRows(IndexNode root, long compacted, int minWindow = 128 << 10)
{
    const int MaxWindows = 4;
    const int SamplesPerWindow = 4 << 10;

    static readonly RowId End = RowId.FirstOf(long.MaxValue);

    /// <summary>The sorted IDs below <see cref="windowEnd"/>. The scan has passed those before the position.</summary>
    readonly List<RowId> window = [];
    int position;
    RowId windowEnd;
    List<RowId>? windowEnds;

    int WindowSize => Math.Max(minWindow, root.Entries / MaxWindows + 1);

    /// <summary>Returns whether a row survives. The IDs must ascend from call to call.</summary>
    public bool Contains(RowId id)
    {
        if (id.Main.Value > compacted)
            return true;
        if (id.CompareTo(windowEnd) >= 0)
            StartWindow(id);
        while (position < window.Count && window[position].CompareTo(id) < 0)
            position++;
        return position < window.Count && window[position] == id;
    }

    void StartWindow(RowId first)
    {
        windowEnds ??= EstimateWindowEnds();
        windowEnd = windowEnds.First(end => end.CompareTo(first) > 0);
        // The margin covers the error of the estimate.
        window.EnsureCapacity(Math.Min(root.Entries, WindowSize + WindowSize / 8));
        Collect(first, windowEnd, stride: 1);
    }

    List<RowId> EstimateWindowEnds()
    {
        if (root.Entries <= WindowSize)
            return [End];
        var stride = Math.Max(1, WindowSize / SamplesPerWindow);
        Collect(RowId.None, End, stride);
        return [.. window.Chunk(WindowSize / stride + 1).Skip(1).Select(samples => samples[0]), End];
    }

    void Collect(RowId from, RowId to, int stride)
    {
        window.Clear();
        position = 0;
        var collector = new Collector(window, compacted, from, to, stride);
        IndexReader.Walk(root, new([], [0]), long.MinValue, descending: false, ref collector);
        window.Sort();
    }

    /// <summary>Collects one in <paramref name="stride"/> of the surviving IDs in [from, to).</summary>
    struct Collector(List<RowId> ids, long compacted, RowId from, RowId to, int stride) : IEntryVisitor
    {
        int skipped;

        public bool Visit(in KeyEntry entry)
        {
            var survives = entry.TryAt(compacted, out var id) || (!id.IsNone && id.Main.Value == compacted);
            if (survives && id.CompareTo(from) >= 0 && id.CompareTo(to) < 0 && ++skipped == stride)
            {
                ids.Add(id);
                skipped = 0;
            }
            return true;
        }
    }
}
