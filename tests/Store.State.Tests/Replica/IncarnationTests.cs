using Store.Raft;
using Xunit;

namespace Store.State.Tests;

/// <summary>A random number that tells clusters with the same id apart.</summary>
public sealed class IncarnationTests
{
    [Fact]
    public void The_first_leader_names_the_incarnation_and_later_ones_keep_it()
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

    /// <summary>Velero brings the volumes of a cluster into another namespace, and the original goes on.</summary>
    [Fact]
    public void A_copy_in_another_namespace_gets_one_of_its_own_once()
    {
        var machine = new Machine();
        machine.Change(ConfigChangeKind.AddVoter, 1, "http://orders-1-0.orders-peers.shop.svc:2380");
        machine.Run(new() { Incarnation = new() { Value = 0x1234_5678_9abc_def0 } });
        ulong Next(string @namespace) => CopiedClusters.Next(machine.View.Cluster, random: 5, @namespace);
        Assert.All(["", "shop"], here => Assert.Equal(0x1234_5678_9abc_def0UL, Next(here)));
        var copy = Next("trial");
        Assert.Equal(0x1234_5678UL, copy >> 32);
        Assert.NotEqual(0x9abc_def0UL, copy & uint.MaxValue);
        Assert.NotEqual(copy, Next("other"));
        machine.Run(new() { Incarnation = new() { Value = copy } });
        Assert.Equal(copy, Next("trial"));
        // The last member of then was replaced.
        machine.Change(ConfigChangeKind.Update, 1, "http://orders-4-0.orders-peers.trial.svc:2380");
        Assert.Equal(copy, Next("trial"));
    }

    [Fact]
    public void It_outlives_a_restart()
    {
        var machine = new Machine();
        machine.Run(new() { Incarnation = new() { Value = 7 } });
        Assert.Equal(7UL, new Machine(engine: machine.Engine).View.Cluster.Incarnation);
    }

    [Fact]
    public void A_cluster_that_is_made_from_a_snapshot_has_none_yet_and_knows_those_before_it()
    {
        var machine = new Machine();
        machine.Put("key");
        machine.Run(new() { Incarnation = new() { Value = 7 } });
        var restored = Restored(machine);
        Assert.Equal(0UL, restored.View.Cluster.Incarnation);
        Assert.Equal([7], restored.View.Cluster.FormerIncarnations);

        Assert.Equal([7], Restored(restored).View.Cluster.FormerIncarnations);
        restored.Run(new() { Incarnation = new() { Value = 8 } });
        Assert.Equal([8, 7], Restored(restored).View.Cluster.FormerIncarnations);
    }

    static Machine Restored(Machine machine)
    {
        using var pinned = machine.View.Pin();
        var buckets = EtcdBackend.Of(pinned).ToDictionary(bucket => bucket.Name, StringComparer.Ordinal);
        var engine = new MemoryEngine();
        StateRestore.Run(name => buckets[name].Pairs, new(BumpRevision: 0, MarkCompacted: false), engine);
        return new(engine: engine);
    }
}
