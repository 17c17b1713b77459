using Store.Telemetry.Throttling;

namespace Store.Rpc.FlowControl;

/// <summary>
/// Limits a tenant with a high write rate to one write at a time while tenants with low rates are active. Fair queuing
/// alone would let it saturate the disk and the CPU, which raises the latency of all tenants. With one write in flight,
/// its rate adapts to the hardware and falls as latency rises. This class is thread-safe.
/// </summary>
public sealed class BulkWrites(TimeProvider time)
{
    /// <summary>The sustained rate, in request cost units per second, above which writes count as bulk.</summary>
    const int LightRate = 20;
    static readonly TimeSpan LightBurst = TimeSpan.FromSeconds(10);
    static readonly TimeSpan ActivityWindow = TimeSpan.FromMilliseconds(200);

    /// <summary>How long a tenant is not considered light after a bulk write.</summary>
    static readonly TimeSpan BulkMemory = TimeSpan.FromSeconds(1);

    readonly Lock gate = new();
    (TenantShare? Share, long At) latestLight;

    /// <summary>The latest light write of a tenant other than that of <see cref="latestLight"/>.</summary>
    long? otherLightAt;

    /// <summary>The limiter that allows each tenant one bulk write at a time.</summary>
    public FairLimiter Limiter { get; } =
        new(new FairLimits(PerClient: 1, PerClientContended: 1, Total: int.MaxValue, ContentionWindow: 0), time);

    /// <summary>Records a write and returns whether it must acquire a permit from <see cref="Limiter"/>.</summary>
    /// <param name="cost">See <see cref="FlowController.RequestCost"/>.</param>
    public bool ShouldThrottle(TenantShare share, long cost)
    {
        var now = time.GetTimestamp();
        lock (gate)
        {
            var bucket = share.LightWrites ??= TokenBucket.Full(LightRate, LightBurst, time);
            if (bucket.Reserve(0) > TimeSpan.Zero)
            {
                share.LastBulkWrite = now;
                var lightAt = latestLight.Share == share ? otherLightAt : latestLight.At;
                return lightAt is { } at && time.GetElapsedTime(at, now) < ActivityWindow;
            }
            bucket.Reserve(cost);
            if (share.LastBulkWrite is { } bulk && time.GetElapsedTime(bulk, now) < BulkMemory)
                return false;
            if (latestLight.Share is not null && latestLight.Share != share)
                otherLightAt = latestLight.At;
            latestLight = (share, now);
            return false;
        }
    }
}
