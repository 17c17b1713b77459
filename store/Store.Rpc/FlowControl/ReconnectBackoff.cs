namespace Store.Rpc.FlowControl;

/// <summary>
/// Limits the reconnect rate of clients whose connections the member closes with GOAWAY. This class is thread-safe.
/// </summary>
/// <remarks>
/// A gRPC client reconnects without a backoff after GOAWAY. While its endpoint still leads to this member, the TLS
/// handshakes of one API server would occupy a whole CPU. A connection therefore stays open for a minimum time. That
/// time starts at zero, so that a short switchover is not prolonged, and grows while clients keep returning.
/// </remarks>
sealed class ReconnectBackoff(TimeProvider time)
{
    /// <summary>The initial backoff that gRPC specifies for failed connections.</summary>
    static readonly TimeSpan MaxLifetime = TimeSpan.FromSeconds(1);
    static readonly TimeSpan ResetAfter = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The ratio of a connection's minimum lifetime to the time for which the member has been rejecting clients.
    /// </summary>
    const double Ratio = 0.25;

    readonly Lock gate = new();
    (long First, long Last)? closes;

    /// <summary>Records that a client is rejected, and returns how long its connection must stay open.</summary>
    /// <param name="openedAt">The timestamp at which the connection was established.</param>
    public TimeSpan NextDelay(long openedAt)
    {
        lock (gate)
        {
            var now = time.GetTimestamp();
            var first = closes is { } run && time.GetElapsedTime(run.Last, now) < ResetAfter ? run.First : now;
            closes = (first, now);
            var lifetime = Math.Min((Ratio * time.GetElapsedTime(first, now)).Ticks, MaxLifetime.Ticks);
            return new(Math.Max(0, lifetime - time.GetElapsedTime(openedAt, now).Ticks));
        }
    }
}
