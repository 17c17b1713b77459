using Xunit;
using static Store.State.Tests.ReplicaTrio;

namespace Store.State.Tests;

/// <summary>Consensus goes on while there is much to apply.</summary>
public sealed class LongApplyTests
{
    [Fact]
    public void What_is_committed_is_applied_in_slices_between_which_messages_are_heard()
    {
        const int Slice = 3;
        const int Writes = 20;
        var replica = new ReplicaTrio(1, options: options => options with { ApplyEntriesMax = Slice }).Leader;
        for (var i = 0; i < Writes; i++)
            replica.Propose(Put(100 + (ulong)i, "k"));
        replica.Persisted(replica.TakeEffects().Persist!.Sequence);
        var calls = 0;
        for (; replica.HasEffects; calls++)
        {
            var before = replica.State.Applied.Value;
            replica.TakeEffects();
            Assert.InRange(replica.State.Applied.Value - before, 0UL, 2UL * Slice);
        }
        Assert.InRange(calls, Writes / Slice / 2, Writes);
        Assert.Equal(new Revision(1 + Writes), replica.State.View.Revision);
    }

    /// <summary>Five hundred leases run out at once, and each has a thousand keys: the entries are small.</summary>
    [Fact]
    public void Entries_that_change_many_keys_are_applied_in_smaller_slices()
    {
        const int Keys = 4;
        const string Folders = "abcde";
        var replica = new ReplicaTrio(1, options: options => options with { ApplyChangesMax = Keys }).Leader;
        var requestId = 100UL;
        for (var i = 0; i < Keys * Folders.Length; i++)
            replica.Propose(Put(requestId++, $"{Folders[i % Folders.Length]}{i}"));
        Finish();
        foreach (var folder in Folders)
        {
            replica.Propose(
                new()
                {
                    RequestId = requestId++,
                    DeleteRange = new() { Key = Machine.Text($"{folder}"), RangeEnd = Machine.Text($"{folder}~") },
                }
            );
        }
        // Two slices a call at most.
        Assert.InRange(Finish(), 1UL, 2UL);
        Assert.Equal(0, replica.State.View.KeyCount);

        ulong Finish()
        {
            replica.Persisted(replica.TakeEffects().Persist!.Sequence);
            var most = 0UL;
            while (replica.HasEffects)
            {
                var before = replica.State.Applied.Value;
                replica.TakeEffects();
                most = Math.Max(most, replica.State.Applied.Value - before);
            }
            return most;
        }
    }

    /// <summary>The deletion of a million keys is one entry, and cannot be cut.</summary>
    [Fact]
    public void A_leader_that_applies_for_long_and_says_that_it_is_there_is_not_replaced()
    {
        var trio = new ReplicaTrio();
        var leader = trio.Leader;
        var others = trio.Ids.Select(id => trio[id]).Where(replica => replica != leader).ToList();
        var term = leader.Status.Term;
        trio.Cut(leader);
        for (var tick = 0; tick < 100; tick++)
        {
            foreach (var message in leader.Status.KeepAlives())
                trio[message.To].Receive(message);
            foreach (var other in others)
                other.Tick();
            trio.Settle();
        }
        Assert.All(others, other => Assert.Equal((term, leader.Status.Id), (other.Status.Term, other.Leader)));
    }

    [Fact]
    public void A_leader_stays_while_its_followers_apply_for_long_and_say_that_they_are_there()
    {
        var trio = new ReplicaTrio();
        var leader = trio.Leader;
        var others = trio.Ids.Select(id => trio[id]).Where(replica => replica != leader).ToList();
        foreach (var other in others)
            trio.Cut(other);
        for (var tick = 0; tick < 100; tick++)
        {
            foreach (var message in others.SelectMany(other => other.Status.KeepAlives()))
                leader.Receive(message);
            leader.Tick();
            trio.Settle();
        }
        Assert.True(leader.IsLeader);
    }
}
