using System.Security.Cryptography;
using Google.Protobuf;
using Store.Api.Auth;
using Store.Node.Configuration;
using Store.Node.Loop;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Membership;
using Store.Rpc.Calls;
using Store.State;
using Store.State.Membership;

namespace Store.Api.Clusters;

/// <summary>Implements <c>etcdserverpb.Cluster</c>. The replica decides which membership changes are allowed.</summary>
public sealed class ClusterService(MemberIdentity identity, INode node, PeerSecurityCheck peers)
{
    public async ValueTask<RpcResult> ListAsync(MemberListRequest request, RpcCall call)
    {
        if (request.Linearizable && await node.ReadIndexAsync(call) is not StoreError.None and var error)
            return error;
        return RpcResult.Of(new MemberListResponse { Header = Header(), Members = { Members } });
    }

    public async ValueTask<RpcResult> AddAsync(MemberAddRequest request, RpcCall call)
    {
        if (peers.MemberAddError is { } reason)
            return RpcResult.Unknown("cannot add a member while authentication is enabled: " + reason);
        var member = new Member
        {
            ID = NewId(node.View.Cluster).Value,
            IsLearner = request.IsLearner,
            PeerURLs = { MemberUrls.Normalize(request.PeerURLs) },
        };
        var kind = request.IsLearner ? ConfigChangeKind.AddLearner : ConfigChangeKind.AddVoter;
        return await ChangeAsync(kind, member, call, () => new MemberAddResponse
            {
                Header = Header(),
                Member = member,
                Members = { Members },
            });
    }

    public ValueTask<RpcResult> RemoveAsync(MemberRemoveRequest request, RpcCall call) =>
        ChangeAsync(ConfigChangeKind.Remove, new() { ID = request.ID }, call, () =>
            new MemberRemoveResponse { Header = Header(), Members = { Members } }
        );

    public async ValueTask<RpcResult> UpdateAsync(MemberUpdateRequest request, RpcCall call)
    {
        if (!MemberUrls.AreValid(request.PeerURLs))
            return StoreError.MemberBadUrls;
        if (!node.View.Cluster.Members.TryGetValue(new(request.ID), out var old))
            return StoreError.MemberNotFound;
        // Keep all fields except the peer URLs. An update that dropped IsLearner would turn a learner into a voter.
        var member = MemberResponses.ToMessage(old);
        member.PeerURLs.Clear();
        member.PeerURLs.Add(MemberUrls.Normalize(request.PeerURLs));
        return await ChangeAsync(ConfigChangeKind.Update, member, call, () =>
            new MemberUpdateResponse { Header = Header(), Members = { Members } }
        );
    }

    public async ValueTask<RpcResult> PromoteAsync(MemberPromoteRequest request, RpcCall call)
    {
        var result = await ChangeAsync(ConfigChangeKind.Promote, new() { ID = request.ID }, call, () =>
            new MemberPromoteResponse { Header = Header(), Members = { Members } }
        );
        if (result.Failed)
            ClusterMetrics.LearnerPromotionFailures.WithLabels(("Reason", result.Status.Detail)).Add();
        else
            ClusterMetrics.LearnerPromotions.Add();
        return result;
    }

    async ValueTask<RpcResult> ChangeAsync(ConfigChangeKind kind, Member member, RpcCall call, Func<IMessage> respond)
    {
        var reply = await node.ChangeMembershipAsync(kind, new MemberChange { Member = member }, call.Aborted);
        var error = reply.Error != StoreError.None ? reply.Error : reply.Result?.Error ?? StoreError.None;
        return error == StoreError.None ? RpcResult.Of(respond()) : error;
    }

    /// <summary>Creates a response header without a revision, as etcd does for this service.</summary>
    ResponseHeader Header() => identity.Header(default, node.Status);

    IEnumerable<Member> Members => MemberResponses.All(node.View.Cluster);

    /// <summary>Generates a random ID that no current or removed member uses.</summary>
    static NodeId NewId(ClusterView cluster)
    {
        while (true)
        {
            var id = new NodeId(BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))));
            if (!id.IsNone && !cluster.Members.ContainsKey(id) && !cluster.Removed.Contains(id))
                return id;
        }
    }
}
