using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Store.Raft;
using Store.Telemetry.Throttling;

namespace Store.Node.Peers;

/// <summary>
/// Logs lost and restored peer connections with etcd's messages, so that existing alerts match. etcd has two streams
/// and two probes per peer, and logs a line for each of them. StoreCluster has a single connection, so it logs one
/// stream message and one probe message.
/// </summary>
sealed class PeerStatusLogger(NodeId self, TimeProvider time, ILogger logger)
{
    const string Stream = "stream Message";

    /// <summary>
    /// The delay before an unreachable peer is logged, so that restarts and simultaneous starts are not reported.
    /// </summary>
    static readonly TimeSpan ProbeDelay = TimeSpan.FromSeconds(5);

    static readonly TimeSpan ProbeLogInterval = TimeSpan.FromSeconds(30);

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

    /// <summary>Logs a misconfigured proxy immediately, and only once across retries.</summary>
    public void NotUpgraded(NodeId id, string error)
    {
        if (notUpgraded.TryAdd(id, error))
            PeerLog.RejectedByPeer(logger, id.ToString(), error);
    }

    /// <summary>Records a failed connection attempt.</summary>
    public void Unreachable(NodeId id, string error)
    {
        var outage = outages.GetOrAdd(id, _ => new(time.GetTimestamp(), TokenBucket.OncePer(ProbeLogInterval, time)));
        if (time.GetElapsedTime(outage.Since) >= ProbeDelay && outage.Probes.TryAcquire())
            PeerLog.PeerUnhealthy(logger, "ROUND_TRIPPER_RAFT_MESSAGE", id.ToString(), "0s", error);
    }

    sealed record Outage(long Since, TokenBucket Probes);
}
