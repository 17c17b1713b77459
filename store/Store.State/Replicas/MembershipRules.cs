using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Hosting;
using Store.Raft.Membership;
using Store.State.Membership;

namespace Store.State.Replicas;

/// <summary>
/// Validates a membership change before the leader proposes it. Checks that depend only on replicated state are
/// repeated when the change is applied. Checks that depend on which members are currently reachable can only be
/// performed here.
/// </summary>
/// <param name="connectivityOf">
/// Returns the connectivity of a member. The local member is always <see cref="Connectivity.Steady"/>.
/// </param>
sealed class MembershipRules(
    ClusterView cluster,
    RaftStatus raft,
    Func<NodeId, Connectivity> connectivityOf,
    ReplicaOptions options
)
{
    /// <summary>
    /// The fraction of the leader's log that a learner must have replicated before it can be promoted.
    /// </summary>
    const double ReadyFraction = 0.9;

    readonly List<ClusterMember> voters = [.. cluster.Members.Values.Where(member => !member.IsLearner)];

    public StoreError Check(ConfigChangeKind kind, MemberChange change)
    {
        var id = new NodeId(change.Member.ID);
        return kind switch
        {
            ConfigChangeKind.AddVoter or ConfigChangeKind.AddLearner => CheckAdd(kind, id, change),
            ConfigChangeKind.Remove => CheckRemove(id),
            ConfigChangeKind.Promote => CheckPromote(id),
            _ => CheckUpdate(id, change),
        };
    }

    StoreError CheckAdd(ConfigChangeKind kind, NodeId id, MemberChange change)
    {
        if (options.StrictReconfigCheck && CheckQuorum(kind) is not StoreError.None and var error)
            return error;
        if (cluster.Removed.Contains(id))
            return StoreError.MemberNotFound;
        if (cluster.Members.ContainsKey(id))
            return StoreError.MemberExists;
        if (change.Member.PeerURLs.Count == 0)
            return StoreError.MemberBadUrls;
        if (IsPeerUrlInUse(change, except: NodeId.None))
            return StoreError.PeerUrlExists;
        return
            kind == ConfigChangeKind.AddLearner
            && cluster.Members.Values.Count(member => member.IsLearner) >= options.MaxLearners
            ? StoreError.TooManyLearners
            : StoreError.None;
    }

    /// <summary>
    /// Checks that the cluster would keep its quorum if the new member never started. The check applies to a new voter
    /// and also to a learner, which becomes a voter when it is promoted.
    /// </summary>
    StoreError CheckQuorum(ConfigChangeKind kind)
    {
        var started = voters.Count(IsStarted);
        // A running single-member cluster may always add a second member, because it has no other way to grow.
        if (
            kind == ConfigChangeKind.AddVoter
            && !(voters.Count == 1 && started == 1)
            && started < Quorum.Size(voters.Count + 1)
        )
            return StoreError.MemberNotEnoughStarted;
        return
            voters.Count > 1
            && voters.Count(voter => connectivityOf(voter.Id) == Connectivity.Steady) < Quorum.Size(voters.Count + 1)
            ? StoreError.UnhealthyCluster
            : StoreError.None;
    }

    StoreError CheckRemove(NodeId id)
    {
        if (!cluster.Members.TryGetValue(id, out var member))
            return StoreError.MemberNotFound;
        if (member.IsLearner)
            return StoreError.None;
        var others = voters.Where(voter => voter.Id != id).ToList();
        // The last voter can never be removed, even if the strict reconfiguration check is disabled.
        if (others.Count == 0)
            return StoreError.MemberNotEnoughStarted;
        if (!options.StrictReconfigCheck)
            return StoreError.None;
        if (others.Count(IsStarted) < Quorum.Size(others.Count))
            return StoreError.MemberNotEnoughStarted;
        // A member that is down does not contribute to the active quorum, so removing it is safe.
        if (connectivityOf(id) == Connectivity.None)
            return StoreError.None;
        // Like etcd, subtract the member being removed even if it was not counted as active. As a result, no member can
        // be removed immediately after startup.
        var steady = voters.Count(voter => connectivityOf(voter.Id) == Connectivity.Steady);
        return steady - 1 < Quorum.Size(others.Count) ? StoreError.UnhealthyCluster : StoreError.None;
    }

    StoreError CheckPromote(NodeId id)
    {
        if (!cluster.Members.TryGetValue(id, out var member))
            return StoreError.MemberNotFound;
        if (!member.IsLearner)
            return StoreError.MemberNotLearner;
        var progress = raft.Followers.FirstOrDefault(follower => follower.Id == id);
        if (progress is null || progress.Match.Value <= raft.LastIndex.Value * ReadyFraction)
            return StoreError.LearnerNotReady;
        if (!options.StrictReconfigCheck)
            return StoreError.None;
        return voters.Count(IsStarted) + 1 < Quorum.Size(voters.Count + 1)
            ? StoreError.MemberNotEnoughStarted
            : StoreError.None;
    }

    StoreError CheckUpdate(NodeId id, MemberChange change)
    {
        if (!cluster.Members.ContainsKey(id))
            return StoreError.MemberNotFound;
        if (change.Member.PeerURLs.Count == 0)
            return StoreError.MemberBadUrls;
        return IsPeerUrlInUse(change, except: id) ? StoreError.PeerUrlExists : StoreError.None;
    }

    bool IsPeerUrlInUse(MemberChange change, NodeId except) =>
        cluster.Members.Values.Any(member =>
            member.Id != except && member.PeerUrls.Any(change.Member.PeerURLs.Contains)
        );

    static bool IsStarted(ClusterMember member) => member.Name.Length > 0;
}

/// <summary>
/// Describes how stable this member's connection to a peer is. etcd uses HealthInterval for the same purpose.
/// </summary>
enum Connectivity
{
    None,

    /// <summary>The peer has been connected for less than 5 s and may be crash-looping.</summary>
    New,
    Steady,
}
