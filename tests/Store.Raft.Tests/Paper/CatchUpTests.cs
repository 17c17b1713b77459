using Store.Raft.Messages;

namespace Store.Raft.Tests;

/// <summary>Tests replication of entries that the leader has only on disk.</summary>
public sealed class CatchUpTests
{
    readonly TestCluster cluster = new(voters: 3, options: options =>
        options with
        {
            ReadsCompactedEntries = true,
            MaxAppendBytes = 100,
            MaxInflightAppends = 3,
        }
    );
    readonly List<Message> sent = [];

    [Fact]
    public void A_follower_that_is_behind_the_log_needs_no_snapshot()
    {
        WriteWithout(absent: 3, leader: 1);
        Return();
        Assert.Empty(sent.OfType<Message.InstallSnapshot>());
    }

    [Fact]
    public void A_follower_receives_a_snapshot_if_the_disk_lacks_its_entries()
    {
        WriteWithout(absent: 3, leader: 1);
        cluster[1].RetainedAfter = cluster[1].AppliedIndex;
        Return();
        Assert.Single(sent.OfType<Message.InstallSnapshot>());
    }

    [Fact]
    public void The_uncommitted_entries_of_a_former_leader_are_replaced_after_one_probe_per_term()
    {
        cluster.Elect(3);
        cluster.Isolate(3);
        cluster.Propose(3, [.. Enumerable.Repeat("lost", 50)]);
        cluster.Tick(60);
        WriteWithout(absent: 3, (int)cluster.Leader!.Id.Value);
        Return();
        Assert.Empty(sent.OfType<Message.InstallSnapshot>());
        Assert.InRange(sent.OfType<Message.AppendRejected>().Count(), 0, 3);
    }

    [Fact]
    public void Followers_learn_which_entries_an_absent_member_needs()
    {
        WriteWithout(absent: 3, leader: 1);
        Assert.Equal(cluster[3].AppliedIndex, cluster[2].Node.Status.Replicated);
        Return();
        Assert.Equal(cluster[1].AppliedIndex, cluster[2].Node.Status.Replicated);
    }

    [Fact]
    public void A_leader_stops_if_the_disk_returns_an_entry_that_was_overwritten()
    {
        WriteWithout(absent: 3, leader: 1);
        cluster.Heal();
        var leader = cluster[1];
        leader.Node.Tick();
        do cluster.Settle();
        while (leader.LogReads.Count == 0 && cluster.DeliverOne());
        var read = Assert.Single(leader.LogReads);

        Assert.Throws<InvariantException>(() =>
            leader.Node.ReportLogRead(read, [new(new(7), read.First, default, default)])
        );
    }

    void WriteWithout(int absent, int leader)
    {
        if (cluster.Leader is null)
            cluster.Elect(leader);
        cluster.Tick();
        cluster.Isolate(absent);
        cluster.Propose(leader, [.. Enumerable.Range(0, 100).Select(i => $"command {i}")]);
        cluster.Tick(2);
        cluster[leader].Compact(cluster[leader].AppliedIndex);
    }

    void Return()
    {
        cluster.MessageSent = (message, _) => sent.Add(message);
        cluster.Heal();
        cluster.Tick(3);
        Assert.Equal(cluster[1].AppliedCommands, cluster[3].AppliedCommands);
        Assert.Equal(100, cluster[3].AppliedCommands.Count);
    }
}
