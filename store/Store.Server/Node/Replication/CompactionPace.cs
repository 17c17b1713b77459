namespace Store.Server;

/// <summary>
/// How many rows compaction looks at in one step. Rows differ in size, and disks in speed, so a step is as long as its
/// time allows, by what the last ones took. Beside requests it still gets its share of each turn: otherwise a busy
/// member would never come to the end.
/// </summary>
sealed class CompactionPace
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
