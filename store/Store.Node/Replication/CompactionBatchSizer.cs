namespace Store.Node.Replication;

/// <summary>
/// Chooses how many rows one compaction step visits, from the duration of recent steps. A busy member takes shorter
/// steps, but still one per turn, or compaction would never finish.
/// </summary>
sealed class CompactionBatchSizer
{
    const int RowsMin = 16;
    const int RowsMax = 5_000;
    static readonly TimeSpan Idle = TimeSpan.FromMilliseconds(3);
    static readonly TimeSpan Busy = TimeSpan.FromMilliseconds(0.5);

    /// <summary>At first a guess on the slow side.</summary>
    TimeSpan row = TimeSpan.FromMicroseconds(20);

    public int Rows(bool busy) => (int)Math.Clamp((busy ? Busy : Idle) / row, RowsMin, RowsMax);

    /// <summary>Follows a slower row at once, and a faster one by and by.</summary>
    public void Took(int rows, TimeSpan step)
    {
        var latest = step / rows;
        row = latest > row ? latest : row + (latest - row) / 8;
        row = TimeSpan.FromTicks(Math.Max(row.Ticks, 1));
    }
}
