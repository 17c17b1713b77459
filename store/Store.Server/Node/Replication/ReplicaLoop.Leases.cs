using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.State;

namespace Store.Server;

/// <content>
/// Leases live at the leader. A renewal there first joins a read round: only a leader that others still follow may
/// renew, or a stalled one would renew what its successor has let run out. Elsewhere the question goes
/// to the leader.
/// </content>
public sealed partial class ReplicaLoop
{
    /// <summary>Renewals by the read round that they wait for.</summary>
    readonly Dictionary<ulong, List<(LeaseId Id, TaskCompletionSource<LeaseRenewal> Answer)>> renewing = [];

    /// <summary>See <see cref="LeaseRenewal.IsPending"/>.</summary>
    List<(LeaseId Id, TaskCompletionSource<LeaseRenewal> Answer)> pendingRenewals = [];

    public async Task<LeaseRenewal> RenewLeaseAsync(LeaseId id, CancellationToken cancellationToken) =>
        await RetryAtLeaderAsync(current => TryRenewAsync(current, id), cancellationToken)
        ?? new(StoreError.Timeout, 0);

    public async Task<LeaseRemaining> LeaseTimeToLiveAsync(LeaseId id, CancellationToken cancellationToken) =>
        await RetryAtLeaderAsync(current => TryTimeToLiveAsync(current, id), cancellationToken)
        ?? new(StoreError.Timeout, 0, 0);

    /// <summary>False if another attempt may succeed. A leader that is stopping will have a successor.</summary>
    bool IsFinal(StoreError error) =>
        error is StoreError.None or StoreError.LeaseNotFound || (error == StoreError.Stopped && stopping);

    internal Task<LeaseRenewal> RenewHereAsync(LeaseId id)
    {
        var answer = NewAnswer<LeaseRenewal>();
        inbox.Renew(id, answer);
        return answer.Task;
    }

    internal async Task<LeaseRemaining> TimeToLiveHereAsync(LeaseId id)
    {
        var confirmed = await inbox.Read();
        return confirmed == StoreError.None ? await AskAsync(replica => replica.TimeToLive(id)) : new(confirmed, 0, 0);
    }

    async Task<LeaseRenewal?> TryRenewAsync(Leadership current, LeaseId id)
    {
        LeaseRenewal renewal;
        if (current.Leader == Status.Id)
            renewal = await RenewHereAsync(id).WaitAsync(current.Ended);
        else if (await AskAboutLeaseAsync(current, PeerRpcMethod.RenewLease, id) is { } reader)
            renewal = new(reader.Name<StoreError>(), (long)reader.Long());
        else
            return null;
        return IsFinal(renewal.Error) ? renewal : null;
    }

    async Task<LeaseRemaining?> TryTimeToLiveAsync(Leadership current, LeaseId id)
    {
        LeaseRemaining remaining;
        if (current.Leader == Status.Id)
            remaining = await TimeToLiveHereAsync(id).WaitAsync(current.Ended);
        else if (await AskAboutLeaseAsync(current, PeerRpcMethod.LeaseTimeToLive, id) is { } reader)
            remaining = new(reader.Name<StoreError>(), (long)reader.Long(), (long)reader.Long());
        else
            return null;
        return IsFinal(remaining.Error) ? remaining : null;
    }

    Task<PayloadReader?> AskAboutLeaseAsync(Leadership current, PeerRpcMethod kind, LeaseId id) =>
        network.AskAsync(
            current.Leader,
            question =>
            {
                question.WriteByte((byte)kind);
                question.WriteLong((ulong)id.Value);
            },
            options.RequestTimeout,
            current.Ended
        );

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

    void AskToRenew(List<(LeaseId Id, TaskCompletionSource<LeaseRenewal> Answer)> renewals)
    {
        if (!replica.IsLeader)
        {
            foreach (var (_, answer) in renewals)
                answer.TrySetResult(new(StoreError.NotLeader, 0));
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
            foreach (var (_, answer) in renewals)
                answer.TrySetResult(new(read.Error, 0));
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

    void Renew(List<(LeaseId Id, TaskCompletionSource<LeaseRenewal> Answer)> renewals)
    {
        foreach (var (id, answer) in renewals)
        {
            var renewal = replica.RenewLease(id);
            if (renewal.IsPending)
            {
                pendingRenewals.Add((id, answer));
                continue;
            }
            if (renewal.Error == StoreError.None)
                ReplicationMetrics.LeasesRenewed.Add();
            answer.TrySetResult(renewal);
        }
    }

    void FailRenewals(List<(LeaseId Id, TaskCompletionSource<LeaseRenewal> Answer)> queued)
    {
        foreach (
            var (_, answer) in queued.Concat(pendingRenewals).Concat(renewing.Values.SelectMany(renewals => renewals))
        )
        {
            answer.TrySetResult(new(StoreError.Stopped, 0));
        }
    }

    public Task<T> ReadLeasesAsync<T>(Func<LeaseReader, T> query) => AskAsync(replica => query(new(replica)));
}
