using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.Raft.Messages;
using Store.Raft.Recovery;

namespace Store.Raft.Consensus;

/// <summary>
/// Implements the follower side of replication: appending the leader's entries and advancing the commit index.
/// </summary>
public sealed partial class RaftNode
{
    /// <summary>The term and last index of the most recently acknowledged append.</summary>
    (Term Term, LogIndex Last) accepted;

    internal RaftLog Log { get; }

    /// <summary>
    /// The bootstrap configuration of the cluster, or an empty configuration if the log starts from a later snapshot.
    /// </summary>
    internal MembershipConfig InitialConfig { get; private set; }

    internal LogIndex Commit { get; private set; }

    internal LogIndex AppliedIndex { get; private set; }

    internal LogIndex Replicated { get; private set; }

    /// <summary>Whether a snapshot has been accepted but not yet installed in the state machine.</summary>
    bool RestorePending => AppliedIndex < Log.StartIndex;

    internal void CommitTo(LogIndex index)
    {
        Invariant.Require(index <= Log.LastIndex);
        Commit = LogIndex.Max(Commit, index);
    }

    internal void ReplicatedTo(LogIndex index) => Replicated = LogIndex.Max(Replicated, LogIndex.Min(index, Commit));

    internal void HandleAppend(Message.AppendEntries append)
    {
        if (append.PreviousIndex < Commit)
        {
            // The message is stale or a duplicate. Committed entries always match the leader's log.
            SendWhenDurable(new Message.AppendAccepted(Id, append.From, Term, Commit));
            return;
        }
        if (Log.TermAt(append.PreviousIndex) != append.PreviousTerm)
        {
            var (hintIndex, hintTerm) = Log.LastNotAfter(append.PreviousIndex, append.PreviousTerm);
            Send(new Message.AppendRejected(Id, append.From, Term, append.PreviousIndex, hintIndex, hintTerm));
            return;
        }
        AppendToLog(append.Entries);
        var last = append.PreviousIndex + (ulong)append.Entries.Count;
        var commit = LogIndex.Min(append.Commit, last);
        // An append that only advances the commit index needs no response, because the response would be identical to
        // the previous response. If the previous response was lost, the leader resends an append after each heartbeat.
        // The follower responds as soon as one of those appends carries no new commit index.
        var isCommitOnly = append.Entries.Count == 0 && commit > Commit && accepted == (Term, last);
        CommitTo(commit);
        if (isCommitOnly)
            return;
        accepted = (Term, last);
        SendWhenDurable(new Message.AppendAccepted(Id, append.From, Term, last));
    }

    internal void HandleHeartbeat(Message.Heartbeat heartbeat)
    {
        if (heartbeat.Commit > Log.LastIndex)
        {
            // This member acknowledged entries that are no longer in its log, which means that its disk has lost synced
            // records.
            BeginRecovery();
            return;
        }
        CommitTo(heartbeat.Commit);
        ReplicatedTo(heartbeat.Replicated);
        // This response need not wait for the disk. It asserts only that this member has not voted for a newer leader
        // so far, which can be determined from the in-memory state.
        Send(new Message.HeartbeatReply(Id, heartbeat.From, Term, heartbeat.ReadContext));
    }

    /// <summary>
    /// Handles a received snapshot. Committed state is valid in every term and from any sender, so the snapshot is
    /// accepted even if the sender lost leadership during the transfer. For the same reason, receiving a snapshot does
    /// not indicate that a leader exists.
    /// </summary>
    void HandleSnapshot(Message.InstallSnapshot install)
    {
        if (role.Kind == RaftRole.Leader && install.Term <= Term)
            return;
        if (install.Term > Term || role.Kind != RaftRole.Follower)
            BecomeFollower(Term.Max(install.Term, Term), NodeId.None);
        var snapshot = install.Snapshot;
        if (snapshot.Index > Commit)
        {
            // If the log already contains the snapshot's last entry, advancing the commit index is sufficient.
            if (Log.TermAt(snapshot.Index) == snapshot.Term)
                CommitTo(snapshot.Index);
            else
                Restore(snapshot);
        }
        SendWhenDurable(new Message.AppendAccepted(Id, install.From, Term, Commit));
    }

    /// <summary>
    /// Replaces a corrupt state machine with the snapshot, even if the log already contains every entry that the
    /// snapshot covers. The log is kept if it extends to the snapshot index. The host receives the restore request in
    /// <see cref="Ready.Restore"/>. The call has no effect on a leader, or if the snapshot is older than the applied
    /// index.
    /// </summary>
    public void ReplaceState(Message.InstallSnapshot install)
    {
        var snapshot = install.Snapshot;
        if (role.Kind == RaftRole.Leader || Recovery == RecoveryPhase.WaitingForQuorum || snapshot.Index < AppliedIndex)
            return;
        if (snapshot.Index > Commit)
            HandleSnapshot(install);
        if (snapshot.Index > Commit || restore is not null)
            return;
        if (role.Kind != RaftRole.Follower)
            BecomeFollower(Term, NodeId.None);
        applyingIndex = LogIndex.Max(applyingIndex, snapshot.Index);
        restore = snapshot;
        Config = snapshot.Config;
    }

    void AppendToLog(IReadOnlyList<Entry> entries)
    {
        var conflict = Log.FindConflict(entries);
        if (conflict == entries.Count)
            return;
        var first = entries[conflict].Index;
        if (first <= Log.LastIndex)
        {
            Invariant.Require(first > Commit, "committed entries are never overwritten");
            Log.Truncate(first);
            Disk.Overwritten(first);
        }
        Log.Append(entries, conflict);
    }

    void Restore(SnapshotMetadata snapshot)
    {
        Log.Restart(snapshot);
        Disk.Restarted(snapshot);
        Commit = snapshot.Index;
        applyingIndex = snapshot.Index;
        restore = snapshot;
        InitialConfig = MembershipConfig.Empty;
        Config = snapshot.Config;
    }
}
