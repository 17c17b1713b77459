using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Xunit;
using SortOrder = Store.Protocol.Etcdserverpb.RangeRequest.Types.SortOrder;
using SortTarget = Store.Protocol.Etcdserverpb.RangeRequest.Types.SortTarget;

namespace Store.State.Tests;

/// <summary>What commands and answers take in memory (row S11): told before, and bounded where it cannot be refused any
/// more.</summary>
public class ResponseMemoryLimitTests
{
    const int Keys = 200;
    const int ValueBytes = 10_000;

    [Fact]
    public void Deleting_everything_with_previous_values_collects_no_value_where_nobody_waits_for_them()
    {
        var (asked, other) = (Filled(new()), Filled(new()));
        var command = new Command { RequestId = 7, DeleteRange = All(prevKv: true) };
        var entry = Machine.Entry(asked.State.Applied.Value + 1, command);

        var answered = asked.State.Apply([entry], id => id == 7)[0];
        var before = GC.GetAllocatedBytesForCurrentThread();
        var silent = other.State.Apply([entry], _ => false)[0];
        var allocated = GC.GetAllocatedBytesForCurrentThread() - before;

        Assert.Equal(Keys, ((DeleteRangeResponse)answered.Response!).PrevKvs.Count);
        var response = (DeleteRangeResponse)silent.Response!;
        Assert.Equal((Keys, 0), ((int)response.Deleted, response.PrevKvs.Count));
        Assert.True(allocated < Keys * ValueBytes / 2, $"{allocated} bytes were allocated");
        Assert.Equal(asked.View.StateHash, other.View.StateHash);
    }

    [Fact]
    public void An_answer_that_outgrows_its_memory_is_given_up_and_what_was_asked_is_done_on_every_member()
    {
        var (small, large) = (Filled(new() { AnswerBytesMax = 100_000 }), Filled(new()));
        var txn = new TxnRequest();
        txn.Success.Add(new RequestOp { RequestRange = Everything() });
        txn.Success.Add(new RequestOp { RequestDeleteRange = All(prevKv: true) });
        foreach (var machine in new[] { small, large })
            machine.Run(new() { RequestId = 7, Txn = txn });
        Assert.Equal((0, 0), (small.View.KeyCount, large.View.KeyCount));
        Assert.Equal(large.View.StateHash, small.View.StateHash);

        small = Filled(new() { AnswerBytesMax = 100_000 });
        var result = small.Run(new() { RequestId = 8, DeleteRange = All(prevKv: true) });
        Assert.Equal((StoreError.AnswerTooLarge, null), (result.Error, result.Response));
        Assert.Equal(StoreError.None, small.Put("next").Error);
    }

    [Fact]
    public void A_command_weighs_at_least_what_its_answer_takes()
    {
        var machine = Filled(new());
        var all = machine.View.Weigh(new Command { DeleteRange = All(prevKv: true) }, long.MaxValue);
        Assert.Equal(Keys, all.Deletions);
        Assert.InRange(all.AnswerCost, Keys * ValueBytes, 3 * Keys * ValueBytes);
        Assert.Equal(
            new CommandCost(0, Keys),
            machine.View.Weigh(new Command { DeleteRange = All(prevKv: false) }, long.MaxValue)
        );

        // Many ranges hidden in a nested transaction count, and whichever branch is the heavier one.
        var nested = new TxnRequest();
        for (var i = 0; i < 10; i++)
            nested.Success.Add(new RequestOp { RequestRange = Everything() });
        var txn = new TxnRequest();
        txn.Failure.Add(new RequestOp { RequestTxn = nested });
        Assert.InRange(machine.View.Weigh(txn, long.MaxValue).AnswerCost, 10 * Keys * ValueBytes, long.MaxValue);
        Assert.InRange(machine.View.Weigh(txn, 50_000).AnswerCost, 50_001, 100_000);
    }

    /// <summary>Some kilobytes that go through everything again and again, in compares and in ranges that find
    /// nothing.</summary>
    [Fact]
    public void A_transaction_weighs_what_it_looks_at()
    {
        var machine = Filled(new());
        var all = All(prevKv: false);
        var txn = new TxnRequest();
        txn.Compare.Add(new Compare { Key = all.Key, RangeEnd = all.RangeEnd });
        var filtered = Everything();
        filtered.MinModRevision = long.MaxValue;
        txn.Success.Add(new RequestOp { RequestRange = filtered });
        var nested = new TxnRequest();
        nested.Success.Add(new RequestOp { RequestTxn = txn });
        Assert.Equal(2 * Keys, machine.View.Weigh(nested, long.MaxValue).Looks);
        filtered.MinModRevision = 0;
        filtered.Limit = 1;
        Assert.Equal(Keys + 1, machine.View.Weigh(nested, long.MaxValue).Looks);

        // The answer has no values, and yet all are read.
        (filtered.KeysOnly, filtered.SortTarget) = (true, SortTarget.Value);
        Assert.InRange(
            machine.View.Weigh(nested, long.MaxValue).Looks,
            2 * Keys + Keys * ValueBytes / 1024,
            2 * Keys + 3 * Keys * ValueBytes / 1024
        );

        txn.Compare.Add(Enumerable.Repeat(txn.Compare[0], (int)(CommandCost.LooksMax / Keys)));
        Assert.InRange(
            machine.View.Weigh(nested, long.MaxValue).Looks,
            CommandCost.LooksMax + 1,
            CommandCost.LooksMax + Keys
        );
    }

