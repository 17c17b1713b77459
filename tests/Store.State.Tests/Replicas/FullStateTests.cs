using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State.Membership;
using Store.State.Quotas;
using Store.State.Replicas;
using Xunit;

namespace Store.State.Tests;

/// <summary>Tests the way out of a full state, and clusters whose members have different limits.</summary>
public sealed class FullStateTests
{
    const long Limit = 64_000;
    static readonly MemberLimits Small = new(Limit, CeilingBytes: 4 * Limit, QuotaBytes: 0);

    ulong lastId;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Tier2]
    public void A_client_that_writes_before_it_compacts_recovers_after_deleting_its_keys(bool hasCompactedBefore)
    {
        var trio = SmallCluster();
        if (hasCompactedBefore)
            Assert.Equal(StoreError.None, Run(trio, trio.Follower, Swap("turn", "1")));
        Fill(trio, trio.Follower, number => Swap(Key(number), "v"));
        Fill(trio, trio.Follower, _ => Swap(Key(0), "v"));
        Assert.Equal(StoreError.None, Run(trio, trio.Follower, DeleteKeys()));
        Fill(trio, trio.Follower, number => Put($"new{number}"));
        Assert.InRange(trio.Follower.State.View.ResidentBytes, Limit, 2 * Limit);

        Assert.Equal(StoreError.None, Run(trio, trio.Follower, Swap("turn", "2")));
        Compact(trio);

        Assert.False(StatePressure.IsFull(trio.Follower.State.View));
        Assert.Equal(StoreError.None, Run(trio, trio.Follower, Put("new")));
    }

    [Fact]
    public void Frequent_updates_leave_room_for_rare_ones_and_leases_and_those_leave_room_for_coordination()
    {
        var trio = SmallCluster();
        Run(trio, trio.Leader, Swap("turn", "1"));
        Fill(trio, trio.Leader, number => Put(Key(number)));
        Fill(trio, trio.Leader, _ => Put(Key(0)));

        Assert.Equal(StoreError.None, Run(trio, trio.Leader, Grant(1)));
        Assert.InRange(Fill(trio, trio.Leader, number => Put(Key(1 + number))), 10, 100);
        Assert.Equal(StoreError.StateMemoryFull, Run(trio, trio.Leader, Grant(2)));
        Assert.Equal(StoreError.StateMemoryFull, Run(trio, trio.Leader, Swap("other", "1")));
        Assert.Equal(StoreError.None, Run(trio, trio.Leader, Swap("turn", "2")));
        Assert.InRange(trio.Leader.State.View.ResidentBytes, Limit, Limit + Limit / 16);
    }

    [Fact]
    public void A_state_far_above_a_lowered_limit_accepts_updates_again_after_each_compaction()
    {
        var trio = new ReplicaTrio();
        for (var number = 0; trio.Leader.State.View.ResidentBytes < 2 * Limit; number++)
            Run(trio, trio.Leader, Put(Key(number)));
        Announce(trio, trio.Leader, Small);
        trio.Leader.ReportLimits(trio.Follower.Status.Id, Small);
        var start = trio.Follower.State.View.ResidentBytes;

        for (var round = 0; round < 5; round++)
        {
            Assert.InRange(Fill(trio, trio.Follower, _ => Put(Key(0))), 50, 200);
            trio.Tick();
            Compact(trio);
        }

        Assert.Equal(start, trio.Follower.State.View.ResidentBytes);
    }

    [Fact]
    public void A_compaction_that_frees_a_full_state_is_published_without_another_entry()
    {
        var trio = SmallCluster();
        Fill(trio, trio.Leader, number => Put(Key(number)));
        Run(trio, trio.Leader, DeleteKeys());
        Run(trio, trio.Leader, new() { Compaction = new() { Revision = trio.Leader.State.View.Revision.Value } });

        while (trio.Leader.CompactBatch(100)) { }

        Assert.False(StatePressure.IsFull(trio.Leader.TakeEffects().Published!));
    }

    [Fact]
    public void Each_tenant_has_its_own_reserve()
    {
        var machine = TenantSteps.Start(new() { MaxResidentBytes = 1 << 20 });
        var reserve = new MemoryReserve(new LocalState(machine.State));
        string[] users = ["evil", "shop", "root"];
        Assert.All(users[..2], name => machine.Create(name));
        Assert.All(users, user => machine.PutAs(user, "a"));
        bool Admits(string user, Command command) =>
            reserve.TryAdmit(NodeId.None, machine.Prepare(user, command).ToByteArray());

        Assert.InRange(Enumerable.Range(0, 10_000).Count(_ => Admits("evil", Swap("a", "v"))), 100, 1_000);

        Assert.All(users[1..], user => Assert.True(Admits(user, Put("a")) && Admits(user, Grant(1))));
        Assert.True(Admits("shop", Swap("compact_rev_key", "1234")));
        Assert.False(Admits("shop", Put("new")));
    }

    [Fact]
    public void A_tenant_at_its_memory_allowance_gets_a_few_leases()
    {
        var machine = TenantSteps.Start(new() { MaxResidentBytes = 1 << 20 });
        machine.Create("shop");
        foreach (var length in new[] { 1_000, 0 })
            for (var key = 0; machine.PutAs("shop", $"{key}".PadRight(length)) == StoreError.None; key++) { }

        var leases = Enumerable.Range(1, 1_000).Count(id => machine.GrantAs("shop", id) == StoreError.None);

        Assert.InRange(leases, 5, 50);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Every_member_rejects_what_the_smallest_cannot_hold_until_its_limit_is_raised(bool smallLeads)
    {
        var trio = new ReplicaTrio();
        var (small, large) = smallLeads ? (trio.Leader, trio.Follower) : (trio.Follower, trio.Leader);
        Announce(trio, small, Small);

        Fill(trio, large, number => Put(Key(number)));
        Assert.InRange(small.State.View.ResidentBytes, StatePressure.MaxEntriesBytes(Limit), Limit);

        Announce(trio, small, MemberLimits.None);
        Assert.Equal(StoreError.None, Run(trio, large, Put("new")));
    }

    [Fact]
    public void Neither_a_stranger_nor_a_member_that_cannot_hold_the_state_limits_the_cluster()
    {
        var trio = new ReplicaTrio();
        Run(trio, trio.Leader, Put(Key(0)));

        trio.Leader.ReportLimits(new NodeId(77), Small);
        trio.Leader.ReportLimits(trio.Follower.Status.Id, new MemberLimits(10, CeilingBytes: 20, QuotaBytes: 0));

        Assert.Equal(MemberLimits.Unlimited, trio.Leader.State.View.Limits.StateBytes);
    }

    [Fact]
    public void A_small_leader_yields_to_a_member_that_does_not_know_its_limit()
    {
        var trio = SmallCluster();
        var old = trio.Follower;
        old.State.SetLimits(MemberLimits.None);
        trio.Leader.ReportLimits(old.Status.Id, announced: null);

        for (var number = 0; !old.IsLeader; number++)
        {
            Assert.InRange(number, 0, 1_000);
            Assert.Equal(StoreError.None, Run(trio, old, Put(Key(number))));
        }
    }

    static ReplicaTrio SmallCluster() =>
        new(options: options => options with { State = new() { MaxResidentBytes = Limit } });

    static void Announce(ReplicaTrio trio, Replica member, MemberLimits limits)
    {
        foreach (var id in trio.Ids.Where(id => id != member.Status.Id))
            trio[id].ReportLimits(member.Status.Id, limits);
    }

    /// <summary>Runs commands until one is rejected for lack of memory, and returns the number of the others.</summary>
    int Fill(ReplicaTrio trio, Replica member, Func<int, Command> command)
    {
        for (var number = 0; number < 5_000; number++)
        {
            var error = Run(trio, member, command(number));
            if (error == StoreError.StateMemoryFull)
                return number;
            Assert.Equal(StoreError.None, error);
        }
        throw new InvalidOperationException("No command was rejected.");
    }

    void Compact(ReplicaTrio trio)
    {
        Run(trio, trio.Leader, new() { Compaction = new() { Revision = trio.Leader.State.View.Revision.Value } });
        foreach (var id in trio.Ids)
            while (trio[id].CompactBatch(100)) { }
        trio.Tick();
    }

    StoreError Run(ReplicaTrio trio, Replica member, Command command)
    {
        command.RequestId = ++lastId;
        member.Propose(command);
        trio.Settle();
        return trio.ReplyTo(lastId).Error;
    }

    static string Key(int number) => $"key{number}".PadRight(200);

    static Command Put(string key) => new() { Put = new() { Key = Machine.Text(key) } };

    static Command Grant(long id) =>
        new()
        {
            LeaseGrant = new() { ID = id, TTL = 600 },
        };

    static Command DeleteKeys() => new() { DeleteRange = Operations.DeletePrefix("key").RequestDeleteRange };

    /// <summary>Returns a conditional put whose condition always holds.</summary>
    static Command Swap(string key, string value)
    {
        var put = new PutRequest { Key = Machine.Text(key), Value = Machine.Text(value) };
        var condition = new Compare
        {
            Key = put.Key,
            Result = Compare.Types.CompareResult.Less,
            Version = long.MaxValue,
        };
        return new()
        {
            Txn = new() { Compare = { condition }, Success = { new RequestOp { RequestPut = put } } },
        };
    }
}
