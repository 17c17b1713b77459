namespace Store.Node.Loop;

/// <summary>
/// Chooses the number of rows per compaction step based on the duration of recent steps. A busy member uses shorter
/// steps, but it still runs one step per loop iteration so that compaction eventually finishes.
/// </summary>
sealed class CompactionBatchSizer
{
    const int MinRows = 16;
    const int MaxRows = 5_000;
    static readonly TimeSpan IdleStepDuration = TimeSpan.FromMilliseconds(3);
    static readonly TimeSpan BusyStepDuration = TimeSpan.FromMilliseconds(0.5);

    /// <summary>The estimated time per row, which starts with a conservative value.</summary>
    TimeSpan timePerRow = TimeSpan.FromMicroseconds(20);

    public int NextBatchSize(bool busy) =>
        (int)Math.Clamp((busy ? BusyStepDuration : IdleStepDuration) / timePerRow, MinRows, MaxRows);

    /// <summary>
    /// Updates the estimate after a step. The estimate increases immediately and decreases gradually.
    /// </summary>
    public void Record(int rows, TimeSpan step)
    {
        var latest = step / rows;
        timePerRow = latest > timePerRow ? latest : timePerRow + (latest - timePerRow) / 8;
        timePerRow = TimeSpan.FromTicks(Math.Max(timePerRow.Ticks, 1));
    }
}
