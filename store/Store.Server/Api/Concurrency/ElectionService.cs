using Google.Protobuf;
using Store.Protocol.V3electionpb;

namespace Store.Server;

/// <summary>v3electionpb.Election but for its stream: the leader is who stands first in line, its value
/// what it proclaims.</summary>
sealed class ElectionService(LockQueue line)
{
    const string NotLeader = "election: not leader";

    static RpcResult LeaderMissing => RpcResult.Refuse("\"leader\" field must be provided");

    public IEnumerable<UnaryMethod> Methods =>
        [
            UnaryMethod.At("/v3electionpb.Election/Campaign", CampaignRequest.Parser, CampaignAsync),
            UnaryMethod.At("/v3electionpb.Election/Proclaim", ProclaimRequest.Parser, ProclaimAsync),
            UnaryMethod.At("/v3electionpb.Election/Leader", LeaderRequest.Parser, LeaderAsync),
            UnaryMethod.At("/v3electionpb.Election/Resign", ResignRequest.Parser, ResignAsync),
        ];

    /// <summary>Answers once elected. Who campaigns again with its lease keeps its place, and proclaims the new
    /// value.</summary>
    async ValueTask<RpcResult> CampaignAsync(CampaignRequest request, RpcCall call)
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

    async ValueTask<RpcResult> ProclaimAsync(ProclaimRequest request, RpcCall call)
    {
        if (request.Leader is not { } leader)
            return LeaderMissing;
        var (lease, noLease) = await line.LeaseAsync(leader.Lease, call);
        return noLease ?? await ProclaimAsync(new(leader) { Lease = lease }, request.Value, call);
    }

    async ValueTask<RpcResult> LeaderAsync(LeaderRequest request, RpcCall call)
    {
        var found = await line.FirstAsync(request.Name, call);
        if (found.Message is not Protocol.Etcdserverpb.TxnResponse response)
            return LockQueue.Refuse(found);
        if (response.Responses[0].ResponseRange.Kvs is [var first])
            return found.As(new LeaderResponse { Header = response.Header, Kv = first });
        found.Release();
        return RpcResult.Refuse("election: no leader");
    }

    /// <summary>Resigning twice, or from what somebody else now holds, is no error, as in etcd.</summary>
    async ValueTask<RpcResult> ResignAsync(ResignRequest request, RpcCall call)
    {
        if (request.Leader is not { } leader)
            return LeaderMissing;
        var (response, refusal) = await LeaveAsync(leader, call);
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
            : RpcResult.Refuse(NotLeader);
    }

    Task<Step<Protocol.Etcdserverpb.TxnResponse>> LeaveAsync(LeaderKey leader, RpcCall call) =>
        line.IfCreatedAtAsync(leader.Key, leader.Rev, [LockQueue.Delete(leader.Key)], [], call);
}
