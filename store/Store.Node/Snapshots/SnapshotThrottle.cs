using Store.Telemetry.Throttling;

namespace Store.Node.Snapshots;

/// <summary>
/// Limits the rate at which a snapshot is sent. An idle member sends at full speed, whereas a busy member leaves most
/// of its CPU and disk bandwidth to clients. The send rate always stays several times higher than the write rate.
/// Otherwise, successive rounds of the snapshot would not get smaller.
/// </summary>
/// <param name="written">Returns the total number of entries and bytes that the member has applied.</param>
sealed class SnapshotThrottle(Func<(ulong Entries, long Bytes)> written, int cpuCount, TimeProvider time)
{
    const double BusyEntriesPerSecond = 1_000;

    /// <summary>The base rate per CPU. Sending and receiving at this rate uses about a tenth of a CPU.</summary>
    const double BytesPerSecondPerCpu = 32 << 20;

    const double WriteRateFactor = 4;

    /// <summary>
    /// The window over which the write rate is measured. The send rate is based on the writes in the previous window.
    /// During the first window, the member is assumed to be busy.
    /// </summary>
    static readonly TimeSpan Window = TimeSpan.FromMilliseconds(250);

    readonly TokenBucket bucket = TokenBucket.ForBytes(BytesPerSecondPerCpu * cpuCount, burst: Window, time);
    long windowStart = time.GetTimestamp();
    (ulong Entries, long Bytes) before = written();

    /// <summary>Returns how long to wait after sending <paramref name="bytes"/> bytes.</summary>
    public TimeSpan WaitAfter(long bytes)
    {
        if (time.GetElapsedTime(windowStart) is var elapsed && elapsed >= Window)
        {
            var now = written();
            var isBusy = (double)now.Entries - before.Entries >= BusyEntriesPerSecond * elapsed.TotalSeconds;
            var writeRate = (now.Bytes - before.Bytes) / elapsed.TotalSeconds;
            bucket.Rate = isBusy ? Math.Max(BytesPerSecondPerCpu * cpuCount, WriteRateFactor * writeRate) : 0;
            windowStart = time.GetTimestamp();
            before = now;
        }
        return bucket.Reserve(bytes);
    }
}
