using Store.State.EtcdFormat;
using Store.State.Mvcc;
using Store.State.StateMachines;
using Xunit;

namespace Store.State.Tests;

/// <summary>Tests the mapping between revisions and times, which has a resolution of one second.</summary>
public sealed class RevisionTimeReaderTests
{
    [Fact]
    public void A_revision_maps_to_the_next_timestamp_and_a_time_maps_to_the_previous_one()
    {
        var machine = CreateHistory();
        var times = machine.View.RevisionTimes;
        // The time is unknown for revisions that already existed when the first timestamp was recorded.
        Assert.Null(times.TimeOf(new(2), nowMs: 99_000));
        Assert.Equal(11_000, times.TimeOf(new(3), nowMs: 99_000));
        Assert.Equal(11_000, times.TimeOf(new(4), nowMs: 99_000));
        Assert.Equal(50_000, times.TimeOf(new(5), nowMs: 99_000));
        Assert.Equal(99_000, times.TimeOf(new(6), nowMs: 99_000));
        Assert.Null(At(machine, 9_999));
        Assert.Equal(2, At(machine, 10_000));
        Assert.Equal(2, At(machine, 10_999));
        Assert.Equal(4, At(machine, 11_000));
        Assert.Equal(4, At(machine, 49_999));
        Assert.Equal(5, At(machine, 98_000));
    }

    [Fact]
    public void Slight_clock_skew_and_a_duplicate_timestamp_for_a_revision_are_ignored()
    {
        var machine = CreateHistory();
        RecordTime(machine, 60_000);
        RecordTime(machine, 61_000);
        machine.Put("a");
        RecordTime(machine, 59_000);
        Assert.Equal(60_000, machine.View.RevisionTimes.TimeOf(new(6), 0));
        Assert.Equal(60_000, machine.View.RevisionTimes.TimeOf(new(7), 0));
        Assert.Equal(7, At(machine, 60_000));
    }

    [Fact]
    public void Compaction_removes_the_timestamps_of_compacted_revisions_but_keeps_the_latest()
    {
        var machine = CreateHistory();
        machine.Compact(4);
        Assert.Equal("4 5", Pairs(machine));
        machine.Compact(6);
        Assert.Equal("5", Pairs(machine));
        machine.Reopen();
        machine.Put("b");
        RecordTime(machine, 70_000);
        Assert.Equal(70_000, machine.View.RevisionTimes.TimeOf(new(7), 0));
    }

    [Fact]
    public void Timestamps_are_not_part_of_the_state_hash()
    {
        var (withTimes, withoutTimes) = (CreateHistory(), CreateHistory(withTimes: false));
        Assert.Equal("", Pairs(withoutTimes));
        Assert.Equal(withTimes.View.StateHash, withoutTimes.View.StateHash);
    }

    [Fact]
    public void The_leader_proposes_timestamps_only_after_writes_and_all_members_store_the_same_ones()
    {
        var trio = new ReplicaTrio();
        var clock = 1_000_000L;
        void Tick(int count)
        {
            for (var i = 0; i < count; i++, clock += 100)
            {
                foreach (var id in trio.Ids)
                    trio[id].Clock = new(clock);
                trio.Tick();
            }
        }

        Tick(100);
        var leader = trio.Leader;
        for (var second = 0; second < 10; second++)
        {
            leader.Propose(ReplicaTrio.Put((ulong)(100 + second), "key"));
            Tick(10);
        }
        Tick(10);
        var pairs = Pairs(leader.State);
        Assert.InRange(pairs.Split(' ').Length, 9, 12);
        var applied = leader.State.Applied;
        Tick(100);
        Assert.Equal(pairs, Pairs(leader.State));
        Assert.Equal(applied, leader.State.Applied);
        Assert.All(trio.Ids, id => Assert.Equal(pairs, Pairs(trio[id].State)));
    }

    [Fact]
    public void Full_and_incremental_backups_include_timestamps()
    {
        var machine = CreateHistory();
        var earlier = new Machine();
        earlier.Put("a", "1");
        RecordTime(earlier, 10_000);
        earlier.Put("a", "2");
        var until3 = CreateLink(earlier, Revision.None, new(3));
        var since = CreateLink(machine, new(3), machine.View.Revision);
        var chain = new BackendChain([until3, since], machine.View.Revision);
        Assert.Equal("2 4 5", Pairs(Restore(chain.Read, new(0, MarkCompacted: false))));
        Assert.Equal("", Pairs(Restore(chain.Read, RestoreOptions.Default)));
        chain = new BackendChain([until3, since], new(4));
        Assert.Equal("2 4", Pairs(Restore(chain.Read, new(0, MarkCompacted: false))));
        Assert.Equal("2 4 5", Pairs(Restore(CreateLink(machine, default, new(6)).Read, new(0, MarkCompacted: false))));
    }

    /// <summary>Creates revisions 2 to 6, with timestamps for revisions 2, 4 and 5.</summary>
    static Machine CreateHistory(bool withTimes = true)
    {
        var machine = new Machine();
        machine.Put("a", "1");
        RecordTime(machine, withTimes ? 10_000 : 0);
        machine.Put("a", "2");
        machine.Put("b", "1");
        RecordTime(machine, withTimes ? 11_000 : 0);
        machine.Put("b", "2");
        RecordTime(machine, withTimes ? 50_000 : 0);
        machine.Delete("b");
        return machine;
    }

    static void RecordTime(Machine machine, long timeMs) =>
        machine.Run(
            timeMs == 0 ? new() { LeaseCheckpoint = new() } : new() { RevisionTime = new() { WallMs = timeMs } }
        );

    static long? At(Machine machine, long timeMs) =>
        Assert.Single(machine.View.RevisionTimes.At(timeMs, isAge: false, machine.View.Revision, new(99_000))).Last
            is > 0
                and var revision
            ? revision
            : null;

    static string Pairs(Machine machine) => Pairs(machine.State);

    static string Pairs(StateMachine state)
    {
        using var view = state.View.Pin();
        return string.Join(' ', view.TimedRevisions(Revision.None).Select(pair => pair.Revision));
    }

    static ChainLink CreateLink(Machine machine, Revision after, Revision to)
    {
        using var view = machine.View.Pin();
        var buckets = EtcdBackend
            .Buckets(view, after)
            .ToDictionary(bucket => bucket.Name, bucket => bucket.Pairs.Select(pair => pair.Copy()).ToList());
        return new(name => buckets.GetValueOrDefault(name, []), to);
    }

    static Machine Restore(Func<string, IEnumerable<BackendPair>> read, RestoreOptions options)
    {
        var engine = new MemoryEngine();
        StateRestore.Run(read, options, engine);
        return new(engine: engine);
    }
}
