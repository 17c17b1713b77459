namespace Store.State.Mvcc;

/// <summary>
/// Determines for a scan in revision order which rows survive a compaction: the row of each key that was current at the
/// compacted revision, unless it is an older tombstone, and all later rows.
/// </summary>
/// <remarks>
/// Looking up each row's key would miss the CPU cache several times per row. Instead, the surviving IDs are merged with
/// the scan.
/// </remarks>
/// <param name="minWindow">See <see cref="OrderedRows.MinWindow"/>.</param>
sealed class SurvivingRows(IndexRoot root, long compacted, int minWindow = 128 << 10) : IDisposable
{
    readonly IEnumerator<RowId> ids = new OrderedRows(root, KeySpan.All, (in entry) =>
        entry.TryAt(compacted, out var id) || (!id.IsNone && id.Main.Value == compacted) ? id : null
    )
    {
        MinWindow = minWindow,
    }
        .Ids()
        .GetEnumerator();

    /// <summary>Returns whether a row survives. The IDs must ascend from call to call.</summary>
    public bool Contains(RowId id)
    {
        if (id.Main.Value > compacted)
            return true;
        while (ids.Current.CompareTo(id) < 0)
            if (!ids.MoveNext())
                return false;
        return ids.Current == id;
    }

    public void Dispose() => ids.Dispose();
}
