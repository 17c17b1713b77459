using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.Raft;
using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.State.Links;
using Store.State.Views;

namespace Store.Node.Bootstrap;

/// <summary>
/// Implements --force-new-cluster. At startup, it appends committed log entries that remove all other members.
/// </summary>
/// <remarks>
/// <para>As in etcd, the cluster and the member keep their IDs, so clients, monitoring and manifests continue to work.
/// The old members are fenced off by being marked as removed. An old member that contacts this member learns of its
/// removal and exits, and its ID is never reused. Changing the cluster ID would also stop the old members from
/// connecting. However, two old members could then form a separate cluster and keep serving the same clients. The new
/// term is higher than any term that this member has seen.</para>
/// <para>Unlike etcd, this implementation keeps entries that are not known to be committed. Some of these entries may
/// have been acknowledged to clients, because a member can learn of a commit later than the client does.</para>
/// </remarks>
public static class ForcedNewCluster
{
    /// <summary>
    /// Returns the entries to append to the log, or <c>null</c> if there is neither a member to remove nor a revision
    /// to raise. The directory of a single member may be an old copy, so it needs a new revision too.
    /// </summary>
    /// <param name="epoch">The ID and the start time of the epoch that marks the possible loss of writes.</param>
    /// <exception cref="BootException">This member is not part of the stored membership.</exception>
    public static PersistRequest? Entries(RaftStart start, NodeId self, Epoch epoch)
    {
        var (voters, learners) = Members(start);
        if (!voters.Contains(self) && !learners.Contains(self))
            throw new BootException(
                $"--force-new-cluster: {self} is not a member of the cluster stored in its data directory; use the data"
                    + $" directory of a current member, or restore a snapshot"
            );
        var changes = new List<(ConfigChangeKind, Member)>();
        if (learners.Contains(self))
            changes.Add((ConfigChangeKind.Promote, new() { ID = self.Value }));
        foreach (var other in voters.Union(learners).Where(id => id != self).Order())
            changes.Add((ConfigChangeKind.Remove, new() { ID = other.Value }));
        if (changes.Count == 0 && !RevisionJump.IsRequestedBy(epoch))
            return null;

        var last = start.Entries is [.., var entry] ? entry.Index : start.Snapshot.Index;
        var term = new Term(start.HardState.Term.Value + 1);
        var recovery = new Entry(term, last.Next, EntryKind.Normal, new Command { Recovery = epoch }.ToByteArray());
        var removals = InitialMembership.Committed(term, after: recovery.Index, changes);
        return removals with { Entries = [recovery, .. removals.Entries] };
    }

    /// <summary>A cluster with a link takes its revision from its source, or forks.</summary>
    internal static Epoch EpochFor(StateView view) =>
        view.Replication.Cluster is null ? RevisionJump.Request(NewEpoch()) : NewEpoch();

    internal static Epoch NewEpoch() =>
        new()
        {
            Id = (ulong)Random.Shared.NextInt64(1, long.MaxValue),
            PromotedTimeMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(),
        };

    public static RaftStart Append(RaftStart start, PersistRequest forced) =>
        start with
        {
            HardState = forced.HardState!.Value,
            Entries = [.. start.Entries, .. forced.Entries],
        };

    /// <summary>
    /// Returns the membership, including configuration changes that are in the log but not yet applied.
    /// </summary>
    public static (HashSet<NodeId> Voters, HashSet<NodeId> Learners) Members(RaftStart start)
    {
        var config = start.Config ?? start.Snapshot.Config;
        var voters = config.Voters.ToHashSet();
        var learners = config.Learners.ToHashSet();
        foreach (
            var entry in start.Entries.Where(entry =>
                entry.Index > start.Applied && entry.Kind == EntryKind.ConfigChange
            )
        )
        {
            var change = ConfigChange.Decode(entry.Data);
            if (change.Kind == ConfigChangeKind.Update)
                continue;
            voters.Remove(change.Node);
            learners.Remove(change.Node);
            if (change.Kind == ConfigChangeKind.AddLearner)
                learners.Add(change.Node);
            else if (change.Kind != ConfigChangeKind.Remove)
                voters.Add(change.Node);
        }
        return (voters, learners);
    }
}
