using Xunit;

namespace Store.State.Tests;

/// <summary>Each revision has a time, to the second.</summary>
public sealed class RevisionTimeReaderTests
{
    [Fact]
    public void A_revision_has_the_time_of_the_first_pair_behind_it_and_a_time_the_revision_of_the_last_before()
    {
        var machine = History();
        var times = machine.View.Times;
        // Nobody knows of what was there when the first pair was made.
        Assert.Null(times.Of(new(2), nowMs: 99_000));
        Assert.Equal(11_000, times.Of(new(3), nowMs: 99_000));
        Assert.Equal(11_000, times.Of(new(4), nowMs: 99_000));
        Assert.Equal(50_000, times.Of(new(5), nowMs: 99_000));
        Assert.Equal(99_000, times.Of(new(6), nowMs: 99_000));
        Assert.Null(At(machine, 9_999));
        Assert.Equal(2, At(machine, 10_000));
        Assert.Equal(2, At(machine, 10_999));
        Assert.Equal(4, At(machine, 11_000));
        Assert.Equal(4, At(machine, 49_999));
        Assert.Equal(5, At(machine, 98_000));
    }

    [Fact]
    public void Slight_skew_and_a_second_time_for_a_revision_change_nothing()
    {
        var machine = History();
        Tell(machine, 60_000);
        Tell(machine, 61_000);
        machine.Put("a");
        Tell(machine, 59_000);
        Assert.Equal(60_000, machine.View.Times.Of(new(6), 0));
        Assert.Equal(60_000, machine.View.Times.Of(new(7), 0));
        Assert.Equal(7, At(machine, 60_000));
    }

    [Fact]
    public void Compaction_removes_the_times_of_what_it_removes_but_never_the_last()
    {
        var machine = History();
        machine.Compact(4);
        Assert.Equal("4 5", Pairs(machine));
        machine.Compact(6);
        Assert.Equal("5", Pairs(machine));
        machine.Reopen();
        machine.Put("b");
        Tell(machine, 70_000);
        Assert.Equal(70_000, machine.View.Times.Of(new(7), 0));
    }

    [Fact]
    public void Times_are_not_part_of_the_running_hash()
    {
        var (knows, does_not) = (History(), History(withTimes: false));
        Assert.Equal("", Pairs(does_not));
        Assert.Equal(knows.View.StateHash, does_not.View.StateHash);
    }

    [Fact]
    public void A_leader_tells_times_while_there_are_writes_and_all_members_store_the_same()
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
    public void Backups_carry_times_whole_and_in_parts()
    {
        var machine = History();
        var earlier = new Machine();
        earlier.Put("a", "1");
        Tell(earlier, 10_000);
        earlier.Put("a", "2");
        var until3 = Links(earlier, Revision.None, new(3));
        var since = Links(machine, new(3), machine.View.Revision);
        var chain = new BackendChain([until3, since], machine.View.Revision);
        Assert.Equal("2 4 5", Pairs(Restored(chain.Read, new(0, MarkCompacted: false))));
        Assert.Equal("", Pairs(Restored(chain.Read, RestoreOptions.Default)));
        chain = new BackendChain([until3, since], new(4));
        Assert.Equal("2 4", Pairs(Restored(chain.Read, new(0, MarkCompacted: false))));
        Assert.Equal("2 4 5", Pairs(Restored(Links(machine, default, new(6)).Read, new(0, MarkCompacted: false))));
    }

    /// <summary>Revisions 2 to 6; pairs for 2, 4 and 5.</summary>
    static Machine History(bool withTimes = true)
    {
        var machine = new Machine();
        machine.Put("a", "1");
        Tell(machine, withTimes ? 10_000 : 0);
        machine.Put("a", "2");
        machine.Put("b", "1");
        Tell(machine, withTimes ? 11_000 : 0);
        machine.Put("b", "2");
        Tell(machine, withTimes ? 50_000 : 0);
        machine.Delete("b");
        return machine;
    }

    static void Tell(Machine machine, long timeMs) =>
        machine.Run(
            timeMs == 0 ? new() { LeaseCheckpoint = new() } : new() { RevisionTime = new() { WallMs = timeMs } }
        );

    static long? At(Machine machine, long timeMs) =>
        Assert.Single(machine.View.Times.At(timeMs, isAge: false, machine.View.Revision, new(99_000))).Last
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

    static ChainLink Links(Machine machine, Revision after, Revision to)
    {
        using var view = machine.View.Pin();
        var buckets = EtcdBackend.Of(view, after).ToDictionary(bucket => bucket.Name, bucket => bucket.Pairs.ToList());
        return new(name => buckets[name], to);
    }

    static Machine Restored(Func<string, IEnumerable<BackendPair>> read, RestoreOptions options)
    {
        var engine = new MemoryEngine();
        StateRestore.Run(read, options, engine);
        return new(engine: engine);
    }
}
