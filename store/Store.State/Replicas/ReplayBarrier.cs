using Store.Raft.Consensus;
using Store.Raft.Log;
using Store.Raft.Recovery;

namespace Store.State.Replicas;

/// <summary>
/// Decides when a restarted member has applied everything that it may have served before, so that the revision and the
/// permissions that its clients see never go back.
/// </summary>
/// <remarks>
/// The stored commit index is not sufficient, because it is written only with the next entries. But a member applies
/// only entries that are durable in its log, so the end of that log bounds what it has served. For a log that ends at
/// entry 9 of term 3, the barrier is passed by applying that entry, or any entry of a later term: the remaining entries
/// of term 3 were then never committed. A lost log is replaced by the log with which its recovery completes.
/// </remarks>
sealed class ReplayBarrier
{
    /// <summary>The end of the log at the start or after a recovery, or <c>null</c> during a recovery.</summary>
    LogEnd? end;

    public void Observe(RaftNode raft) => end = raft.Recovery == RecoveryPhase.None ? end ?? raft.LogEnd : null;

    public bool IsPassedBy(LogEnd applied) => end is { } required && applied.Covers(required);
}
