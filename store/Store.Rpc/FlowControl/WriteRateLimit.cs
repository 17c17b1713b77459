using Store.Telemetry.Throttling;

namespace Store.Rpc.FlowControl;

/// <summary>
/// Delays the writes that exceed a byte rate, and rejects them if too many are waiting. A write waits only for the cost
/// of earlier writes, so a write of any size can be admitted. This class is thread-safe.
/// </summary>
public sealed class WriteRateLimit(TimeProvider time)
{
    /// <summary>
    /// The period over which unused capacity accumulates, so that bursts such as a rollout are not slowed.
    /// </summary>
    public static readonly TimeSpan Burst = TimeSpan.FromSeconds(30);

    /// <summary>The longest delay. It is well below the 60 s after which an API server abandons a request.</summary>
    public static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(15);

    public const int MaxWaiting = 1_000;

    readonly Lock gate = new();
    TokenBucket bucket = TokenBucket.Unlimited;
    int waiting;

    public long AdmittedBytes { get; private set; }

    public long Delayed { get; private set; }

    public long Rejected { get; private set; }

    /// <summary>
    /// Charges a write and returns its delay, or <c>null</c> if it is rejected. Pass a positive delay to
    /// <see cref="WaitAsync"/>.
    /// </summary>
    /// <param name="bytesPerSecond">The current limit. A changed limit starts with a full burst.</param>
    /// <param name="canWait">Whether the caller has the memory to keep a waiting write.</param>
    public TimeSpan? Reserve(long cost, long bytesPerSecond, bool canWait = true)
    {
        lock (gate)
        {
            if (bucket.Rate != bytesPerSecond)
                bucket = TokenBucket.Full(bytesPerSecond, Burst, time);
            var delay = bucket.Reserve(0);
            if (delay > TimeSpan.Zero && (delay > MaxDelay || waiting >= MaxWaiting || !canWait))
            {
                Rejected++;
                return null;
            }
            Charge(cost);
            if (delay > TimeSpan.Zero)
            {
                waiting++;
                Delayed++;
            }
            return delay;
        }
    }

    /// <summary>Waits for a reserved write. If the wait is canceled, the cost is refunded.</summary>
    public async Task WaitAsync(TimeSpan delay, long cost, CancellationToken cancellationToken)
    {
        var wait = Task.Delay(delay, time, cancellationToken);
        await wait.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (gate)
        {
            waiting--;
            if (wait.IsCanceled)
                bucket.Reserve(-cost);
        }
        await wait;
    }

    /// <summary>Charges a cost that was not known when the write was admitted. Later writes wait for it.</summary>
    public void Charge(long cost)
    {
        lock (gate)
        {
            bucket.Reserve(cost);
            AdmittedBytes += cost;
        }
    }
}
