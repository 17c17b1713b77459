namespace Store.Telemetry.Throttling;

/// <summary>A thread-safe rate limiter for log messages and for bytes that are read, written or sent.</summary>
/// <remarks>
/// The token bucket in System.Threading.RateLimiting is not used because it does not accept a
/// <see cref="TimeProvider"/> and rejects a cost above its capacity.
/// </remarks>
public sealed class TokenBucket
{
    /// <summary>The burst size of <see cref="ForLogLines"/>.</summary>
    public const int LogBurst = 60;

    /// <summary>
    /// The shortest delay for which a timer is used. Shorter delays accumulate until they reach this value.
    /// </summary>
    static readonly TimeSpan MinDelay = TimeSpan.FromMilliseconds(2);

    readonly Lock gate = new();
    readonly double capacity;
    readonly TimeProvider time;

    /// <summary>
    /// The available tokens. The value is negative after <see cref="Reserve"/> has borrowed from future refills.
    /// </summary>
    double tokens;
    long refilledAt;
    int rejectedSinceAcquired;

    TokenBucket(double rate, double capacity, double tokens, TimeProvider time) =>
        (Rate, this.capacity, this.tokens, this.time, refilledAt) = (rate, capacity, tokens, time, time.GetTimestamp());

    public static TokenBucket Unlimited { get; } = new(0, 0, 0, TimeProvider.System);

    /// <summary>The refill rate in tokens per second. If it is 0, <see cref="Reserve"/> never delays.</summary>
    public double Rate { get; set; }

    /// <summary>
    /// Creates a limiter for log messages, so that remote clients cannot fill the disk by triggering them. After an
    /// initial burst, the limiter allows one line per second, or about 20 MB per day.
    /// </summary>
    public static TokenBucket ForLogLines(TimeProvider time) => new(1, LogBurst, LogBurst, time);

    /// <summary>Creates a limiter that allows one event immediately and then one per interval.</summary>
    public static TokenBucket OncePer(TimeSpan interval, TimeProvider time) =>
        new(1 / interval.TotalSeconds, 1, 1, time);

    /// <summary>Creates a limiter for a byte rate.</summary>
    /// <param name="burst">The burst size, expressed as the time that it takes to accumulate at the given rate.</param>
    public static TokenBucket ForBytes(double bytesPerSecond, TimeSpan burst, TimeProvider time) =>
        new(bytesPerSecond, bytesPerSecond * burst.TotalSeconds, 0, time);

    /// <summary>Creates a limiter like <see cref="ForBytes"/> whose burst is available immediately.</summary>
    public static TokenBucket Full(double bytesPerSecond, TimeSpan burst, TimeProvider time) =>
        new(bytesPerSecond, bytesPerSecond * burst.TotalSeconds, bytesPerSecond * burst.TotalSeconds, time);

    public bool TryAcquire() => TryAcquire(out _);

    /// <summary>Acquires one token if one is available.</summary>
    /// <param name="rejected">The number of calls that were rejected since the last successful call.</param>
    public bool TryAcquire(out int rejected)
    {
        lock (gate)
        {
            Refill();
            rejected = rejectedSinceAcquired++;
            if (tokens < 1)
                return false;
            tokens = tokens - 1;
            rejectedSinceAcquired = 0;
            return true;
        }
    }

    /// <summary>
    /// Reserves tokens even if they are not yet available, and returns how long the caller must wait to stay within the
    /// rate.
    /// </summary>
    public TimeSpan Reserve(long cost)
    {
        if (Rate == 0)
            return TimeSpan.Zero;
        lock (gate)
        {
            Refill();
            tokens -= cost;
            var delay = TimeSpan.FromSeconds(-tokens / Rate);
            return delay < MinDelay ? TimeSpan.Zero : delay;
        }
    }

    public Task WaitAsync(long cost, CancellationToken cancellationToken) =>
        Task.Delay(Reserve(cost), time, cancellationToken);

    /// <summary>Blocks until the tokens are available. Do not call this method on a thread pool thread.</summary>
    public void Wait(long cost, CancellationToken cancellationToken) =>
        WaitAsync(cost, cancellationToken).GetAwaiter().GetResult();

    void Refill()
    {
        var now = time.GetTimestamp();
        tokens = Math.Min(capacity, tokens + Rate * time.GetElapsedTime(refilledAt, now).TotalSeconds);
        refilledAt = now;
    }
}
