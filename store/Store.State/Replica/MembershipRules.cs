using Store.Protocol.Replicated;
using Store.Raft;

namespace Store.State;

/// <summary>
/// The checks on a change of membership before the leader proposes it. What depends on the log alone is
/// checked again when the change is applied; what depends on who is alive just now can only be checked here.
/// </summary>
/// <param name="contactWith">Steady for this member itself.</param>
sealed class MembershipRules(
    ClusterView cluster,
    RaftStatus raft,
    Func<NodeId, Contact> contactWith,
    ReplicaOptions options
)
{
    /// <summary>A learner may vote once it holds this share of the leader's log.</summary>
    const double ReadyShare = 0.9;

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
        if (PeerUrlTaken(change, except: NodeId.None))
            return StoreError.PeerUrlExists;
        return
            kind == ConfigChangeKind.AddLearner
            && cluster.Members.Values.Count(member => member.IsLearner) >= options.LearnersMax
            ? StoreError.TooManyLearners
            : StoreError.None;
    }

    /// <summary>
    /// Whether the cluster would still work with a newcomer that never starts: a voter now, or a learner that somebody
    /// promotes.
    /// </summary>
    StoreError CheckQuorum(ConfigChangeKind kind)
    {
        var started = voters.Count(IsStarted);
        // A lone started member may always grow to two: there is no other way out of one.
        if (
            kind == ConfigChangeKind.AddVoter
            && !(voters.Count == 1 && started == 1)
            && started < Quorum.Size(voters.Count + 1)
        )
            return StoreError.MemberNotEnoughStarted;
        return
            voters.Count > 1
            && voters.Count(voter => contactWith(voter.Id) == Contact.Steady) < Quorum.Size(voters.Count + 1)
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
        // Nobody would be left to decide anything, whatever the flag says.
        if (others.Count == 0)
            return StoreError.MemberNotEnoughStarted;
        if (!options.StrictReconfigCheck)
            return StoreError.None;
        if (others.Count(IsStarted) < Quorum.Size(others.Count))
            return StoreError.MemberNotEnoughStarted;
        // A member that is down is no part of the quorum that works: taking it away harms nobody.
        if (contactWith(id) == Contact.None)
            return StoreError.None;
        // etcd takes one off for the member that goes, whether it has counted it or not: right after a start nobody
        // goes.
        var steady = voters.Count(voter => contactWith(voter.Id) == Contact.Steady);
        return steady - 1 < Quorum.Size(others.Count) ? StoreError.UnhealthyCluster : StoreError.None;
    }

    StoreError CheckPromote(NodeId id)
    {
        if (!cluster.Members.TryGetValue(id, out var member))
            return StoreError.MemberNotFound;
        if (!member.IsLearner)
            return StoreError.MemberNotLearner;
        var progress = raft.Followers.FirstOrDefault(follower => follower.Id == id);
        if (progress is null || progress.Match.Value <= raft.LastIndex.Value * ReadyShare)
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
        return PeerUrlTaken(change, except: id) ? StoreError.PeerUrlExists : StoreError.None;
    }

    bool PeerUrlTaken(MemberChange change, NodeId except) =>
        cluster.Members.Values.Any(member =>
            member.Id != except && member.PeerUrls.Any(change.Member.PeerURLs.Contains)
        );

    static bool IsStarted(ClusterMember member) => member.Name.Length > 0;
}

/// <summary>How well this member knows that another is there (etcd's HealthInterval).</summary>
enum Contact
{
    None,

    /// <summary>For less than 5 s: it may be one that starts and ends again and again.</summary>
    New,
    Steady,
}
