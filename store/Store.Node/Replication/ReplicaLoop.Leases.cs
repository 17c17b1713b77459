using Google.Protobuf;
using Store.Node.Peers;
using Store.Protocol.Etcdserverpb;
using Store.State;
using Store.State.Leases;
using Store.State.Replicas;

namespace Store.Node.Replication;

/// <content>
/// Handles lease requests. Only the leader serves these requests, and other members forward them to the leader. A
/// renewal first waits for a ReadIndex round to confirm leadership. Otherwise, a stalled former leader could renew a
/// lease that the new leader has already expired.
/// </content>
public sealed partial class ReplicaLoop
{
    /// <summary>The pending renewals, keyed by the ReadIndex round that they are waiting for.</summary>
    readonly Dictionary<ulong, List<PendingRenewal>> renewing = [];

    /// <summary>
    /// The lease renewals that must be retried after more entries have been applied. See
    /// <see cref="LeaseRenewal.IsPending"/>.
    /// </summary>
    List<PendingRenewal> pendingRenewals = [];

    public async Task<LeaseRenewal> RenewLeaseAsync(LeaseId id, CancellationToken cancellationToken)
    {
        var response = await CallLeaderAsync(new(PeerRpcMethod.RenewLease, id.Value), cancellationToken);
        return new(response.Error, response.First);
    }

    public async Task<LeaseRemaining> LeaseTimeToLiveAsync(LeaseId id, CancellationToken cancellationToken)
    {
        var response = await CallLeaderAsync(new(PeerRpcMethod.LeaseTimeToLive, id.Value), cancellationToken);
        return new(response.Error, response.First, response.Second);
    }

    Task<PeerRpcResponse> RenewLocalAsync(LeaseId id)
    {
        var completion = NewCompletionSource<PeerRpcResponse>();
        inbox.Renew(new(id, completion));
        return completion.Task;
    }

    async Task<PeerRpcResponse> TimeToLiveLocalAsync(LeaseId id)
    {
        if (await inbox.Read() is not StoreError.None and var error)
            return new(error);
        var lease = await QueryAsync(replica => replica.TimeToLive(id));
        return new(lease.Error, lease.GrantedSeconds, lease.RemainingSeconds);
    }

    /// <summary>
    /// Updates the lease metrics. As in etcd, every member counts grants and revocations, and expired leases count as
    /// revoked.
    /// </summary>
    static void CountLeases(IReadOnlyList<IMessage> responses)
    {
        for (var i = 0; i < responses.Count; i++)
        {
            if (responses[i] is not LeaseGrantResponse granted)
            {
                ReplicationMetrics.LeasesRevoked.Add();
                continue;
            }
            ReplicationMetrics.LeasesGranted.Add();
            ReplicationMetrics.LeaseTtlSeconds.Record(granted.TTL);
        }
    }

    void StartRenewals(List<PendingRenewal> renewals)
    {
        if (!replica.IsLeader)
        {
            Fail(renewals, StoreError.NotLeader);
            return;
        }
        renewing.Add(++lastReadId, [.. renewals]);
        replica.Read(lastReadId);
    }

    void CompleteRenewals(ReadReply read)
    {
        if (!renewing.Remove(read.ReadId, out var renewals))
            return;
        if (read.Error == StoreError.None)
            Renew(renewals);
        else
            Fail(renewals, read.Error);
    }

    /// <summary>
    /// Retries the pending renewals. Called after each new view, because the entries that they are waiting for may have
    /// been applied.
    /// </summary>
    void RetryRenewals()
    {
        if (pendingRenewals.Count == 0)
            return;
        var retries = pendingRenewals;
        pendingRenewals = [];
        Renew(retries);
    }

    void Renew(List<PendingRenewal> renewals)
    {
        foreach (var (id, completion) in renewals)
        {
            var renewal = replica.RenewLease(id);
            if (renewal.IsPending)
            {
                pendingRenewals.Add(new(id, completion));
                continue;
            }
            if (renewal.Error == StoreError.None)
                ReplicationMetrics.LeasesRenewed.Add();
            completion.TrySetResult(new(renewal.Error, renewal.TtlSeconds));
        }
    }

    public Task<T> ReadLeasesAsync<T>(Func<LeaseReader, T> query) => QueryAsync(replica => query(new(replica)));

    static void Fail(IEnumerable<PendingRenewal> renewals, StoreError error)
    {
        foreach (var renewal in renewals)
            renewal.Completion.TrySetResult(new(error));
    }
}
