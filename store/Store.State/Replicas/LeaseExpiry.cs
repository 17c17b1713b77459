using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Messages;
using Store.State.Commands;
using Store.State.Leases;
using Store.State.StateMachines;

namespace Store.State.Replicas;

/// <summary>
/// Revokes expired leases in batches. Each batch is proposed after the previous batch has been applied. The revocation
/// rate therefore adapts to disk and network speed, and a client write waits behind at most one batch. As in etcd, each
/// lease is revoked by a separate log entry and thus in a separate revision.
/// </summary>
sealed class LeaseExpiry(LeaseClock leases, TickClock clock, LocalState state, LeaderProposer proposer)
{
    /// <summary>
    /// The maximum size of one revocation batch, counting each lease and each attached key as one. A full batch takes a
    /// few milliseconds to apply. A larger lease ends its batch and is revoked in slices.
    /// </summary>
    const int MaxBatchCost = 1_000;

    /// <summary>The tickets of the revocations that wait for a sliced command. Each is the ID of its lease.</summary>
    readonly SortedSet<ulong> locked = [];

    readonly HashSet<LeaseId> batchLeases = [];

    /// <summary>Whether there may be expired leases whose revocation has not been proposed yet.</summary>
    bool isRunning;

    /// <summary>The index of the last entry in the in-flight batch.</summary>
    LogIndex batchEnd;

    public long RevocationsProposed { get; private set; }

    /// <summary>
    /// Returns the lease, or <c>null</c> if it does not exist or its keyspace does not serve leases. The caller then
    /// removes it from the lease clock. It is tracked again when its keyspace resumes serving leases.
    /// </summary>
    public static LeaseInfo? FindExpirable(StateMachine machine, LeaseId id) =>
        machine.FindLease(id) is { } lease && machine.LeaseHoldReason(lease) == StoreError.None ? lease : null;

    /// <summary>
    /// Returns whether the lease's revocation has been proposed but not applied. An earlier entry, such as the end of a
    /// fence, may have restarted the lease's TTL since, but cannot withdraw the revocation.
    /// </summary>
    public bool IsRevoking(LeaseId id) => state.Applied < batchEnd && batchLeases.Contains(id);

    public void Reset()
    {
        locked.Clear();
        isRunning = false;
        batchEnd = LogIndex.Zero;
    }

    /// <summary>Starts a series of batches, which ends when no expired lease is left.</summary>
    public void Start()
    {
        isRunning = true;
        ProposeNextBatch();
    }

    public void Pause() => isRunning = false;

    public void OnApplied(ApplyResult result)
    {
        if (result is { Error: StoreError.KeysLocked, RequestId: 0 })
            locked.Add(result.Ticket);
    }

    /// <summary>
    /// Schedules the waiting revocations whose turn has come for the next call to <see cref="Start"/>.
    /// </summary>
    public bool TryRequeueLocked()
    {
        if (locked.Count == 0)
            return false;
        var due = locked.Where(state.Machine.IsDue).ToList();
        foreach (var ticket in due)
            leases.Requeue(new LeaseId((long)ticket), clock.Now);
        locked.ExceptWith(due);
        return due.Count > 0;
    }

    public void ProposeNextBatch()
    {
        if (!isRunning || state.Applied < batchEnd || !proposer.CanPropose)
            return;
        var batch = TakeRevocations();
        isRunning = batch.Count > 0 && proposer.TryPropose(batch);
        if (!isRunning)
            return;
        RevocationsProposed += batch.Count;
        batchEnd = proposer.LastIndex;
    }

    List<ProposedEntry> TakeRevocations()
    {
        List<ProposedEntry> batch = [];
        batchLeases.Clear();
        for (var cost = 0; cost < MaxBatchCost && leases.TakeExpired(clock.Now) is { } id; cost++)
        {
            if (FindExpirable(state.Machine, id) is not { } lease)
            {
                leases.Remove(id);
                continue;
            }
            batch.Add(proposer.Encode(new Command { LeaseRevoke = new() { ID = id.Value } }));
            batchLeases.Add(id);
            cost += lease.KeyCount;
        }
        return batch;
    }
}
