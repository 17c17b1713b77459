using Store.Raft;
using Store.Raft.Messages;

namespace Store.State.Replicas;

/// <summary>
/// Exchanges reports of corrupt files with the other members. A corrupt member repeats its report, so a report that is
/// not repeated expires.
/// </summary>
sealed class CorruptionReports(TickClock clock, LocalState state, PeerTracker peers, ReplicaOutbox outbox)
{
    const long ValidMilliseconds = 2_000;

    readonly Dictionary<NodeId, (long Tick, CorruptionKind Kind)> received = [];

    /// <summary>
    /// The members whose files are presumed intact. A member is added when it responds to a hash comparison without
    /// reporting corruption, and is removed when it sends a corruption report.
    /// </summary>
    readonly HashSet<NodeId> intact = [];

    /// <summary>Whether no other member has ever reported corruption.</summary>
    public bool IsEmpty => received.Count == 0;

    /// <summary>Sends a report to all other members if the local state is corrupt.</summary>
    public void SendIfCorrupt()
    {
        if (!state.IsCorrupt)
            return;
        var kind = state.IsHalted ? CorruptionKind.Halted : CorruptionKind.Files;
        foreach (var member in peers.Others())
            outbox.ReportCorruption(member, affected: peers.Self, kind);
    }

    public void OnReport(NodeId from, CorruptionKind kind)
    {
        received[from] = (clock.Now, kind);
        intact.Remove(from);
    }

    public void OnHashReply(NodeId from)
    {
        if (!ReportsCorruption(from))
            intact.Add(from);
    }

    public bool IsPresumedIntact(NodeId member) => intact.Contains(member);

    public bool ReportsCorruption(NodeId member) =>
        member == peers.Self ? state.IsCorrupt : CurrentReport(member) is not null;

    public bool ReportsHalt(NodeId member) => CurrentReport(member) == CorruptionKind.Halted;

    /// <summary>Returns whether the member reports corrupt files or still has an alarm for them.</summary>
    public bool IsKnownCorrupt(NodeId member) =>
        ReportsCorruption(member) || state.View.Cluster.Corrupted.Contains(member);

    CorruptionKind? CurrentReport(NodeId member) =>
        received.TryGetValue(member, out var report) && clock.Since(report.Tick) <= clock.Ticks(ValidMilliseconds)
            ? report.Kind
            : null;
}
