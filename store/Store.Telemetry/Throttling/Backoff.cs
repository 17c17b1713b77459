namespace Store.Telemetry.Throttling;

/// <summary>
/// Computes exponential backoff delays, which double from <paramref name="First"/> up to <paramref name="Max"/>.
/// </summary>
/// <param name="Jitter">
/// The maximum random fraction by which each delay is extended, so that processes do not retry in lockstep.
/// </param>
public sealed record Backoff(TimeSpan First, TimeSpan Max, double Jitter = 0.25)
{
    /// <summary>Returns the delay before a retry.</summary>
    /// <param name="retry">The zero-based retry number.</param>
    public TimeSpan Delay(int retry) =>
        TimeSpan.FromSeconds(Math.Min(Max.TotalSeconds, First.TotalSeconds * Math.Pow(2, Math.Min(retry, 62))))
        * (1 + Jitter * Random.Shared.NextDouble());
}