    /// <summary>All members would read two gigabytes forty times, while everybody waits.</summary>
    [Fact]
    public void Values_that_are_only_compared_weigh_more_than_an_answer_may_take()
    {
        const int AnswerBytes = 50_000;
        var machine = Filled(new());
        var all = All(prevKv: false);
        var compare = new Compare
        {
            Key = all.Key,
            RangeEnd = all.RangeEnd,
            Target = Compare.Types.CompareTarget.Value,
        };
        var largest = Everything();
        (largest.SortTarget, largest.Limit) = (SortTarget.Value, 1);
        var compared = new TxnRequest { Compare = { compare } };
        var sorted = new TxnRequest { Success = { new RequestOp { RequestRange = largest } } };
        foreach (var txn in new[] { compared, sorted })
            Assert.InRange(
                machine.View.Weigh(txn, AnswerBytes).Looks,
                Keys * ValueBytes / 1024,
                3 * Keys * ValueBytes / 1024
            );
    }

    [Fact]
    public void At_an_old_revision_a_count_and_a_limited_range_weigh_all_keys_and_deleted_ones_too()
    {
        var machine = Filled(new());
        var old = machine.View.Revision.Value;
        machine.Delete("key", "kez");
        var range = Everything();
        range.CountOnly = true;
        var txn = new TxnRequest { Success = { new RequestOp { RequestRange = range } } };
        Assert.Equal(0, machine.View.Weigh(txn, long.MaxValue).Looks);
        // The last one is still to come, and will be old if other commands are applied before.
        foreach (var revision in new[] { old, old + 1, old + 2 })
        {
            range.Revision = revision;
            Assert.Equal(Keys, machine.View.Weigh(txn, long.MaxValue).Looks);
        }
        (range.CountOnly, range.Limit, range.Revision) = (false, 1, old);
        Assert.Equal(Keys, machine.View.Weigh(txn, long.MaxValue).Looks);
    }

    [Theory]
    [InlineData(SortTarget.Create, SortOrder.Ascend, 1)]
    [InlineData(SortTarget.Value, SortOrder.Descend, 3)]
    [InlineData(SortTarget.Key, SortOrder.Descend, 2)]
    public void The_first_of_a_sorted_range_weighs_as_much_as_the_largest_could(
        SortTarget target,
        SortOrder order,
        int limit
    )
    {
        var machine = Filled(new());
        var range = Everything();
        (range.SortTarget, range.SortOrder, range.Limit) = (target, order, limit);
        var txn = new TxnRequest();
        txn.Success.Add(new RequestOp { RequestRange = range });
        Assert.InRange(
            machine.View.Weigh(txn, 1 << 20).AnswerCost,
            limit * 2 * ValueBytes,
            limit * (2 * ValueBytes + 1000)
        );
    }

    [Theory]
    [InlineData(SortTarget.Key, SortOrder.Descend, 0, 0)]
    [InlineData(SortTarget.Mod, SortOrder.Descend, 0, 7)]
    [InlineData(SortTarget.Version, SortOrder.Ascend, 0, 0)]
    [InlineData(SortTarget.Value, SortOrder.Ascend, 0, 50)]
    [InlineData(SortTarget.Key, SortOrder.None, 30, 0)]
    public void A_sorted_or_filtered_range_of_any_size_is_read_while_it_is_written(
        SortTarget target,
        SortOrder order,
        long minModRevision,
        long limit
    )
    {
        var machine = Filled(new());
        var request = Everything();
        (request.SortTarget, request.SortOrder) = (target, order);
        (request.MinModRevision, request.Limit) = (minModRevision, limit);
        using var view = machine.View.Pin();
        Assert.Equal(StoreError.None, RangeRows.Begin(view, request, long.MaxValue, out var range));
        var rows = new List<ReadOnlyMemory<byte>>();
        while (range!.Next(30_000) is { Count: > 0 } page)
        {
            Assert.InRange(page.Count, 1, 4);
            rows.AddRange(page);
        }
        var unary = machine.View.Range(request);
        Assert.Equal(
            unary.KeyValues.Select(kv => Convert.ToHexString(kv.Span)),
            rows.Select(kv => Convert.ToHexString(kv.Span))
        );
        Assert.Equal((unary.More, unary.Count, unary.Revision), (range.More, range.Count, range.Revision));
    }

    [Fact]
    public void Sorting_more_values_than_fit_is_refused()
    {
        var request = Everything();
        (request.SortTarget, request.SortOrder) = (SortTarget.Value, SortOrder.Ascend);
        using var view = Filled(new()).View.Pin();
        Assert.Equal(StoreError.AnswerTooLarge, RangeRows.Begin(view, request, 100_000, out _));
        request.Limit = 5;
        Assert.Equal(StoreError.None, RangeRows.Begin(view, request, 100_000, out _));
    }

    static Machine Filled(StateOptions options)
    {
        // A cache that holds none of it: values come from the engine.
        var machine = new Machine(options with { ValueCacheBytes = 1000 });
        for (var i = 0; i < Keys; i++)
            machine.Put($"key-{i * 7919 % 1000:d4}", new string((char)('a' + i % 26), ValueBytes));
        return machine;
    }

    static DeleteRangeRequest All(bool prevKv) =>
        new()
        {
            Key = ByteString.CopyFrom(0),
            RangeEnd = ByteString.CopyFrom(0),
            PrevKv = prevKv,
        };

    static RangeRequest Everything() => new() { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) };
}
