using Operator.Core;

namespace Operator.Controller;

/// <summary>Whether the operator is ill, so that Kubernetes restarts it: a watch hears nothing although the API server
/// speaks.</summary>
/// <remarks>While the API server is away, everything is silent and a restart does not help. It would harm: Kubernetes
/// waits longer before each next start, and the operator would not run when the API server is back.</remarks>
/// <param name="sinceSuccess">How long ago a request to the API server last succeeded.</param>
sealed class WatchHealth(IReadOnlyList<IReflector> reflectors, Func<TimeSpan> sinceSuccess, TimeProvider time)
{
    static readonly TimeSpan IdleMost = Reflector<StoreCluster>.IdleMost;

    /// <summary>For this long a watch can repair itself.</summary>
    static readonly TimeSpan SilenceMost = 3 * IdleMost;

    /// <summary>When nothing at all is heard for this long, the API server is away. One watch that is well can be
    /// silent for half of it.</summary>
    static readonly TimeSpan AwayAfter = 2 * IdleMost;

    /// <summary>Then a restart is worth a try: certificates of the API server are read at the start. Once an hour,
    /// Kubernetes does it at once.</summary>
    static readonly TimeSpan AwayMost = TimeSpan.FromHours(1);

    /// <summary>When the API server was last seen to be away, or this process began.</summary>
    long awayAt = time.GetTimestamp();

    /// <summary>To be asked every few seconds.</summary>
    /// <returns>Null when well; else what is not.</returns>
    public string? Judge()
    {
        var heard = reflectors.Select(reflector => reflector.Silence).Append(sinceSuccess()).Min();
        if (heard > AwayAfter)
        {
            Interlocked.Exchange(ref awayAt, time.GetTimestamp());
            return heard > AwayMost ? $"the API server has not been heard for {heard.TotalMinutes:0} minutes" : null;
        }

        return
            time.GetElapsedTime(Interlocked.Read(ref awayAt)) > SilenceMost
            && reflectors.FirstOrDefault(reflector => reflector.Silence > SilenceMost) is { } silent
            ? $"the watch of {silent.Kind} has been silent for {silent.Silence.TotalSeconds:0} s"
            : null;
    }
}
