using Operator.Api;

namespace Operator.Controller.Informers;

/// <summary>
/// Implements the liveness check, which fails if a watch is stuck although the API server is reachable.
/// </summary>
/// <remarks>
/// During an API server outage, all watches are idle and a restart does not help. It would even be harmful, because the
/// restart backoff could keep the operator down after the API server has recovered.
/// </remarks>
/// <param name="sinceSuccess">Returns the time since the last successful request to the API server.</param>
sealed class WatchHealth(IReadOnlyList<IReflector> reflectors, Func<TimeSpan> sinceSuccess, TimeProvider time)
{
    static readonly TimeSpan IdleTimeout = Reflector<StoreCluster>.IdleTimeout;

    /// <summary>The time that an idle watch is given to recover before the check fails.</summary>
    static readonly TimeSpan MaxIdleTime = 3 * IdleTimeout;

    /// <summary>
    /// How long there must be no activity before the API server is considered unreachable. This is twice as long as a
    /// healthy watch can be idle.
    /// </summary>
    static readonly TimeSpan OutageAfter = 2 * IdleTimeout;

    /// <summary>
    /// How long the API server may be unreachable before the liveness check fails. A restart can help in this case,
    /// because the operator reads the API server's certificates only at startup. One restart per hour does not trigger
    /// the kubelet's backoff.
    /// </summary>
    static readonly TimeSpan MaxOutage = TimeSpan.FromHours(1);

    /// <summary>
    /// The timestamp at which the API server was last seen to be unreachable, or at which the process started.
    /// </summary>
    long lastOutageAt = time.GetTimestamp();

    /// <summary>Runs the check. It must be called every few seconds.</summary>
    /// <returns><c>null</c> if the operator is healthy; otherwise a description of the problem.</returns>
    public string? Check()
    {
        var sinceContact = reflectors.Select(reflector => reflector.IdleTime).Append(sinceSuccess()).Min();
        if (sinceContact > OutageAfter)
        {
            Interlocked.Exchange(ref lastOutageAt, time.GetTimestamp());
            return sinceContact > MaxOutage
                ? $"the API server has been unreachable for {sinceContact.TotalMinutes:0} minutes"
                : null;
        }

        return
            time.GetElapsedTime(Interlocked.Read(ref lastOutageAt)) > MaxIdleTime
            && reflectors.FirstOrDefault(reflector => reflector.IdleTime > MaxIdleTime) is { } silent
            ? $"the watch of {silent.Kind} has received no events for {silent.IdleTime.TotalSeconds:0} s"
            : null;
    }
}
