using Store.Raft.Membership;
using Store.State.EtcdFormat;
using Store.State.Membership;
using Xunit;

namespace Store.State.Tests;

/// <summary>Tests the incarnation, a random number that distinguishes clusters with the same cluster ID.</summary>
public sealed class IncarnationTests
{
    [Fact]
    public void The_first_leader_sets_the_incarnation_and_later_leaders_keep_it()
    {
        var trio = new ReplicaTrio(options: own => own with { Incarnation = 100 + own.Raft.Id.Value });
        trio.Tick(10);
        var first = trio.Leader;
        var named = 100 + first.Status.Id.Value;
        Assert.All(trio.Ids, id => Assert.Equal(named, trio[id].State.View.Cluster.Incarnation));

        trio.Cut(first);
        trio.Tick(100);
        Assert.NotEqual(first.Status.Id, trio.Leader.Status.Id);
        Assert.Equal(named, trio.Leader.State.View.Cluster.Incarnation);
    }

    /// <summary>
    /// Velero can restore a cluster's volumes into another namespace while the original cluster keeps running.
    /// </summary>
    [Fact]
    public void A_copy_in_another_namespace_gets_a_new_incarnation_exactly_once()
    {
        var machine = new Machine();
        machine.Change(ConfigChangeKind.AddVoter, 1, "http://orders-1-0.orders-peers.shop.svc:2380");
        machine.Run(new() { Incarnation = new() { Value = 0x1234_5678_9abc_def0 } });
        ulong Next(string @namespace) => IncarnationRule.Next(machine.View.Cluster, random: 5, @namespace);
        Assert.All(["", "shop"], here => Assert.Equal(0x1234_5678_9abc_def0UL, Next(here)));
        var copy = Next("trial");
        Assert.Equal(0x1234_5678UL, copy >> 32);
        Assert.NotEqual(0x9abc_def0UL, copy & uint.MaxValue);
        Assert.NotEqual(copy, Next("other"));
        machine.Run(new() { Incarnation = new() { Value = copy } });
        Assert.Equal(copy, Next("trial"));
        // Replace the last member that still has a peer URL in the original namespace.
        machine.Change(ConfigChangeKind.Update, 1, "http://orders-4-0.orders-peers.trial.svc:2380");
        Assert.Equal(copy, Next("trial"));
    }

    [Fact]
    public void The_incarnation_survives_a_restart()
    {
        var machine = new Machine();
        machine.Run(new() { Incarnation = new() { Value = 7 } });
        Assert.Equal(7UL, new Machine(engine: machine.Engine).View.Cluster.Incarnation);
    }

    [Fact]
    public void A_restored_cluster_has_no_incarnation_yet_and_records_the_former_ones()
    {
        var machine = new Machine();
        machine.Put("key");
        machine.Run(new() { Incarnation = new() { Value = 7 } });
        var restored = Restore(machine);
        Assert.Equal(0UL, restored.View.Cluster.Incarnation);
        Assert.Equal([7], restored.View.Cluster.FormerIncarnations);

        Assert.Equal([7], Restore(restored).View.Cluster.FormerIncarnations);
        restored.Run(new() { Incarnation = new() { Value = 8 } });
        Assert.Equal([8, 7], Restore(restored).View.Cluster.FormerIncarnations);
    }

    static Machine Restore(Machine machine)
    {
        using var pinned = machine.View.Pin();
        var buckets = EtcdBackend.Buckets(pinned).ToDictionary(bucket => bucket.Name, StringComparer.Ordinal);
        var engine = new MemoryEngine();
        StateRestore.Run(
            name => buckets.GetValueOrDefault(name)?.Pairs ?? [],
            new(BumpRevision: 0, MarkCompacted: false),
            engine
        );
        return new(engine: engine);
    }
}
