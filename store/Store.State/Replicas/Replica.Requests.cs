using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Membership;

namespace Store.State.Replicas;

/// <content>
/// Accepts proposals, membership changes, reads and leadership transfers, and handles their timeouts.
/// </content>
public sealed partial class Replica
{
    const long HealthIntervalMilliseconds = 5_000;

    /// <summary>
    /// The index of the last membership change that this member proposed. The next change is validated only after that
    /// index has been applied.
    /// </summary>
    LogIndex lastChange;

    /// <summary>
    /// Proposes a command, which must have a request ID. Exactly one reply is returned in
    /// <see cref="Effects.Replies"/>. The reply contains a result or an error, and the error is Timeout if the outcome
    /// is unknown.
    /// </summary>
    public void Propose(Command command) => Propose(command.RequestId, command.ToByteArray());

    /// <summary>
    /// Proposes a command that is already encoded, which lets the host encode commands on other threads.
    /// </summary>
    public void Propose(ulong requestId, ReadOnlyMemory<byte> command)
    {
        Invariant.Require(requestId != 0);
        var rejection = state.WouldExceedMemoryLimit(command) ? StoreError.StateMemoryFull : CheckCanPropose();
        if (rejection != StoreError.None)
        {
            replies.Add(new(requestId, rejection, null));
            return;
        }

        pending.Add(requestId, command, now);
        if (TryQueueBehindLocked(requestId))
            return;
        proposals.Add(new(EntryKind.Normal, command));
        proposalIds.Add(requestId);
        proposalsArrived = true;
    }

    /// <summary>
    /// Validates and proposes a membership change. The result is returned in <see cref="Effects.Replies"/>. Only the
    /// leader can validate a change, so other members reply with NotLeader. If the change removes the leader, the
    /// leader first transfers leadership and then also replies with NotLeader. A NotLeader reply guarantees that the
    /// change was not proposed.
    /// </summary>
    public void ChangeMembership(ConfigChangeKind kind, MemberChange change)
    {
        Invariant.Require(change.RequestId != 0);
        var rejection = CheckCanPropose();
        if (rejection == StoreError.None && !IsLeader)
            rejection = leader.IsNone ? StoreError.NoLeader : StoreError.NotLeader;
        if (rejection != StoreError.None)
        {
            replies.Add(new(change.RequestId, rejection, null));
            return;
        }

        pending.Add(change.RequestId, command: default, now);
        changes.Enqueue((kind, change));
        proposalsArrived = true;
    }

    /// <summary>
    /// Starts a linearizable read. The reply is returned in <see cref="Effects.Reads"/> once the state includes every
    /// write that was acknowledged before this call, or when the read fails.
    /// </summary>
    public void Read(ulong readId)
    {
        if (removed)
            readReplies.Add(new(readId, StoreError.Stopped));
        else if (CorruptionError is not StoreError.None and var rejection)
            readReplies.Add(new(readId, rejection));
        else
            reads.Add(readId, now);
    }

    /// <summary>
    /// Starts a leadership transfer. The reply is returned in <see cref="Effects.Replies"/> when the target has become
    /// the leader or the transfer has failed.
    /// </summary>
    public void TransferLeadership(ulong requestId, NodeId target)
    {
        var error = StoreError.None;
        if (!IsLeader)
            error = StoreError.NotLeader;
        else if (!raft.Status.Config.Voters.Contains(target))
            error = StoreError.BadLeaderTransferee;
        else if (transfer is not null)
            error = StoreError.TooManyRequests;
        if (error != StoreError.None || target == self)
        {
            replies.Add(new(requestId, error, null));
            return;
        }

        // Allow one election timeout for the Raft core to complete the transfer and another for the target's election.
        transfer = (requestId, target, now + 2 * options.Raft.ElectionTimeoutTicks);
        raft.TransferLeadership(target);
    }

    /// <summary>Returns the reason why proposals are currently rejected, or None if they are accepted.</summary>
    StoreError CheckCanPropose()
    {
        if (removed)
            return StoreError.Stopped;
        if (CorruptionError is not StoreError.None and var corruption)
            return corruption;
        if (pending.Count >= options.MaxPendingProposals || pending.Bytes >= options.MaxPendingBytes)
            return StoreError.TooManyRequests;
        if (raft.CommitIndex > state.Applied + options.MaxApplyBacklog)
            return StoreError.TooManyRequests;
        return StoreError.None;
    }

    /// <summary>
    /// Submits all queued commands as one batch. Commands that the Raft core cannot accept yet remain queued until a
    /// leader is elected or they time out. Commands also remain queued while the leader is unreachable. Sending them
    /// would leave their outcome unknown, and their clients would wait needlessly.
    /// </summary>
    void ProposeWaiting()
    {
        proposalsArrived = false;
        if (leader.IsNone || unreachablePeers.Contains(leader))
            return;
        if (proposals.Count > 0)
        {
            switch (raft.Propose(proposals))
            {
                case ProposeError.None:
                    proposals = [];
                    proposalIds.Clear();
                    break;
                case ProposeError.TooManyUncommitted:
                    DropProposals(StoreError.TooManyRequests);
                    break;
                case ProposeError.NotMember:
                    DropProposals(StoreError.Stopped);
                    break;
            }
        }
        if (changes.Count > 0)
            ProposeChange();
    }

