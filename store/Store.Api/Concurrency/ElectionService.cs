using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.V3electionpb;
using Store.Rpc.Calls;

namespace Store.Api.Concurrency;

/// <summary>
/// Implements the unary methods of <c>v3electionpb.Election</c>. The first key in the queue belongs to the leader and
/// contains the value that the leader proclaimed.
/// </summary>
public sealed class ElectionService(LockQueue queue)
{
    const string NotLeader = "election: not leader";

    public static RpcResult RequireLeader(LeaderKey? leader) =>
        leader is null ? RpcResult.Unknown("\"leader\" field must be provided") : default;

    /// <summary>
    /// Waits until the caller is elected. If the caller campaigns again with the same lease, it keeps its position in
    /// the queue and proclaims the new value.
    /// </summary>
    public ValueTask<RpcResult> CampaignAsync(CampaignRequest request, RpcCall call) =>
        queue.WithLeaseAsync(request.Lease, call, lease => CampaignAsync(request, lease, call));

    public ValueTask<RpcResult> ProclaimAsync(ProclaimRequest request, RpcCall call) =>
        queue.WithLeaseAsync(request.Leader.Lease, call, lease =>
            ProclaimAsync(new(request.Leader) { Lease = lease }, request.Value, call)
        );

    public async ValueTask<RpcResult> LeaderAsync(LeaderRequest request, RpcCall call)
    {
        var found = await queue.ReadFirstAsync(request.Name, call);
        if (found.Message is not TxnResponse response)
            return found.AsUnknown();
        if (response.Responses[0].ResponseRange.Kvs is [var first])
            return found.WithMessage(new LeaderResponse { Header = response.Header, Kv = first });
        found.Release();
        return RpcResult.Unknown("election: no leader");
    }

    /// <summary>
    /// Resigns leadership. As in etcd, resigning twice or resigning after another candidate was elected is not an
    /// error.
    /// </summary>
    public async ValueTask<RpcResult> ResignAsync(ResignRequest request, RpcCall call)
    {
        var result = await queue.DequeueAsync(request.Leader.Key, request.Leader.Rev, call);
        return result.Message is TxnResponse deleted
            ? RpcResult.Of(new ResignResponse { Header = deleted.Header })
            : result;
    }

    async ValueTask<RpcResult> CampaignAsync(CampaignRequest request, long lease, RpcCall call)
    {
        var (enqueued, result) = await queue.EnqueueAsync(request.Name, request.Value, lease, call);
        if (enqueued is not var (key, revision, _))
            return result;
        var leader = new LeaderKey
        {
            Name = request.Name,
            Key = key,
            Rev = revision,
            Lease = lease,
        };
        if (enqueued.HasOtherValue && await ProclaimAsync(leader, request.Value, call) is { Failed: true } failed)
        {
            await queue.DequeueAsync(key, leader.Rev, call);
            return failed;
        }

        var elected = false;
        try
        {
            result = await queue.WaitAsync(request.Name, key, leader.Rev, NotLeader, call);
            elected = !result.Failed;
            return elected ? RpcResult.Of(new CampaignResponse { Header = enqueued.Header, Leader = leader }) : result;
        }
        finally
        {
            if (!elected && call.Aborted.IsCancellationRequested)
                await queue.DequeueAsync(key, leader.Rev, call);
        }
    }

    async ValueTask<RpcResult> ProclaimAsync(LeaderKey leader, ByteString value, RpcCall call)
    {
        var result = await queue.UpdateAsync(leader.Key, leader.Rev, value, leader.Lease, call);
        return result.Message switch
        {
            TxnResponse { Succeeded: true } updated => RpcResult.Of(new ProclaimResponse { Header = updated.Header }),
            TxnResponse => RpcResult.Unknown(NotLeader),
            _ => result,
        };
    }
}
