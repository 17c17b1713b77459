using Microsoft.Extensions.Logging;
using Store.Raft;

namespace Store.Node.Peers;

/// <summary>
/// Logs once and sets a gauge while connections to one peer can be opened in only one direction. The cluster keeps
/// working, so nothing else would reveal the firewall rule or wrong URL. Not thread-safe.
/// </summary>
sealed class OneWayLinkReporter(NodeId peer, TimeProvider time, ILogger logger)
{
    /// <summary>Longer than the dial backoff, so that a restart or a healed partition is not reported.</summary>
    static readonly TimeSpan Delay = TimeSpan.FromSeconds(5);

    const string Inbound = "inbound",
        Outbound = "outbound";

    string? blocked;
    long since;
    bool isReported;

    /// <summary>Called at every change, and once per ping interval while there is a connection.</summary>
    public void Observe(bool isDialed, bool isAccepted, string dialError)
    {
        var now =
            isDialed == isAccepted ? null
            : isDialed ? Inbound
            : Outbound;
        if (now != blocked)
        {
            if (isReported)
                Count(-1);
            if (isReported && isDialed && isAccepted)
                PeerLog.PeerTwoWay(logger, peer.ToString());
            (blocked, since, isReported) = (now, time.GetTimestamp(), false);
        }
        if (blocked is null || isReported || time.GetElapsedTime(since) < Delay)
            return;
        isReported = true;
        Count(1);
        var reason = isDialed
            ? "the peer does not connect to this member; check this member's peer URLs, firewalls and the peer's log"
            : $"this member cannot connect to the peer: {dialError}";
        PeerLog.PeerOneWay(logger, peer.ToString(), blocked, reason);
    }

    void Count(int change) =>
        PeerMetrics.OneWay.Of(("Remote", peer.ToString()), ("blocked", blocked ?? "")).Add(change);
}
