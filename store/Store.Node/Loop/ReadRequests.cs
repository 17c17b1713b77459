using Store.State;
using Store.State.Replicas;

namespace Store.Node.Loop;

/// <summary>
/// Passes linearizable reads and lease renewals to the replica, and the results back. It runs on the replica thread. A
/// renewal first waits for a ReadIndex round to confirm leadership. Otherwise, a stalled former leader could renew a
/// lease that the new leader has already expired.
/// </summary>
sealed class ReadRequests(Replica replica, LeaseRenewals renewals, SlowLeaderLogger slowLeaderLog)
{
    readonly Dictionary<ulong, TaskCompletionSource<StoreError>> waiting = [];

    public ulong LastReadId { get; private set; }

    public bool HasWaitingReads => waiting.Count > 0;

    public void Start(LoopInbox.Batch batch)
    {
        if (batch.Renewals.Count > 0)
            StartRenewals(batch.Renewals);
        if (batch.Read is { } read)
            waiting.Add(StartRead(), read);
    }

    public void Complete(IReadOnlyList<ReadReply> replies)
    {
        for (var i = 0; i < replies.Count; i++)
        {
            var reply = replies[i];
            if (reply.Error != StoreError.None)
            {
                LoopMetrics.ReadIndexesFailed.Add();
                slowLeaderLog.LogFailedRead(reply.Error);
            }
            if (waiting.Remove(reply.ReadId, out var read))
                read.TrySetResult(reply.Error);
            else
                renewals.OnReadCompleted(reply);
        }
    }

    /// <summary>Fails the waiting requests and those that the loop has not processed.</summary>
    public void Stop(LoopInbox.Batch unprocessed)
    {
        unprocessed.Read?.TrySetResult(StoreError.Stopped);
        foreach (var read in waiting.Values)
            read.TrySetResult(StoreError.Stopped);
        LeaseRenewals.Fail(unprocessed.Renewals, StoreError.Stopped);
        renewals.FailAll(StoreError.Stopped);
    }

    void StartRenewals(List<PendingRenewal> requests)
    {
        if (replica.IsLeader)
            renewals.RenewAfter(StartRead(), requests);
        else
            LeaseRenewals.Fail(requests, StoreError.NotLeader);
    }

    ulong StartRead()
    {
        LastReadId++;
        replica.Read(LastReadId);
        return LastReadId;
    }
}
