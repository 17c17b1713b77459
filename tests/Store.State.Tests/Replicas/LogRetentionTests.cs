using Store.Raft;
using Store.State.Replicas;
using Xunit;
using static Store.State.Tests.ReplicaTrio;

namespace Store.State.Tests;

/// <summary>Tests how much of its log the leader retains for lagging followers.</summary>
public sealed class LogRetentionTests
{
    const int RetainedEntries = 10;
    const long MaxRetainedBytes = 20_000;

    readonly ReplicaTrio trio = new(options: options =>
        options with
        {
            CatchUpEntries = RetainedEntries,
            LaggingFollowerLogBytes = MaxRetainedBytes,
        }
    );
    ulong requests = 100;

    [Fact]
    public void Entries_written_during_a_snapshot_transfer_are_retained_until_the_follower_catches_up()
    {
        var leader = trio.Leader;
        var (id, requestedAt) = ForceSnapshot(leader);

        Write(leader, 10 * RetainedEntries);
        Assert.Equal(requestedAt.Next, leader.Status.FirstIndex);

        // The follower has received a snapshot at a later index and needs the entries after it.
        leader.ReportSnapshot(id, requestedAt + 5, delivered: true);
        Write(leader, 10 * RetainedEntries);
        Assert.Equal(requestedAt + 6, leader.Status.FirstIndex);
    }

    /// <summary>
    /// The transfer in progress was started for another reason or in an earlier term. No other snapshot is sent until
    /// that transfer ends.
    /// </summary>
    [Fact]
    public void Entries_after_an_older_snapshot_are_retained_while_that_snapshot_is_in_flight()
    {
        var leader = trio.Leader;
        var (id, requestedAt) = ForceSnapshot(leader);
        var older = requestedAt - 5;
        leader.ReportSnapshotCreated(id, older);
        Write(leader, 10 * RetainedEntries);
        Assert.Equal(older.Next, leader.Status.FirstIndex);
    }

    /// <summary>The follower returned to the log during the transfer, and then fell behind again.</summary>
    [Fact]
    public void Replication_continues_after_a_delivered_snapshot_that_the_leader_no_longer_waited_for()
    {
        var (leader, id) = (trio.Leader, trio.Follower.Status.Id);
        trio.Cut(trio[id]);
        leader.ReportUnreachable(id);
        Write(leader, 10 * RetainedEntries);
        Assert.Empty(trio.SnapshotRequests);

        leader.ReportSnapshot(id, leader.Status.Applied, delivered: true);
        Assert.Equal(leader.Status.Applied.Next, leader.Status.Followers.Single(other => other.Id == id).Next);
    }

    [Fact]
    public void No_entries_are_retained_for_a_follower_that_disconnects_during_a_snapshot_transfer()
    {
        var leader = trio.Leader;
        var (id, _) = ForceSnapshot(leader);
        trio.Cut(trio[id]);
        leader.ReportUnreachable(id);
        Write(leader, 10 * RetainedEntries);
        Assert.Equal(leader.Status.Applied - (RetainedEntries - 1), leader.Status.FirstIndex);
    }

    [Fact]
    public void No_entries_are_retained_for_a_follower_that_would_need_more_than_the_limit()
    {
        var leader = trio.Leader;
        ForceSnapshot(leader);
        Write(leader, (int)MaxRetainedBytes / 10);
        Assert.Equal(leader.Status.Applied - (RetainedEntries - 1), leader.Status.FirstIndex);
    }

    /// <summary>Disconnects a follower for so long that it needs a snapshot when it reconnects.</summary>
    (NodeId Member, LogIndex Applied) ForceSnapshot(Replica leader)
    {
        var follower = trio.Follower;
        var id = follower.Status.Id;
        trio.Cut(follower);
        leader.ReportUnreachable(id);
        trio.Tick(30);
        Write(leader, 10 * RetainedEntries);
        Assert.Empty(trio.SnapshotRequests);
        trio.Heal();
        trio.Tick(3);
        Assert.Equal([id], trio.SnapshotRequests);
        return (id, leader.Status.Applied);
    }

    void Write(Replica leader, int count)
    {
        for (var i = 0; i < count; i++)
        {
            leader.Propose(Put(++requests, "k"));
            trio.Settle();
        }
        leader.EngineFlushed(leader.Status.Applied);
        leader.Propose(Put(++requests, "k"));
        trio.Settle();
    }
}
