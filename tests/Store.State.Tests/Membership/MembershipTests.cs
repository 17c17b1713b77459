using Store.Protocol.Etcdserverpb;
using Store.Raft;
using Store.Raft.Membership;
using Store.State.Membership;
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
    public void Member_attributes_and_the_cluster_version_survive_a_restart()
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
                    Version = "3.6.0",
                },
            }
        );
        machine.Run(
            new()
            {
                MemberAttributes = new() { MemberId = 2, Name = "stranger" },
            }
        );
        machine.Run(new() { ClusterVersion = new() { Version = "3.6.0" } });
        machine.Reopen();
        var member = Assert.Single(machine.View.Cluster.Members.Values);
        Assert.Equal(("one", "3.6.0"), (member.Name, member.Version));
        Assert.Equal(["http://x"], member.ClientUrls);
        Assert.Equal("3.6.0", machine.View.Cluster.Version);
    }

    [Fact]
    public void A_downgrade_must_target_the_previous_minor_version_and_only_one_can_be_in_progress()
    {
        var machine = new Machine();
        Assert.Equal(StoreError.DowngradeClusterVersionNotFound, Downgrades.Check(machine.View.Cluster, "3.7.0"));
        machine.Run(new() { ClusterVersion = new() { Version = "3.8.0" } });
        Assert.Equal(
            StoreError.InvalidDowngradeTargetVersion,
            machine.Run(new() { Downgrade = new() { Version = "3.6.0" } }).Error
        );
        Assert.Equal(
            StoreError.InvalidDowngradeTargetVersion,
            machine.Run(new() { Downgrade = new() { Version = "3.8.0" } }).Error
        );
        Assert.Equal(StoreError.NoInflightDowngrade, machine.Run(new() { Downgrade = new() }).Error);
        Assert.Equal(StoreError.None, machine.Run(new() { Downgrade = new() { Version = "3.7.0" } }).Error);
        Assert.Equal(
            StoreError.DowngradeInProgress,
            machine.Run(new() { Downgrade = new() { Version = "3.7.0" } }).Error
        );
        machine.Reopen();
        Assert.Equal("3.7.0", machine.View.Cluster.DowngradeTarget);
        Assert.Equal(StoreError.None, machine.Run(new() { Downgrade = new() }).Error);
        machine.Reopen();
        Assert.Equal("", machine.View.Cluster.DowngradeTarget);
    }

    [Theory]
    [InlineData("3.7", "3.7.0")]
    [InlineData("3.7.5", "3.7.0")]
    [InlineData("3", null)]
    [InlineData("", null)]
    [InlineData("3.7.0.1", null)]
    [InlineData("3.x.0", null)]
    [InlineData("-3.7.0", null)]
    public void A_downgrade_target_is_normalized_to_its_minor_version(string text, string? expected) =>
        Assert.Equal(expected, Downgrades.Normalize(text));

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
