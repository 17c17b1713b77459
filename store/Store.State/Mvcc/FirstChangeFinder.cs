namespace Store.State.Mvcc;

/// <summary>Finds the first change of a key range in the key index, without reading any rows.</summary>
struct FirstChangeFinder(long from, long first) : IEntryVisitor
{
    /// <summary>The number of keys after which the search is abandoned. They take about a millisecond.</summary>
    const int MaxVisits = 10_000;

    long first = first;
    int visits;

    /// <summary>
    /// Returns a lower bound for the first revision at or after <paramref name="from"/> that changed the range. It is
    /// <paramref name="current"/> + 1 if the range has not changed.
    /// </summary>
    /// <param name="from">A revision that has not been compacted in the range.</param>
    public static long Find(IndexRoot root, KeyRange range, long from, long current)
    {
        var finder = new FirstChangeFinder(from, current + 1);
        IndexReader.WalkChanged(root, range, from - 1, ref finder);
        return Math.Max(from, finder.first);
    }

    public bool Visit(in KeyEntry entry)
    {
        if (++visits > MaxVisits)
            first = from;
        else if (entry.Main >= from)
        {
            var index = entry.Older.LastAt(from - 1) + 1;
            first = Math.Min(first, index < entry.Older.Count ? entry.Older[index].Main : entry.Main);
        }
        return first > from;
    }
}
