using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.State.Quotas;
using Store.State.Replicas;
using Xunit;

namespace Store.State.Tests;

public sealed class MemoryBoundTests
{
    const int LogBytes = 100_000;

    ulong lastId;

    [Fact]
    public void Proposals_wait_for_a_flush_while_the_log_is_full_and_then_succeed()
    {
        var trio = new ReplicaTrio(options: options => options with { LogMemoryBytes = LogBytes });
        for (var i = 0; i < 40; i++)
            Propose(trio, i % 2 == 0 ? trio.Leader : trio.Follower, Put("key", valueBytes: 5_000));
        Assert.False(trio.HasReply(lastId));
        Assert.Equal(trio.Ids, trio.NeedFlush.Order());

        for (var round = 0; round < 20; round++)
        {
            Assert.All(trio.Ids, id => Assert.InRange(trio[id].LogMemoryBytes, 0, 2 * LogBytes));
            foreach (var id in trio.Ids)
                trio[id].EngineFlushed(trio[id].State.Applied);
            trio.Tick();
        }
        for (var id = 1UL; id <= lastId; id++)
            Assert.Equal(StoreError.None, trio.ReplyTo(id).Error);
        Assert.All(trio.Ids, id => Assert.InRange(trio[id].LogMemoryBytes, 0, LogBytes));
    }

    [Fact]
    public void A_follower_that_cannot_compact_its_log_stops_accepting_entries()
    {
        var trio = new ReplicaTrio(options: options => options with { LogMemoryBytes = LogBytes });
        var stuck = trio.Follower;
        for (var i = 0; i < 100; i++)
        {
            Assert.Equal(StoreError.None, Run(trio, Put("key", valueBytes: 5_000)));
            foreach (var member in trio.Ids.Select(id => trio[id]).Where(member => member != stuck))
                member.EngineFlushed(member.State.Applied);
        }
        Assert.InRange(stuck.LogMemoryBytes, LogBytes / 2, LogBytes);
    }

    [Fact]
    public void A_small_entry_is_accounted_as_the_whole_array_that_it_keeps_alive()
    {
        var trio = new ReplicaTrio(count: 1);
        var before = trio.Leader.LogMemoryBytes;
        var slab = new byte[LogBytes];
        for (var offset = 0; offset < 1_000; offset += 100)
        {
            var command = ReplicaTrio.Put(++lastId, "key").ToByteArray();
            command.CopyTo(slab, offset);
            trio.Leader.Propose(lastId, slab.AsMemory(offset, command.Length));
        }
        trio.Settle();
        Assert.InRange(trio.Leader.LogMemoryBytes - before, LogBytes, LogBytes + 2_000);
    }

    [Fact]
    public void A_full_state_rejects_new_keys_then_updates_and_recovers_after_compaction()
    {
        var trio = new ReplicaTrio(options: options => options with { State = new() { MaxResidentBytes = 4_000 } });
        var keys = 0;
        while (Run(trio, Put($"key{keys}")) == StoreError.None)
            keys++;
        Assert.InRange(keys, 50, 100);
        Assert.Equal(
            StoreError.StateMemoryFull,
            Run(
                trio,
                new()
                {
                    LeaseGrant = new() { ID = 1, TTL = 60 },
                }
            )
        );
        var updates = 0;
        while (Run(trio, Put("key0")) == StoreError.None)
            updates++;
        Assert.InRange(updates, 10, 50);

        var all = ByteString.CopyFrom(0);
        Assert.Equal(
            StoreError.None,
            Run(
                trio,
                new()
                {
                    DeleteRange = new() { Key = all, RangeEnd = all },
                }
            )
        );
        var revision = trio.Leader.State.View.Revision.Value;
        Assert.Equal(StoreError.None, Run(trio, new() { Compaction = new() { Revision = revision } }));
        while (trio.Leader.State.CompactBatch(100)) { }
        Assert.Equal(StoreError.None, Run(trio, Put("new")));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Early_compaction_leaves_room_for_new_keys_and_keeps_half_of_the_history(bool deletes)
    {
        const long Limit = 8_000;
        var machine = new Machine();
        for (var step = 0; step < 2_000; step++)
        {
            machine.Put(deletes ? $"key{step}" : "key");
            if (deletes)
                machine.Delete($"key{step}");
            Assert.InRange(machine.View.ResidentBytes, 0, StatePressure.MaxEntriesBytes(Limit) - 1);
            if (StatePressure.CompactionTarget(machine.View, Limit) is not { } target)
                continue;
            machine.Compact(target.Value);
            Assert.Null(StatePressure.CompactionTarget(machine.View, Limit));
            while (machine.State.CompactBatch(100)) { }
            Assert.InRange(machine.View.HistoryBytes, Limit / 4, Limit / 2);
        }
    }

    [Fact]
    public void A_state_that_is_full_of_live_keys_keeps_its_history()
    {
        var machine = new Machine();
        for (var key = 0; key < 200; key++)
            machine.Put($"key{key}");
        machine.Put("key0");
        Assert.Null(StatePressure.CompactionTarget(machine.View, limit: machine.View.ResidentBytes));
    }

    [Fact]
    public void The_resident_byte_count_is_the_same_after_a_restart()
    {
        var (machine, random) = (new Machine(), new Random(1));
        machine.Run(
            new()
            {
                LeaseGrant = new() { ID = 1, TTL = 60 },
            }
        );
        for (var step = 1; step <= 500; step++)
        {
            var key = new string('k', 1 + random.Next(20));
            _ = random.Next(4) == 0 ? machine.Delete(key) : machine.Put(key, lease: random.Next(2));
            if (step % 50 != 0)
                continue;
            machine.Compact(machine.View.Revision.Value - random.Next(10));
            while (machine.State.CompactBatch(100)) { }
            var before = (machine.View.ResidentBytes, machine.View.HistoryBytes);
            machine.Reopen();
            Assert.Equal(before, (machine.View.ResidentBytes, machine.View.HistoryBytes));
        }
    }

    StoreError Run(ReplicaTrio trio, Command command)
    {
        Propose(trio, trio.Leader, command);
        return trio.ReplyTo(lastId).Error;
    }

    void Propose(ReplicaTrio trio, Replica member, Command command)
    {
        command.RequestId = ++lastId;
        member.Propose(command);
        trio.Settle();
    }

    static Command Put(string key, int valueBytes = 0) =>
        new()
        {
            Put = new() { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFrom(new byte[valueBytes]) },
        };
}
