using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Store.Raft;
using Store.Telemetry.Throttling;

namespace Store.Node.Peers;

/// <summary>
/// Logs lost and restored peers with etcd's messages, which alerts match. etcd has two streams and two probes per peer;
/// there is one connection here, and one line for each such pair.
/// </summary>
sealed class PeerStatusLogger(NodeId self, TimeProvider time, ILogger logger)
{
    const string Stream = "stream Message";

    /// <summary>A member that is merely restarted, or starts with the others, is no news yet.</summary>
    static readonly TimeSpan ProbeDelay = TimeSpan.FromSeconds(5);

    static readonly TimeSpan ProbePause = TimeSpan.FromSeconds(30);

    readonly ConcurrentDictionary<NodeId, Outage> outages = new();
    readonly ConcurrentDictionary<NodeId, string> notUpgraded = new();

    public void Connected(NodeId id)
    {
        outages.TryRemove(id, out _);
        PeerLog.PeerConnected(logger, id.ToString());
        PeerLog.StreamEstablished(logger, Stream, self.ToString(), id.ToString());
    }

    public void Lost(NodeId id, string error)
    {
        notUpgraded.TryRemove(id, out _);
        PeerLog.StreamLost(logger, Stream, self.ToString(), id.ToString(), error);
        PeerLog.PeerInactive(logger, id.ToString(), error);
    }

    /// <summary>Logs a misconfigured proxy at once, and not again for each retry.</summary>
    public void NotUpgraded(NodeId id, string error)
    {
        if (notUpgraded.TryAdd(id, error))
            PeerLog.PeerRefused(logger, id.ToString(), error);
    }

    /// <summary>An attempt to connect has failed.</summary>
    public void Unreachable(NodeId id, string error)
    {
        var outage = outages.GetOrAdd(id, _ => new(time.GetTimestamp(), TokenBucket.OncePer(ProbePause, time)));
        if (time.GetElapsedTime(outage.Since) >= ProbeDelay && outage.Probes.TryAcquire())
            PeerLog.PeerUnhealthy(logger, "ROUND_TRIPPER_RAFT_MESSAGE", id.ToString(), "0s", error);
    }

    sealed record Outage(long Since, TokenBucket Probes);
}
