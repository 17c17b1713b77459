using Operator.Api;

namespace Operator.Controller.Informers;

/// <summary>Whether the operator is ill, so that Kubernetes restarts it: a watch hears nothing although the API server
/// speaks.</summary>
/// <remarks>While the API server is away, everything is silent and a restart does not help. It would harm: Kubernetes
/// waits longer before each next start, and the operator would not run when the API server is back.</remarks>
/// <param name="sinceSuccess">How long ago a request to the API server last succeeded.</param>
sealed class WatchHealth(IReadOnlyList<IReflector> reflectors, Func<TimeSpan> sinceSuccess, TimeProvider time)
{
    static readonly TimeSpan IdleTimeout = Reflector<StoreCluster>.IdleTimeout;

    /// <summary>For this long a watch can repair itself.</summary>
    static readonly TimeSpan MaxSilence = 3 * IdleTimeout;

    /// <summary>When nothing at all is heard for this long, the API server is away. One watch that is well can be
    /// silent for half of it.</summary>
    static readonly TimeSpan OutageAfter = 2 * IdleTimeout;

    /// <summary>Then a restart is worth a try: certificates of the API server are read at the start. Once an hour,
    /// Kubernetes does it at once.</summary>
    static readonly TimeSpan MaxOutage = TimeSpan.FromHours(1);

    /// <summary>When the API server was last seen to be away, or this process began.</summary>
    long awayAt = time.GetTimestamp();

    /// <summary>To be asked every few seconds.</summary>
    /// <returns>Null when well; else what is not.</returns>
    public string? Check()
    {
        var heard = reflectors.Select(reflector => reflector.Silence).Append(sinceSuccess()).Min();
        if (heard > OutageAfter)
        {
            Interlocked.Exchange(ref awayAt, time.GetTimestamp());
            return heard > MaxOutage ? $"the API server has not been heard for {heard.TotalMinutes:0} minutes" : null;
        }

        return
            time.GetElapsedTime(Interlocked.Read(ref awayAt)) > MaxSilence
            && reflectors.FirstOrDefault(reflector => reflector.Silence > MaxSilence) is { } silent
            ? $"the watch of {silent.Kind} has been silent for {silent.Silence.TotalSeconds:0} s"
            : null;
    }
}
