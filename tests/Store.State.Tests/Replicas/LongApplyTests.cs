using Store.State.Mvcc;
using Xunit;
using static Store.State.Tests.ReplicaTrio;

namespace Store.State.Tests;

/// <summary>Tests that Raft keeps making progress while a large backlog is applied.</summary>
public sealed class LongApplyTests
{
    [Fact]
    public void Committed_entries_are_applied_in_slices_so_that_messages_are_processed_in_between()
    {
        const int Slice = 3;
        const int Writes = 20;
        var replica = new ReplicaTrio(1, options: options => options with { MaxApplyEntries = Slice }).Leader;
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

    /// <summary>
    /// Small log entries can change many keys. For example, 500 leases with 1,000 keys each can expire at once.
    /// </summary>
    [Fact]
    public void Entries_that_change_many_keys_are_applied_in_smaller_slices()
    {
        const int Keys = 4;
        const string Directories = "abcde";
        var replica = new ReplicaTrio(1, options: options => options with { MaxApplyChanges = Keys }).Leader;
        var requestId = 100UL;
        for (var i = 0; i < Keys * Directories.Length; i++)
            replica.Propose(Put(requestId++, $"{Directories[i % Directories.Length]}{i}"));
        Finish();
        foreach (var directory in Directories)
        {
            replica.Propose(
                new()
                {
                    RequestId = requestId++,
                    DeleteRange = new()
                    {
                        Key = Machine.Text($"{directory}"),
                        RangeEnd = Machine.Text($"{directory}~"),
                    },
                }
            );
        }
        // Each call applies at most two slices.
        Assert.InRange(Finish(), 1UL, 2UL);
        Assert.Equal(0, replica.State.View.KeyCount);

        ulong Finish()
        {
            replica.Persisted(replica.TakeEffects().Persist!.Sequence);
            var maxApplied = 0UL;
            while (replica.HasEffects)
            {
                var before = replica.State.Applied.Value;
                replica.TakeEffects();
                maxApplied = Math.Max(maxApplied, replica.State.Applied.Value - before);
            }
            return maxApplied;
        }
    }

    /// <summary>
    /// A request that deletes a million keys is a single log entry, so it cannot be applied in smaller steps.
    /// </summary>
    [Fact]
    public void A_leader_that_sends_keepalives_during_a_long_apply_is_not_replaced()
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
    public void A_leader_does_not_step_down_while_followers_send_keepalives_during_a_long_apply()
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
