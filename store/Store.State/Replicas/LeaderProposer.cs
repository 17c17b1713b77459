using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Consensus;
using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Messages;
using Store.State.Leases;

namespace Store.State.Replicas;

/// <summary>
/// Proposes the leader's own commands. They have request ID zero, which means that no client is waiting for the result.
/// They bypass the proposal queue and are proposed only while this member is the leader. A queued command could be
/// forwarded after a leader change, and the new leader would then revoke leases that it had just renewed.
/// </summary>
sealed class LeaderProposer(RaftNode raft, LocalState state)
{
    /// <summary>Whether the Raft core is the leader now, which <see cref="LeaderTracker"/> may not show yet.</summary>
    public bool CanPropose => raft.Role == RaftRole.Leader;

    /// <summary>The index of the last entry in the log. After a proposal, it is the index of that proposal.</summary>
    public LogIndex LastIndex => raft.LastIndex;

    public bool TryPropose(Command command) => CanPropose && TryPropose([Encode(command)]);

    public bool TryPropose(IReadOnlyList<ProposedEntry> batch) =>
        CanPropose && raft.Propose(batch) == ProposeError.None;

    public ProposedEntry Encode(Command command)
    {
        state.Machine.PrepareProposal(command, LeaseId.None);
        return new ProposedEntry(EntryKind.Normal, command.ToByteArray());
    }
}
