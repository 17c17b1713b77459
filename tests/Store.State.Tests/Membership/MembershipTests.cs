using Store.Protocol.Etcdserverpb;
using Store.Raft;
using Store.Raft.Membership;
using Xunit;

namespace Store.State.Tests;

public sealed class MembershipTests
{
    [Fact]
    public void Members_can_be_added_promoted_updated_and_permanently_removed()
    {
        var machine = new Machine();
        machine.Change(ConfigChangeKind.AddVoter, 1, "http://a");
        var added = machine.Change(ConfigChangeKind.AddLearner, 2, "http://b");
        Assert.Equal(70UL, added.RequestId);
        var response = Assert.IsType<MemberAddResponse>(added.Response);
        Assert.Equal((2UL, true, 2), (response.Member.ID, response.Member.IsLearner, response.Members.Count));
        Assert.Equal("voters [1] learners [2]", machine.State.Config.ToString());
        machine.Change(ConfigChangeKind.Promote, 2);
        Assert.Equal(["http://b"], machine.View.Cluster.Members[new(2)].PeerUrls);
        machine.Change(ConfigChangeKind.Update, 2, "http://c");
        Assert.Equal(["http://c"], machine.View.Cluster.Members[new(2)].PeerUrls);
        machine.Change(ConfigChangeKind.Remove, 1);
        Assert.Equal("voters [2] learners []", machine.State.Config.ToString());
        Assert.Equal([new NodeId(1)], machine.View.Cluster.Removed);
        machine.Reopen();
        Assert.Equal("voters [2] learners []", machine.State.Config.ToString());
        Assert.Equal([new NodeId(1)], machine.View.Cluster.Removed);
    }

    [Fact]
    public void Updating_a_learner_does_not_promote_it()
    {
        var machine = new Machine();
        machine.Change(ConfigChangeKind.AddLearner, 2, "http://b");
        machine.Change(ConfigChangeKind.Update, 2, "http://c");
        Assert.True(machine.View.Cluster.Members[new(2)].IsLearner);
    }

    [Fact]
    public void Member_attributes_survive_a_restart()
    {
        var machine = new Machine();
        machine.Change(ConfigChangeKind.AddVoter, 1, "http://a");
        machine.Run(
            new()
            {
                MemberAttributes = new()
                {
                    MemberId = 1,
                    Name = "one",
                    ClientUrls = { "http://x" },
                    Version = "0.1.0",
                    EtcdVersion = "3.6.4",
                    MaxFeatureLevel = 7,
                },
            }
        );
        machine.Run(
            new()
            {
                MemberAttributes = new() { MemberId = 2, Name = "stranger" },
            }
        );
        machine.Reopen();
        var member = Assert.Single(machine.View.Cluster.Members.Values);
        Assert.Equal(("one", "0.1.0", 7u), (member.Name, member.Version, member.MaxFeatureLevel));
        Assert.Equal(["http://x"], member.ClientUrls);
        Assert.Equal("3.6.0", machine.View.Cluster.EtcdVersion);
    }

    /// <summary>
    /// If too many members were marked as diverged, they could all wait forever for a healthy member to resync from.
    /// </summary>
    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 1)]
    [InlineData(3, 1)]
    [InlineData(4, 2)]
    [InlineData(5, 2)]
    public void A_member_is_marked_as_diverged_only_if_the_remaining_members_have_every_write(
        int voters,
        int maxDiverged
    )
    {
        var machine = new Machine();
        for (var id = 1; id <= voters; id++)
            machine.Change(ConfigChangeKind.AddVoter, (ulong)id);
        machine.Change(ConfigChangeKind.AddLearner, 9);
        for (var id = 1; id <= voters; id++)
            machine.Run(new() { Divergence = new() { MemberId = (ulong)id } });
        Assert.Equal(maxDiverged, machine.View.Cluster.Diverged.Count);
        Assert.False(machine.View.Cluster.IsCorrupt);

        // Learners do not count toward the limit on diverged members. Once a member has resynced, another member can be
        // marked as diverged.
        machine.Run(new() { Divergence = new() { MemberId = 9 } });
        Assert.Contains(new NodeId(9), machine.View.Cluster.Diverged);
        if (maxDiverged == 0)
            return;
        machine.Run(
            new()
            {
                Divergence = new() { MemberId = 1, Healed = true },
            }
        );
        machine.Run(new() { Divergence = new() { MemberId = (ulong)voters } });
        Assert.Contains(new NodeId((ulong)voters), machine.View.Cluster.Diverged);
    }

    [Fact]
    public void Removing_a_member_clears_its_alarms()
    {
        var machine = new Machine();
        machine.Change(ConfigChangeKind.AddVoter, 1);
        machine.Change(ConfigChangeKind.AddVoter, 2);
        machine.Run(
            new()
            {
                Alarm = new()
                {
                    Action = AlarmRequest.Types.AlarmAction.Activate,
                    MemberID = 2,
                    Alarm = AlarmType.Corrupt,
                },
            }
        );
        machine.Change(ConfigChangeKind.Remove, 2);
        Assert.Empty(machine.View.Cluster.Alarms);
    }
}
