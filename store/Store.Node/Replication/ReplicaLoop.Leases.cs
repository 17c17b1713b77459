using Google.Protobuf;
using Store.Node.Peers;
using Store.Protocol.Etcdserverpb;
using Store.State;

namespace Store.Node.Replication;

/// <content>
/// Leases live at the leader. A renewal there first joins a read round: only a leader that others still follow may
/// renew, or a stalled one would renew what its successor has let run out. Elsewhere the question goes
/// to the leader.
/// </content>
public sealed partial class ReplicaLoop
{
    /// <summary>Renewals by the read round that they wait for.</summary>
    readonly Dictionary<ulong, List<PendingRenewal>> renewing = [];

    /// <summary>See <see cref="LeaseRenewal.IsPending"/>.</summary>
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

    Task<PeerRpcResponse> RenewHereAsync(LeaseId id)
    {
        var answer = NewAnswer<PeerRpcResponse>();
        inbox.Renew(new(id, answer));
        return answer.Task;
    }

    async Task<PeerRpcResponse> TimeToLiveHereAsync(LeaseId id)
    {
        if (await inbox.Read() is not StoreError.None and var error)
            return new(error);
        var lease = await AskAsync(replica => replica.TimeToLive(id));
        return new(lease.Error, lease.GrantedSeconds, lease.RemainingSeconds);
    }

    /// <summary>On every member, and those that have run out, too, as in etcd.</summary>
    static void CountLeases(IReadOnlyList<IMessage> answers)
    {
        for (var i = 0; i < answers.Count; i++)
        {
            if (answers[i] is not LeaseGrantResponse granted)
            {
                ReplicationMetrics.LeasesRevoked.Add();
                continue;
            }
            ReplicationMetrics.LeasesGranted.Add();
            ReplicationMetrics.LeaseTtlSeconds.Record(granted.TTL);
        }
    }

    void AskToRenew(List<PendingRenewal> renewals)
    {
        if (!replica.IsLeader)
        {
            Fail(renewals, StoreError.NotLeader);
            return;
        }
        renewing.Add(++lastReadId, [.. renewals]);
        replica.Read(lastReadId);
    }

    void AnswerRenewals(ReadReply read)
    {
        if (!renewing.Remove(read.ReadId, out var renewals))
            return;
        if (read.Error == StoreError.None)
            Renew(renewals);
        else
            Fail(renewals, read.Error);
    }

    /// <summary>After each new view: what these wait for may be applied by now.</summary>
    void RetryRenewals()
    {
        if (pendingRenewals.Count == 0)
            return;
        var again = pendingRenewals;
        pendingRenewals = [];
        Renew(again);
    }

    void Renew(List<PendingRenewal> renewals)
    {
        foreach (var (id, answer) in renewals)
        {
            var renewal = replica.RenewLease(id);
            if (renewal.IsPending)
            {
                pendingRenewals.Add(new(id, answer));
                continue;
            }
            if (renewal.Error == StoreError.None)
                ReplicationMetrics.LeasesRenewed.Add();
            answer.TrySetResult(new(renewal.Error, renewal.TtlSeconds));
        }
    }

    public Task<T> ReadLeasesAsync<T>(Func<LeaseReader, T> query) => AskAsync(replica => query(new(replica)));

    static void Fail(IEnumerable<PendingRenewal> renewals, StoreError error)
    {
        foreach (var renewal in renewals)
            renewal.Answer.TrySetResult(new(error));
    }
}
