using Store.Protocol.Etcdserverpb;
using Store.State.Engine;
using Store.State.Mvcc;
using Xunit;

namespace Store.State.Tests;

/// <summary>Tests compaction, including cases in which etcd had bugs.</summary>
public sealed class CompactionTests
{
    [Fact]
    public void The_compacted_revision_stays_readable_and_older_revisions_fail_immediately()
    {
        var machine = new Machine();
        machine.Put("a", "2");
        machine.Put("a", "3");
        machine.Put("a", "4");
        Assert.Equal(StoreError.None, machine.Compact(3).Error);
        Assert.Equal("a=3", machine.Dump(3));
        Assert.Equal("Compacted", machine.Dump(2));
        Assert.Equal(StoreError.Compacted, machine.Compact(3).Error);
        Assert.Equal(StoreError.Compacted, machine.Compact(2).Error);
        Assert.Equal(StoreError.FutureRevision, machine.Compact(5).Error);
        machine.CompactAll();
        Assert.Equal("a=3", machine.Dump(3));
        Assert.Equal("a=4", machine.Dump());
    }

    [Fact]
    public void Superseded_rows_and_old_tombstones_are_deleted_in_bounded_steps()
    {
        var machine = new Machine();
        for (var i = 0; i < 10; i++)
            machine.Put("a", $"{i}");
        machine.Put("b");
        machine.Delete("b");
        machine.Put("c");
        machine.Compact(machine.View.Revision.Value);
        var steps = 1;
        while (machine.State.CompactBatch(3))
            steps++;
        Assert.Equal(5, steps);
        Assert.Equal(2, machine.Engine.Scan(Table.Revisions, default, null).Count());
        Assert.False(machine.State.CompactBatch(3));
    }

    /// <summary>A compaction step reads values and blocks all writes, so its size in bytes must be bounded.</summary>
    [Fact]
    public void A_compaction_step_processes_fewer_rows_when_they_are_large()
    {
        const int Writes = 6;
        var machine = new Machine();
        for (var i = 0; i < Writes; i++)
            machine.Put("a", new('v', 1 << 20));
        machine.Compact(machine.View.Revision.Value);
        var steps = 1;
        while (machine.State.CompactBatch(1000))
            steps++;
        Assert.Equal(Writes, steps);
        Assert.Single(machine.Engine.Scan(Table.Revisions, default, null));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_tombstone_at_the_compacted_revision_is_kept_for_a_watch_that_starts_there(bool reopened)
    {
        var machine = new Machine(new() { EventTailBytes = 0 });
        machine.Put("a");
        machine.Delete("a");
        machine.Put("b");
        machine.Compact(3);
        machine.CompactAll();
        if (reopened)
            machine.Reopen();
        Assert.Equal("3:a! 4:b=v", machine.Events(3));
        Assert.Equal("Compacted", machine.Events(2));
        machine.Compact(4);
        machine.CompactAll();
        Assert.Single(machine.Engine.Scan(Table.Revisions, default, null));
        Assert.Equal("4:b=v", machine.Events(4));
    }

    /// <summary>
    /// In this case, etcd deletes the new value together with the tombstone and crashes on the next read of the key.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_key_that_was_deleted_and_recreated_in_the_compacted_revision_is_kept(bool reopened)
    {
        var machine = new Machine(new() { EventTailBytes = 0 });
        machine.Put("a", "old");
        machine.Run(
            new()
            {
                Txn = new()
                {
                    Success =
                    {
                        new RequestOp
                        {
                            RequestDeleteRange = new() { Key = Machine.Text("\0"), RangeEnd = Machine.Text("\0") },
                        },
                        new RequestOp
                        {
                            RequestPut = new() { Key = Machine.Text("a"), Value = Machine.Text("new") },
                        },
                    },
                },
            }
        );
        Assert.Equal("3:a! 3:a=new", machine.Events(3));
        machine.Compact(3);
        machine.CompactAll();
        if (reopened)
            machine.Reopen();
        Assert.Equal("a=new", machine.Dump());
        Assert.Equal("3:a! 3:a=new", machine.Events(3));
        machine.Put("b");
        machine.Compact(4);
        machine.CompactAll();
        Assert.Equal("a=new b=v", machine.Dump());
        Assert.Equal(2, machine.Engine.Scan(Table.Revisions, default, null).Count());
    }

    [Fact]
    public void The_current_revision_survives_the_compaction_of_everything()
    {
        var machine = new Machine();
        machine.Put("a");
        machine.Delete("a");
        machine.Put("b");
        machine.Delete("b");
        machine.Compact(5);
        machine.CompactAll();
        machine.Reopen();
        Assert.Equal(new Revision(5), machine.View.Revision);
        machine.Put("c");
        machine.Compact(6);
        machine.CompactAll();
        Assert.Equal("c=v", machine.Dump());
        Assert.Single(machine.Engine.Scan(Table.Revisions, default, null));
    }

    [Fact]
    public void An_interrupted_compaction_resumes_after_a_restart()
    {
        var machine = new Machine();
        for (var i = 0; i < 50; i++)
            machine.Put($"k{i % 5}", $"{i}");
        machine.Compact(40);
        machine.State.CompactBatch(7);
        machine.Reopen();
        machine.State.CompactBatch(7);
        machine.Compact(51);
        machine.Reopen();
        machine.CompactAll();
        Assert.Equal(5, machine.Engine.Scan(Table.Revisions, default, null).Count());
        Assert.Equal("k0=45 k1=46 k2=47 k3=48 k4=49", machine.Dump());
    }

    [Fact]
    public void A_key_recreated_between_logical_and_physical_compaction_keeps_its_new_value()
    {
        var machine = new Machine();
        machine.Put("a", "old");
        machine.Delete("a");
        machine.Put("x");
        machine.Compact(4);
        machine.Put("a", "new");
        machine.CompactAll(1);
        Assert.Equal("a=new x=v", machine.Dump());
        Assert.Equal(1, Machine.Decoded(machine.Range("a"))[0].Version);
        machine.Reopen();
        Assert.Equal("a=new x=v", machine.Dump());
    }

    [Fact]
    public void A_current_read_that_compaction_overtakes_is_served_from_a_newer_view()
    {
        var machine = new Machine(new() { ValueCacheBytes = 0 });
        machine.Put("a", "2");
        var view = machine.View;
        machine.Put("a", "3");
        machine.Compact(3);
        machine.CompactAll();
        var now = view.Range(new() { Key = Machine.Text("a") });
        Assert.Equal((new Revision(3), "3"), (now.Revision, Machine.Decoded(now)[0].Value.ToStringUtf8()));
        Assert.Equal(StoreError.Compacted, view.Range(new() { Key = Machine.Text("a"), Revision = 2 }).Error);
    }

    [Fact]
    public void Compaction_immediately_releases_the_quota_of_the_removed_revisions()
    {
        var machine = new Machine();
        machine.Put("a", "12345");
        machine.Put("a", "1");
        machine.Delete("a");
        Assert.Equal(262 + 258, machine.View.LiveBytes);
        machine.Compact(2);
        Assert.Equal(262 + 258, machine.View.LiveBytes);
        machine.Compact(3);
        Assert.Equal(258, machine.View.LiveBytes);
        machine.Compact(4);
        Assert.Equal(0, machine.View.LiveBytes);
    }
}
