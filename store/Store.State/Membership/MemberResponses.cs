using System.Diagnostics;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Raft;
using Store.Raft.Membership;

namespace Store.State.Membership;

/// <summary>Builds etcd's membership messages.</summary>
public static class MemberResponses
{
    public static Member ToMessage(ClusterMember member) =>
        new()
        {
            ID = member.Id.Value,
            Name = member.Name,
            IsLearner = member.IsLearner,
            PeerURLs = { member.PeerUrls },
            ClientURLs = { member.ClientUrls },
        };

    /// <summary>Returns all members, ordered by ID.</summary>
    public static IEnumerable<Member> All(ClusterView cluster) => cluster.Members.Values.Select(ToMessage);

    internal static IMessage For(ConfigChangeKind kind, NodeId id, ClusterView cluster) =>
        kind switch
        {
            ConfigChangeKind.AddVoter or ConfigChangeKind.AddLearner => new MemberAddResponse
            {
                Header = new(),
                Member = ToMessage(cluster.Members[id]),
                Members = { All(cluster) },
            },
            ConfigChangeKind.Promote => new MemberPromoteResponse { Header = new(), Members = { All(cluster) } },
            ConfigChangeKind.Remove => new MemberRemoveResponse { Header = new(), Members = { All(cluster) } },
            ConfigChangeKind.Update => new MemberUpdateResponse { Header = new(), Members = { All(cluster) } },
            _ => throw new UnreachableException(),
        };
}
