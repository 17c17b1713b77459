namespace Store.Telemetry.Throttling;

/// <summary>Exponential backoff: the delay doubles from <paramref name="First"/> to <paramref name="Max"/>.</summary>
/// <param name="Jitter">Each delay is extended by a random fraction of itself, up to this one, so that processes do
/// not retry in lockstep.</param>
public sealed record Backoff(TimeSpan First, TimeSpan Max, double Jitter = 0.25)
{
    /// <param name="retry">0 for the first retry.</param>
    public TimeSpan Delay(int retry) =>
        TimeSpan.FromSeconds(Math.Min(Max.TotalSeconds, First.TotalSeconds * Math.Pow(2, Math.Min(retry, 62))))
        * (1 + Jitter * Random.Shared.NextDouble());
}
