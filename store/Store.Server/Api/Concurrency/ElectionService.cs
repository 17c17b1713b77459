using Google.Protobuf;
using Store.Protocol.V3electionpb;

namespace Store.Server;

/// <summary>v3electionpb.Election but for its stream: the leader is who stands first in line, its value
/// what it proclaims.</summary>
sealed class ElectionService(LockQueue line)
{
    const string NotLeader = "election: not leader";

    public static RpcResult RequireLeader(LeaderKey? leader) =>
        leader is null ? RpcResult.Unknown("\"leader\" field must be provided") : default;

    /// <summary>Answers once elected. Who campaigns again with its lease keeps its place, and proclaims the new
    /// value.</summary>
    public async ValueTask<RpcResult> CampaignAsync(CampaignRequest request, RpcCall call)
    {
        var (lease, noLease) = await line.LeaseAsync(request.Lease, call);
        if (noLease is { } refused)
            return refused;
        var key = LockQueue.Key(request.Name, lease);
        var (entered, refusal) = await line.IfCreatedAtAsync(
            key,
            0,
            [LockQueue.Put(key, request.Value, lease)],
            [LockQueue.Get(key)],
            call
        );
        if (entered is null)
            return refusal!.Value;
        var leader = new LeaderKey
        {
            Name = request.Name,
            Key = key,
            Rev = entered.Header.Revision,
            Lease = lease,
        };
        if (!entered.Succeeded)
        {
            var own = entered.Responses[0].ResponseRange.Kvs[0];
            leader.Rev = own.CreateRevision;
            if (
                own.Value != request.Value
                && await ProclaimAsync(leader, request.Value, call) is { Message: null } failed
            )
            {
                await LeaveAsync(leader, call);
                return failed;
            }
        }

        var waited = false;
        try
        {
            var (header, problem) = await line.WaitAsync(request.Name, key, leader.Rev, NotLeader, call);
            if (header is null)
                return problem!.Value;
            waited = true;
        }
        finally
        {
            if (!waited && call.Aborted.IsCancellationRequested)
                await LeaveAsync(leader, call);
        }

        return RpcResult.Of(new CampaignResponse { Header = entered.Header, Leader = leader });
    }

    public async ValueTask<RpcResult> ProclaimAsync(ProclaimRequest request, RpcCall call)
    {
        var leader = request.Leader;
        var (lease, noLease) = await line.LeaseAsync(leader.Lease, call);
        return noLease ?? await ProclaimAsync(new(leader) { Lease = lease }, request.Value, call);
    }

    public async ValueTask<RpcResult> LeaderAsync(LeaderRequest request, RpcCall call)
    {
        var found = await line.FirstAsync(request.Name, call);
        if (found.Message is not Protocol.Etcdserverpb.TxnResponse response)
            return found.AsUnknown();
        if (response.Responses[0].ResponseRange.Kvs is [var first])
            return found.With(new LeaderResponse { Header = response.Header, Kv = first });
        found.Release();
        return RpcResult.Unknown("election: no leader");
    }

    /// <summary>Resigning twice, or from what somebody else now holds, is no error, as in etcd.</summary>
    public async ValueTask<RpcResult> ResignAsync(ResignRequest request, RpcCall call)
    {
        var (response, refusal) = await LeaveAsync(request.Leader, call);
        return response is null ? refusal!.Value : RpcResult.Of(new ResignResponse { Header = response.Header });
    }

    async ValueTask<RpcResult> ProclaimAsync(LeaderKey leader, ByteString value, RpcCall call)
    {
        var (response, refusal) = await line.IfCreatedAtAsync(
            leader.Key,
            leader.Rev,
            [LockQueue.Put(leader.Key, value, leader.Lease)],
            [],
            call
        );
        if (response is null)
            return refusal!.Value;
        return response.Succeeded
            ? RpcResult.Of(new ProclaimResponse { Header = response.Header })
            : RpcResult.Unknown(NotLeader);
    }

    Task<Step<Protocol.Etcdserverpb.TxnResponse>> LeaveAsync(LeaderKey leader, RpcCall call) =>
        line.IfCreatedAtAsync(leader.Key, leader.Rev, [LockQueue.Delete(leader.Key)], [], call);
}
