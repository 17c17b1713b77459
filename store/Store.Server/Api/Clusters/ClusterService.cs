using System.Security.Cryptography;
using Google.Protobuf.Collections;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State;

namespace Store.Server;

/// <summary>etcdserverpb.Cluster. What may change when is decided by the replica; here requests become
/// changes and views become answers.</summary>
sealed class ClusterService(MemberIdentity identity, INode loop, PeerSecurityCheck peers)
{
    public async ValueTask<RpcResult> ListAsync(MemberListRequest request, RpcCall call)
    {
        if (request.Linearizable && await loop.ReadIndexAsync(call) is not StoreError.None and var error)
            return error;
        var response = new MemberListResponse { Header = Header() };
        AddMembers(response.Members);
        return RpcResult.Of(response);
    }

    public async ValueTask<RpcResult> AddAsync(MemberAddRequest request, RpcCall call)
    {
        if (peers.WhyNotJoined is { } why)
            return RpcResult.Unknown("the member is not added while authentication is on: " + why);
        var member = new Member
        {
            ID = NewId(loop.View.Cluster).Value,
            IsLearner = request.IsLearner,
            PeerURLs = { MemberUrls.Normalize(request.PeerURLs) },
        };
        var error = await ChangeAsync(
            request.IsLearner ? ConfigChangeKind.AddLearner : ConfigChangeKind.AddVoter,
            member,
            call
        );
        if (error != StoreError.None)
            return error;
        var response = new MemberAddResponse { Header = Header(), Member = member };
        AddMembers(response.Members);
        return RpcResult.Of(response);
    }

    public async ValueTask<RpcResult> RemoveAsync(MemberRemoveRequest request, RpcCall call)
    {
        var error = await ChangeAsync(ConfigChangeKind.Remove, new() { ID = request.ID }, call);
        if (error != StoreError.None)
            return error;
        var response = new MemberRemoveResponse { Header = Header() };
        AddMembers(response.Members);
        return RpcResult.Of(response);
    }

    public async ValueTask<RpcResult> UpdateAsync(MemberUpdateRequest request, RpcCall call)
    {
        if (!MemberUrls.AreValid(request.PeerURLs))
            return StoreError.MemberBadUrls;
        if (!loop.View.Cluster.Members.TryGetValue(new(request.ID), out var old))
            return StoreError.MemberNotFound;
        // Everything but the addresses stays: an update that forgot IsLearner would make the learner a voter.
        var member = MemberResponses.Of(old);
        member.PeerURLs.Clear();
        member.PeerURLs.Add(MemberUrls.Normalize(request.PeerURLs));
        var error = await ChangeAsync(ConfigChangeKind.Update, member, call);
        if (error != StoreError.None)
            return error;
        var response = new MemberUpdateResponse { Header = Header() };
        AddMembers(response.Members);
        return RpcResult.Of(response);
    }

    public async ValueTask<RpcResult> PromoteAsync(MemberPromoteRequest request, RpcCall call)
    {
        var error = await ChangeAsync(ConfigChangeKind.Promote, new() { ID = request.ID }, call);
        if (error != StoreError.None)
        {
            ClusterMetrics.LearnerPromotionFailures.Of(("Reason", StatusMapping.ToStatus(error).Detail)).Add();
            return error;
        }
        ClusterMetrics.LearnerPromotions.Add();
        var response = new MemberPromoteResponse { Header = Header() };
        AddMembers(response.Members);
        return RpcResult.Of(response);
    }

    async ValueTask<StoreError> ChangeAsync(ConfigChangeKind kind, Member member, RpcCall call)
    {
        var reply = await loop.ChangeMembershipAsync(kind, new MemberChange { Member = member }, call.Aborted);
        return reply.Error != StoreError.None ? reply.Error : reply.Result?.Error ?? StoreError.None;
    }

    /// <summary>Without a revision, as etcd leaves it.</summary>
    ResponseHeader Header() => identity.Header(default, loop.Status);

    void AddMembers(RepeatedField<Member> members) => members.Add(MemberResponses.All(loop.View.Cluster));

    /// <summary>Any number that no member has or had.</summary>
    static NodeId NewId(ClusterView cluster)
    {
        Span<byte> bytes = stackalloc byte[sizeof(ulong)];
        while (true)
        {
            RandomNumberGenerator.Fill(bytes);
            var id = new NodeId(BitConverter.ToUInt64(bytes));
            if (!id.IsNone && !cluster.Members.ContainsKey(id) && !cluster.Removed.Contains(id))
                return id;
        }
    }
}
