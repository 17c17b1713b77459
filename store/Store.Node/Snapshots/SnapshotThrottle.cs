using Store.Telemetry.Throttling;

namespace Store.Node.Snapshots;

/// <summary>
/// Chooses the rate at which a snapshot is sent. An idle member sends at full speed, and a busy one leaves most of its
/// CPU and disk to clients. The rate stays a multiple of the write rate, or the rounds of a snapshot would not shrink.
/// </summary>
/// <param name="written">Returns the totals that the member has applied so far.</param>
sealed class SnapshotThrottle(Func<(ulong Entries, long Bytes)> written, int processors, TimeProvider time)
{
    const double BusyEntriesPerSecond = 1_000;

    /// <summary>Sending and receiving at this rate takes about a tenth of a CPU.</summary>
    const double BytesPerSecondPerCpu = 32 << 20;

    const double WriteRateFactor = 4;

    /// <summary>The rate follows the writes of the previous window. The first window counts as busy.</summary>
    static readonly TimeSpan Window = TimeSpan.FromMilliseconds(250);

    readonly TokenBucket bucket = TokenBucket.ForBytes(BytesPerSecondPerCpu * processors, burst: Window, time);
    long windowStart = time.GetTimestamp();
    (ulong Entries, long Bytes) before = written();

    /// <summary>Returns how long to wait after sending so many bytes.</summary>
    public TimeSpan WaitAfter(long bytes)
    {
        if (time.GetElapsedTime(windowStart) is var elapsed && elapsed >= Window)
        {
            var now = written();
            var isBusy = (double)now.Entries - before.Entries >= BusyEntriesPerSecond * elapsed.TotalSeconds;
            var writeRate = (now.Bytes - before.Bytes) / elapsed.TotalSeconds;
            bucket.Rate = isBusy ? Math.Max(BytesPerSecondPerCpu * processors, WriteRateFactor * writeRate) : 0;
            (windowStart, before) = (time.GetTimestamp(), now);
        }
        return bucket.Reserve(bytes);
    }
}
