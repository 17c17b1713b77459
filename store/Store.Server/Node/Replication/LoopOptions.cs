namespace Store.Server;

/// <param name="TickInterval">The heartbeat interval.</param>
/// <param name="RequestTimeout">The longest a question to another member may take.</param>
sealed record LoopOptions(TimeSpan TickInterval, TimeSpan RequestTimeout, int RequestBytesMax)
{
    public TimeSpan ElectionTimeout { get; init; } = 10 * TickInterval;

    public int QueuedRequestsMax { get; init; } = 10_000;

    public long QueuedBytesMax { get; init; } = 64 << 20;

    /// <summary>A longer apply is logged (--warning-apply-duration).</summary>
    public TimeSpan SlowApply { get; init; } = TimeSpan.FromMilliseconds(100);
}
