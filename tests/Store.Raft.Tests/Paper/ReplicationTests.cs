using Store.Raft.Hosting;
using Store.Raft.Messages;

namespace Store.Raft.Tests;

/// <summary>Tests log replication (Raft §5.3).</summary>
public sealed class ReplicationTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(5)]
    public void All_members_apply_a_command_once_a_majority_has_stored_it(int members)
    {
        var cluster = new TestCluster(members);
        cluster.Elect(1);
        Assert.Equal(ProposeError.None, cluster.Propose(1, "a", "b"));
        cluster.Stabilize();
        foreach (var member in cluster.Members.Values)
            Assert.Equal(["a", "b"], member.AppliedCommands);
    }

    [Fact]
    public void A_commit_update_gets_no_response_and_a_lost_acknowledgment_is_resent_after_a_heartbeat()
    {
        var cluster = new TestCluster(3);
        cluster.Elect(1);
        cluster.Cut(3, 1);
        var accepted = new List<NodeId>();
        cluster.MessageSent = (message, _) =>
            accepted.AddRange(message is Message.AppendAccepted ? [message.From] : []);
        cluster.Propose(1, "a");
        cluster.Stabilize();
        Assert.Equal([new(2), new(3)], accepted);
        Assert.Equal(["a"], cluster[3].AppliedCommands);

        cluster.Heal();
        cluster.Tick();
        Assert.All(cluster[1].Node.Status.Followers, follower => Assert.Equal(new(2), follower.Match));
    }

    /// <summary>Dissertation §6.4: the leader confirms its leadership before it serves a read.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A_read_returns_the_commit_index_of_a_confirmed_leader(int members)
    {
        var cluster = new TestCluster(members);
        cluster.Elect(1);
        cluster.Propose(1, "a");
        cluster.Stabilize();
        cluster[members].Node.ReadIndex(42);
        cluster.Stabilize();
        Assert.Equal([new ReadState(42, new(2))], cluster[members].Reads);
    }
}
