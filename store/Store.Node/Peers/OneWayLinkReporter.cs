using Microsoft.Extensions.Logging;
using Store.Raft;

namespace Store.Node.Peers;

/// <summary>
/// Reports that connections between this member and a peer can be opened in only one direction, by logging one warning
/// and setting a gauge. The cluster keeps working in that state, so a blocking firewall rule or an incorrect URL would
/// otherwise go unnoticed. This class is not thread-safe.
/// </summary>
sealed class OneWayLinkReporter(NodeId peer, TimeProvider time, ILogger logger)
{
    /// <summary>
    /// The delay before a one-way link is reported. It exceeds the dial backoff, so that a restart or a healed
    /// partition is not reported.
    /// </summary>
    static readonly TimeSpan Delay = TimeSpan.FromSeconds(5);

    const string Inbound = "inbound",
        Outbound = "outbound";

    string? blocked;
    long since;
    bool isReported;

    /// <summary>
    /// Updates the link state. Called on every change, and once per ping interval while a connection exists.
    /// </summary>
    public void Observe(bool isDialed, bool isAccepted, string dialError)
    {
        var now =
            isDialed == isAccepted ? null
            : isDialed ? Inbound
            : Outbound;
        if (now != blocked)
        {
            if (isReported)
                UpdateGauge(-1);
            if (isReported && isDialed && isAccepted)
                PeerLog.PeerTwoWay(logger, peer.ToString());
            (blocked, since, isReported) = (now, time.GetTimestamp(), false);
        }
        if (blocked is null || isReported || time.GetElapsedTime(since) < Delay)
            return;
        isReported = true;
        UpdateGauge(1);
        var reason = isDialed
            ? "the peer has not connected to this member; check this member's peer URLs, the firewall rules and the"
                + " peer's log"
            : $"this member cannot connect to the peer: {dialError}";
        PeerLog.PeerOneWay(logger, peer.ToString(), blocked, reason);
    }

    void UpdateGauge(int change) =>
        PeerMetrics.OneWay.WithLabels(("Remote", peer.ToString()), ("blocked", blocked ?? "")).Add(change);
}