    /// <summary>
    /// Proposes the next membership change. Changes are proposed one at a time. Each change is validated against the
    /// current state, because an earlier change may have made it invalid.
    /// </summary>
    void ProposeChange()
    {
        // The previous membership change has not been applied yet, so leave this change queued and retry on the next
        // tick.
        if (state.Applied < lastChange)
            return;
        var (kind, change) = changes.Peek();
        var error = IsLeader
            ? new MembershipRules(state.View.Cluster, raft.Status, ContactWith, options).Check(kind, change)
            : StoreError.NotLeader;
        if (
            error == StoreError.None
            && kind == ConfigChangeKind.Remove
            && new NodeId(change.Member.ID) == self
            && TryTransferLeadership()
        )
            return;
        if (error == StoreError.None)
        {
            var data = new ConfigChange(kind, new(change.Member.ID), change.ToByteArray()).Encode();
            var outcome = raft.Propose([new(EntryKind.ConfigChange, data)]);
            // The change is blocked by an unapplied change or a leadership transfer, so leave it queued and retry on
            // the next tick.
            if (outcome is ProposeError.ConfigChangePending or ProposeError.TransferInProgress or ProposeError.NoLeader)
                return;
            if (outcome == ProposeError.None)
                lastChange = raft.Status.LastIndex;
            error = outcome switch
            {
                ProposeError.None => StoreError.None,
                ProposeError.TooManyUncommitted => StoreError.TooManyRequests,
                _ => StoreError.Stopped,
            };
        }

        changes.Dequeue();
        if (error != StoreError.None)
            Fail(change.RequestId, error);
        if (changes.Count > 0)
            proposalsArrived = true;
    }

    /// <summary>
    /// Transfers leadership to the most suitable voter. Returns <c>false</c> if there is no eligible target. A leader
    /// transfers leadership instead of removing itself, and then rejects the removal with NotLeader so that the new
    /// leader performs it. Otherwise the removed leader could be the only member that knows that the removal is
    /// committed.
    /// </summary>
    bool TryTransferLeadership()
    {
        var status = raft.Status;
        if (!status.TransferTarget.IsNone)
            return true;
        var candidates = status
            .Followers.Where(member => !member.IsLearner && !diverged.Contains(member.Id))
            .OrderBy(member => member.Id == lastTransferee)
            .ThenByDescending(member => IsActive(member.Id))
            .ThenByDescending(member => member.Match);
        if (candidates.FirstOrDefault() is not { } transferee)
            return false;
        lastTransferee = transferee.Id;
        raft.TransferLeadership(transferee.Id);
        return true;
    }

    void Fail(ulong requestId, StoreError error)
    {
        if (pending.Remove(requestId))
            replies.Add(new(requestId, error, null));
    }

    void DropProposals(StoreError error)
    {
        foreach (var id in proposalIds)
            Fail(id, error);
        proposals = [];
        proposalIds.Clear();
    }

    void ExpireRequests()
    {
        foreach (var (requestId, startTick) in pending.TakeExpired(now))
            replies.Add(new(requestId, TimeoutReason(startTick), null));
        // Drop the queued proposals that timed out while waiting for a leader.
        var expired = proposalIds.TakeWhile(id => !pending.Contains(id)).Count();
        proposalIds.RemoveRange(0, expired);
        proposals.RemoveRange(0, expired);
        while (changes.TryPeek(out var head) && !pending.Contains(head.Change.RequestId))
            changes.Dequeue();
        reads.Expire(now, leaderSinceTick, readReplies);
        if (transfer is { } pendingTransfer && now >= pendingTransfer.Deadline)
        {
            replies.Add(new(pendingTransfer.RequestId, StoreError.Timeout, null));
            transfer = null;
        }
    }

    /// <summary>
    /// Returns the error for a request that timed out. The outcome of the request is unknown, but the error indicates
    /// the likely cause, such as a recent leader failure or an unreachable leader or quorum.
    /// </summary>
    StoreError TimeoutReason(long startTick)
    {
        var previousLeaderLost = leaderSinceTick - 2 * options.Raft.ElectionTimeoutTicks;
        if (!leader.IsNone && startTick > previousLeaderLost && startTick < leaderSinceTick)
            return StoreError.TimeoutDueToLeaderFail;
        if (leader.IsNone)
            return StoreError.Timeout;
        if (!IsLeader)
        {
            return unreachableTicks.TryGetValue(leader, out var tick) && tick >= startTick
                ? StoreError.TimeoutDueToConnectionLost
                : StoreError.Timeout;
        }

        var voters = raft.Status.Config.Voters;
        return voters.Count(IsActive) < Quorum.Size(voters.Count)
            ? StoreError.TimeoutDueToConnectionLost
            : StoreError.Timeout;
    }

    /// <summary>Returns whether a message from the member has arrived within the last election timeout.</summary>
    bool IsActive(NodeId id) =>
        id == self
        || (lastMessageTicks.TryGetValue(id, out var tick) && now - tick <= options.Raft.ElectionTimeoutTicks);

    /// <summary>
    /// Returns the connectivity of a member, for validating membership changes. A crashed member is detected
    /// immediately because its connection closes. An unresponsive member is detected after 5 s without messages.
    /// </summary>
    Contact ContactWith(NodeId id)
    {
        if (id == self)
            return Contact.Steady;
        var health = options.Ticks(HealthIntervalMilliseconds);
        if (
            !connectedTicks.TryGetValue(id, out var connected)
            || !lastMessageTicks.TryGetValue(id, out var lastMessageTick)
            || now - lastMessageTick > health
        )
            return Contact.None;
        return now - connected >= health ? Contact.Steady : Contact.New;
    }

    void FinishTransfer()
    {
        if (transfer is not { } pendingTransfer || leader.IsNone || leader == self)
            return;
        replies.Add(
            new(
                pendingTransfer.RequestId,
                leader == pendingTransfer.Target ? StoreError.None : StoreError.LeaderChanged,
                null
            )
        );
        transfer = null;
    }
}
