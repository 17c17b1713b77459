using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.Raft;

namespace Store.State;

/// <content>
/// Revokes expired leases in self-clocked batches: the next batch is proposed when the previous one has been applied.
/// The rate thus adapts to the disks and the network, and a client's write waits behind at most one batch. Each lease
/// is revoked by an entry of its own, and so in a revision of its own, as in etcd.
/// </content>
public sealed partial class Replica
{
    /// <summary>Leases plus their keys in one batch: a few milliseconds of work. A lease is never split.</summary>
    const int RevokeBatchCost = 1_000;

    /// <summary>More leases may have expired than have been proposed for revocation.</summary>
    bool hasExpired;

    /// <summary>The last entry of the batch in flight.</summary>
    LogIndex revokingUntil;

    void RevokeExpired()
    {
        if (!hasExpired || state.Applied < revokingUntil || raft.Role != RaftRole.Leader || removed)
            return;
        var batch = TakeRevocations();
        // Proposed directly, for the reason given at ProposeAsLeader.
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
            if (state.FindLease(id) is not { } lease)
            {
                leases.Forget(id);
                continue;
            }
            var command = new Command { LeaseRevoke = new() { ID = id.Value } };
            state.Seal(command, LeaseId.None);
            batch.Add(new(EntryKind.Normal, command.ToByteArray()));
            cost += lease.KeyCount;
        }
        return batch;
    }
}
