namespace Store.Telemetry.Throttling;

/// <summary>A thread-safe rate limiter for log lines and for the bytes that background work reads or sends.</summary>
/// <remarks>The token bucket of System.Threading.RateLimiting does not accept a <see cref="TimeProvider"/>, and rejects
/// a cost above its capacity.</remarks>
public sealed class TokenBucket
{
    /// <summary>How many lines <see cref="ForLogLines"/> allows at once.</summary>
    public const int LogBurst = 60;

    /// <summary>Shorter delays are not worth a timer. They add up until they are.</summary>
    static readonly TimeSpan DelayMin = TimeSpan.FromMilliseconds(2);

    readonly Lock gate = new();
    readonly double capacity;
    readonly TimeProvider time;

    /// <summary>Negative while a caller of <see cref="Reserve"/> is in debt.</summary>
    double tokens;
    long refilledAt;
    int rejectedSinceAcquired;

    TokenBucket(double rate, double capacity, double tokens, TimeProvider time) =>
        (Rate, this.capacity, this.tokens, this.time, refilledAt) = (rate, capacity, tokens, time, time.GetTimestamp());

    public static TokenBucket Unlimited { get; } = new(0, 0, 0, TimeProvider.System);

    /// <summary>Tokens per second. With 0, <see cref="Reserve"/> never delays.</summary>
    public double Rate { get; set; }

    /// <summary>Allows a burst, then one line per second, so that remote clients cannot fill the disk with log lines.
    /// That is about 20 MB a day.</summary>
    public static TokenBucket ForLogLines(TimeProvider time) => new(1, LogBurst, LogBurst, time);

    /// <summary>Allows one event immediately, then one per interval.</summary>
    public static TokenBucket OncePer(TimeSpan interval, TimeProvider time) =>
        new(1 / interval.TotalSeconds, 1, 1, time);

    /// <param name="burst">How much unused time a caller may make up for at full speed.</param>
    public static TokenBucket ForBytes(double bytesPerSecond, TimeSpan burst, TimeProvider time) =>
        new(bytesPerSecond, bytesPerSecond * burst.TotalSeconds, 0, time);

    public bool TryAcquire() => TryAcquire(out _);

    /// <param name="rejected">How many calls were rejected since the last successful one.</param>
    public bool TryAcquire(out int rejected)
    {
        lock (gate)
        {
            Refill();
            rejected = rejectedSinceAcquired++;
            if (tokens < 1)
                return false;
            (tokens, rejectedSinceAcquired) = (tokens - 1, 0);
            return true;
        }
    }

    /// <summary>Takes tokens on credit, and returns how long the caller must wait to stay within the rate.</summary>
    public TimeSpan Reserve(long cost)
    {
        if (Rate == 0)
            return TimeSpan.Zero;
        lock (gate)
        {
            Refill();
            tokens -= cost;
            var delay = TimeSpan.FromSeconds(-tokens / Rate);
            return delay < DelayMin ? TimeSpan.Zero : delay;
        }
    }

    public Task WaitAsync(long cost, CancellationToken cancellationToken) =>
        Task.Delay(Reserve(cost), time, cancellationToken);

    /// <summary>Blocks the thread, which must not belong to the thread pool.</summary>
    public void Wait(long cost, CancellationToken cancellationToken) =>
        WaitAsync(cost, cancellationToken).GetAwaiter().GetResult();

    void Refill()
    {
        var now = time.GetTimestamp();
        tokens = Math.Min(capacity, tokens + Rate * time.GetElapsedTime(refilledAt, now).TotalSeconds);
        refilledAt = now;
    }
}
