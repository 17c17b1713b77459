using System.Collections.Immutable;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;

namespace Store.State.Replicas;

/// <summary>
/// Holds the members' CORRUPT alarms as of the last applied batch, and proposes changes to them on the leader.
/// </summary>
sealed class CorruptAlarms(NodeId self, LocalState state, LeaderProposer proposer)
{
    /// <summary>The members whose state differs from that of the majority.</summary>
    public ImmutableSortedSet<NodeId> Diverged { get; private set; } = [];

    /// <summary>The members whose files are corrupt.</summary>
    public ImmutableSortedSet<NodeId> Corrupted { get; private set; } = [];

    /// <summary>
    /// The log index at which an alarm was last raised or cleared. A hash comparison at an earlier index cannot prove
    /// that a member has recovered.
    /// </summary>
    public LogIndex ChangeIndex { get; private set; }

    public bool IsSelfDiverged => Diverged.Contains(self);

    /// <summary>Whether the state's alarms have changed since the last call to <see cref="Load"/>.</summary>
    public bool IsOutdated =>
        !ReferenceEquals(state.View.Cluster.Diverged, Diverged)
        || !ReferenceEquals(state.View.Cluster.Corrupted, Corrupted);

    public void Load()
    {
        Diverged = state.View.Cluster.Diverged;
        Corrupted = state.View.Cluster.Corrupted;
        ChangeIndex = state.Applied;
    }

    /// <summary>Returns whether a divergence needs an alarm that is not active yet.</summary>
    /// <param name="member">The diverged member, or <see cref="NodeId.None"/> for the cluster-wide alarm.</param>
    public bool NeedsAlarm(NodeId member)
    {
        var cluster = state.View.Cluster;
        if (cluster.IsCorrupt)
            return false;
        return member.IsNone || (!cluster.Diverged.Contains(member) && state.Machine.Config.Contains(member));
    }

    /// <summary>
    /// Proposes the alarm for a diverged member or for the whole cluster. As in etcd, all writes stop if no state has a
    /// majority, because no member is then known to be correct.
    /// </summary>
    /// <param name="member">The diverged member, or <see cref="NodeId.None"/> for the cluster-wide alarm.</param>
    public void RaiseDivergence(NodeId member)
    {
        if (!NeedsAlarm(member))
            return;
        if (!member.IsNone)
        {
            Propose(new Divergence { MemberId = member.Value });
            return;
        }
        var alarm = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Corrupt };
        proposer.TryPropose(new Command { Alarm = alarm });
    }

    public void ClearDivergence(NodeId member) => Propose(new Divergence { MemberId = member.Value, Healed = true });

    public void RaiseCorruptFiles(NodeId member) => Propose(new Divergence { MemberId = member.Value, Corrupt = true });

    public void ClearCorruptFiles(NodeId member) =>
        Propose(
            new Divergence
            {
                MemberId = member.Value,
                Corrupt = true,
                Healed = true,
            }
        );

    void Propose(Divergence change) => proposer.TryPropose(new Command { Divergence = change });
}
