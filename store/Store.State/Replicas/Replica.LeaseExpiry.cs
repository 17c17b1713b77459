using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Messages;
using Store.State.Leases;

namespace Store.State.Replicas;

/// <content>
/// Revokes expired leases in batches. Each batch is proposed after the previous batch has been applied. The revocation
/// rate therefore adapts to disk and network speed, and a client write waits behind at most one batch. As in etcd, each
/// lease is revoked by a separate log entry and thus in a separate revision.
/// </content>
public sealed partial class Replica
{
    /// <summary>
    /// The maximum size of one revocation batch, counting each lease and each attached key as one. A full batch takes a
    /// few milliseconds to apply. A larger lease ends its batch and is revoked in slices.
    /// </summary>
    const int RevokeBatchCost = 1_000;

    /// <summary>Whether there may be expired leases whose revocation has not been proposed yet.</summary>
    bool hasExpired;

    /// <summary>The index of the last entry in the in-flight batch.</summary>
    LogIndex revokingUntil;

    /// <summary>The leases whose revocation has been proposed but has not taken effect.</summary>
    readonly HashSet<LeaseId> revoking = [];

    /// <summary>Whether an entry of the leader, which may be one of those revocations, found its keys locked.</summary>
    bool wasRevocationLocked;

    /// <summary>Schedules the locked revocations again, once the sliced command has finished.</summary>
    void RequeueLockedRevocations()
    {
        if (!wasRevocationLocked || state.IsSlicing)
            return;
        foreach (var id in revoking)
            leases.Requeue(id, now);
        revoking.Clear();
        (wasRevocationLocked, hasExpired, nextLeaseCheckTick) = (false, false, now + YieldTicks);
    }

    void RevokeExpired()
    {
        if (!hasExpired || state.Applied < revokingUntil || raft.Role != RaftRole.Leader || removed)
            return;
        var batch = TakeRevocations();
        // Bypass the proposal queue; see ProposeAsLeader for the reason.
        hasExpired = batch.Count > 0 && raft.Propose(batch) == ProposeError.None;
        if (!hasExpired)
            return;
        LeasesExpired += batch.Count;
        revokingUntil = raft.LastIndex;
    }

    List<ProposedEntry> TakeRevocations()
    {
        List<ProposedEntry> batch = [];
        for (var cost = 0; cost < RevokeBatchCost && leases.TakeExpired(now, 1) is [var id]; cost++)
        {
            if (state.FindLease(id) is var lease && !CanExpire(lease))
            {
                leases.Remove(id);
                revoking.Remove(id);
                continue;
            }
            revoking.Add(id);
            var command = new Command { LeaseRevoke = new() { ID = id.Value } };
            state.PrepareProposal(command, LeaseId.None);
            batch.Add(new(EntryKind.Normal, command.ToByteArray()));
            cost += lease.KeyCount;
        }
        return batch;
    }
}
