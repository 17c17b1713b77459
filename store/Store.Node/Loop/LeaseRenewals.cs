using Store.Node.Peers;
using Store.State;
using Store.State.Replicas;

namespace Store.Node.Loop;

/// <summary>Holds the lease renewals that this leader has not completed yet. It runs on the replica thread.</summary>
sealed class LeaseRenewals(Replica replica)
{
    /// <summary>The renewals that wait for a confirmation of leadership, keyed by the ID of that read.</summary>
    readonly Dictionary<ulong, List<PendingRenewal>> awaitingRead = [];

    /// <summary>The renewals that wait for an entry to be applied. See <see cref="LeaseRenewal.IsPending"/>.</summary>
    List<PendingRenewal> awaitingApply = [];

    public static void Fail(List<PendingRenewal> renewals, StoreError error)
    {
        foreach (var renewal in renewals)
            renewal.Completion.TrySetResult(new PeerRpcResponse(error));
    }

    /// <summary>Renews the leases when the read completes. The list is copied, because the inbox reuses it.</summary>
    public void RenewAfter(ulong readId, List<PendingRenewal> renewals) => awaitingRead.Add(readId, [.. renewals]);

    public void OnReadCompleted(ReadReply read)
    {
        if (!awaitingRead.Remove(read.ReadId, out var renewals))
            return;
        if (read.Error == StoreError.None)
            Renew(renewals);
        else
            Fail(renewals, read.Error);
    }

    /// <summary>Retries the renewals that wait for an entry. Called after each new view and leader change.</summary>
    public void Retry()
    {
        if (awaitingApply.Count == 0)
            return;
        var retries = awaitingApply;
        awaitingApply = [];
        Renew(retries);
    }

    public void FailAll(StoreError error)
    {
        Fail(awaitingApply, error);
        foreach (var renewals in awaitingRead.Values)
            Fail(renewals, error);
    }

    void Renew(List<PendingRenewal> renewals)
    {
        foreach (var request in renewals)
        {
            var renewal = replica.RenewLease(request.Id);
            // Waiting for a revocation here would occupy the peer's connection, so the client's member retries.
            if (renewal is { IsPending: true, Error: StoreError.None })
            {
                awaitingApply.Add(request);
                continue;
            }
            if (renewal.Error == StoreError.None)
                LoopMetrics.LeasesRenewed.Add();
            request.Completion.TrySetResult(new PeerRpcResponse(renewal.Error, renewal.TtlSeconds));
        }
    }
}
