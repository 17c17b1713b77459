using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Messages;
using Xunit;

namespace Store.State.Tests;

public sealed class TurnQueueTests
{
    static readonly ulong[] Backlog = [1, 2, 3, 4, 5, 6];
    static readonly ulong[] Flood = [.. Enumerable.Range(100, 30).Select(id => (ulong)id)];

    readonly ReplicaTrio trio = new();

    [Fact]
    public void A_cheap_command_waits_for_one_expensive_command_and_another_tenant_for_its_turn()
    {
        ProposeBacklog();
        trio.Leader.Propose(Expensive(10, tenant: 2));
        trio.Leader.Propose(ReplicaTrio.Put(11, "cheap"));
        trio.Settle();

        Assert.Equal(1, CountBefore(11));
        Assert.InRange(CountBefore(10), 1, 2);

        int CountBefore(ulong id) =>
            Backlog.Count(each => trio.ReplyTo(each).Result!.Index < trio.ReplyTo(id).Result!.Index);
    }

    [Fact]
    public void The_waiting_commands_are_applied_once_although_the_leadership_moves_away_and_back()
    {
        var (first, second) = (trio.Leader, trio.Follower);
        var revision = first.State.View.Revision.Value;
        ProposeBacklog();
        first.TransferLeadership(20, second.Status.Id);
        trio.Tick(3);
        second.TransferLeadership(21, first.Status.Id);
        trio.Tick(3);

        Assert.Same(first, trio.Leader);
        Assert.All(Backlog, id => Assert.Equal(StoreError.None, trio.ReplyTo(id).Error));
        Assert.Equal(revision + Backlog.Length, first.State.View.Revision.Value);
    }

    [Fact]
    public void A_command_whose_request_has_timed_out_is_not_appended()
    {
        var revision = trio.Leader.State.View.Revision.Value;
        trio.TransformMessage = message =>
            message is Message.AppendEntries append ? append with { Entries = [] } : message;
        ProposeBacklog();
        trio.Tick(100);
        trio.TransformMessage = message => message;
        trio.Tick(20);

        Assert.Equal(revision + 1, trio.Leader.State.View.Revision.Value);
    }

    [Fact]
    public void A_command_is_not_appended_if_the_memory_has_run_out_while_it_waited()
    {
        var small = new ReplicaTrio(options: options => options with { State = new() { MaxResidentBytes = 100_000 } });
        foreach (var id in Backlog)
            small.Leader.Propose(
                new(Expensive(id, tenant: 1)) { Put = new() { Key = Machine.Text($"{id}".PadRight(30_000)) } }
            );
        small.Settle();
        Assert.InRange(small.Leader.State.View.ResidentBytes, 60_000, 118_000);
    }

    [Fact]
    public void Only_expensive_commands_wait_until_a_slow_follower_has_caught_up()
    {
        ProposeBacklogWithoutFollower(tenant: 1);
        trio.Leader.Propose(ReplicaTrio.Put(11, "cheap"));
        trio.Tick();
        Assert.True(trio.HasReply(11));
        Assert.Equal(2, Backlog.Count(trio.HasReply));

        trio.Heal();
        trio.Tick(2);
        Assert.All(Backlog, id => Assert.Equal(StoreError.None, trio.ReplyTo(id).Error));
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 20)]
    public void A_failed_follower_delays_expensive_commands_only_once(bool isDisconnected, int ticks)
    {
        var follower = ProposeBacklogWithoutFollower(tenant: 1);
        if (isDisconnected)
            trio.Leader.ReportUnreachable(follower);
        trio.Tick(ticks);
        ProposeFlood();

        Assert.All(Backlog.Concat(Flood), id => Assert.Equal(StoreError.None, trio.ReplyTo(id).Error));
    }

    [Fact]
    public void Expensive_commands_run_at_the_minimum_rate_however_long_a_follower_needs_to_catch_up()
    {
        var (follower, applied) = (trio.Follower.Status.Id, trio.Follower.State.Applied);
        trio.TransformMessage = message =>
            message is Message.ApplyReport report && report.From == follower
                ? report with
                {
                    Applied = applied,
                }
                : message;
        ProposeFlood();
        for (var second = 0; second < 4; second++)
        {
            var before = Flood.Count(trio.HasReply);
            trio.Tick(10);
            Assert.InRange(Flood.Count(trio.HasReply) - before, 3, 5);
        }
    }

    [Fact]
    public void A_slow_follower_does_not_delay_a_cluster_without_tenants()
    {
        ProposeBacklogWithoutFollower(tenant: 0);

        Assert.All(Backlog, id => Assert.Equal(StoreError.None, trio.ReplyTo(id).Error));
    }

    NodeId ProposeBacklogWithoutFollower(uint tenant)
    {
        var follower = trio.Follower;
        trio.Leader.Propose(Expensive(10, tenant));
        trio.Tick();
        trio.Cut(follower);
        foreach (var id in Backlog)
            trio.Leader.Propose(Expensive(id, tenant));
        trio.Settle();
        return follower.Status.Id;
    }

    void ProposeFlood()
    {
        foreach (var id in Flood)
            trio.Leader.Propose(Expensive(id, tenant: 1));
        trio.Settle();
    }

    static Command Expensive(ulong id, uint tenant) =>
        new(ReplicaTrio.Put(id, $"k{id}"))
        {
            Turn = new() { Tenant = tenant, Cost = 1 << 20 },
        };

    void ProposeBacklog()
    {
        foreach (var id in Backlog)
            (id % 2 == 0 ? trio.Leader : trio.Follower).Propose(Expensive(id, tenant: 1));
        trio.Step(trio.Follower);
        trio.Step(trio.Leader);
    }
}
