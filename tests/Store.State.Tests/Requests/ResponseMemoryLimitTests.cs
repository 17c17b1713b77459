using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.State.Requests;
using Store.State.StateMachines;
using Store.State.Views;
using Xunit;
using SortOrder = Store.Protocol.Etcdserverpb.RangeRequest.Types.SortOrder;
using SortTarget = Store.Protocol.Etcdserverpb.RangeRequest.Types.SortTarget;

namespace Store.State.Tests;

/// <summary>
/// Tests the estimated cost of requests, and the limit on responses that exceed their estimate.
/// </summary>
public class ResponseMemoryLimitTests
{
    const int Keys = 200;
    const int ValueBytes = 10_000;

    /// <summary>The key visits for loading a row, regardless of its size. Sorting counts each row twice.</summary>
    const int RowVisits = 20;

    [Fact]
    public void A_delete_with_PrevKv_collects_no_values_on_a_member_where_no_client_is_waiting()
    {
        var (serving, other) = (CreateFilledMachine(new()), CreateFilledMachine(new()));
        var command = new Command { RequestId = 7, DeleteRange = DeleteAll(prevKv: true) };
        var entry = Machine.Entry(serving.State.Applied.Value + 1, command);

        var servedResult = serving.State.Apply([entry], id => id == 7)[0];
        var before = GC.GetAllocatedBytesForCurrentThread();
        var otherResult = other.State.Apply([entry], _ => false)[0];
        var allocated = GC.GetAllocatedBytesForCurrentThread() - before;

        Assert.Equal(Keys, ((DeleteRangeResponse)servedResult.Response!).PrevKvs.Count);
        var response = (DeleteRangeResponse)otherResult.Response!;
        Assert.Equal((Keys, 0), ((int)response.Deleted, response.PrevKvs.Count));
        Assert.True(allocated < Keys * ValueBytes / 2, $"{allocated} bytes were allocated");
        Assert.Equal(serving.View.StateHash, other.View.StateHash);
    }

    [Fact]
    public void An_oversized_response_is_discarded_but_the_command_is_still_applied_on_every_member()
    {
        var (small, large) = (CreateFilledMachine(new() { MaxResponseBytes = 100_000 }), CreateFilledMachine(new()));
        var txn = new TxnRequest();
        txn.Success.Add(new RequestOp { RequestRange = RangeAll() });
        txn.Success.Add(new RequestOp { RequestDeleteRange = DeleteAll(prevKv: true) });
        foreach (var machine in new[] { small, large })
            machine.Run(new() { RequestId = 7, Txn = txn });
        Assert.Equal((0, 0), (small.View.KeyCount, large.View.KeyCount));
        Assert.Equal(large.View.StateHash, small.View.StateHash);

        small = CreateFilledMachine(new() { MaxResponseBytes = 100_000 });
        var result = small.Run(new() { RequestId = 8, DeleteRange = DeleteAll(prevKv: true) });
        Assert.Equal((StoreError.ResponseTooLarge, null), (result.Error, result.Response));
        Assert.Equal(StoreError.None, small.Put("next").Error);
    }

    [Fact]
    public void The_estimated_cost_of_a_command_covers_the_size_of_its_response()
    {
        var machine = CreateFilledMachine(new());
        var all = machine.View.EstimateCost(DeleteAll(prevKv: true), long.MaxValue);
        Assert.Equal(Keys, all.Deletions);
        Assert.InRange(all.ResponseCost, Keys * ValueBytes, 3 * Keys * ValueBytes);
        Assert.Equal(new CommandCost(0, Keys), machine.View.EstimateCost(DeleteAll(prevKv: false), long.MaxValue));

        // The estimate includes ranges in nested transactions and uses the more expensive branch.
        var nested = new TxnRequest();
        for (var i = 0; i < 10; i++)
            nested.Success.Add(new RequestOp { RequestRange = RangeAll() });
        var txn = new TxnRequest();
        txn.Failure.Add(new RequestOp { RequestTxn = nested });
        Assert.InRange(
            machine.View.EstimateCost(txn, long.MaxValue).ResponseCost,
            10 * Keys * ValueBytes,
            long.MaxValue
        );
        Assert.InRange(machine.View.EstimateCost(txn, 50_000).ResponseCost, 50_001, 100_000);
    }

    /// <summary>
    /// A request of a few kilobytes can scan all keys repeatedly, through comparisons and ranges that match nothing.
    /// </summary>
    [Fact]
    public void The_estimated_cost_of_a_transaction_includes_the_keys_that_it_visits()
    {
        var machine = CreateFilledMachine(new());
        var all = DeleteAll(prevKv: false);
        var txn = new TxnRequest();
        txn.Compare.Add(new Compare { Key = all.Key, RangeEnd = all.RangeEnd });
        var filtered = RangeAll();
        filtered.MinModRevision = long.MaxValue;
        txn.Success.Add(new RequestOp { RequestRange = filtered });
        var nested = new TxnRequest();
        nested.Success.Add(new RequestOp { RequestTxn = txn });
        Assert.Equal(2 * Keys, machine.View.EstimateCost(nested, long.MaxValue).KeyVisits);
        filtered.MinModRevision = 0;
        filtered.Limit = 1;
        Assert.Equal(Keys + 1, machine.View.EstimateCost(nested, long.MaxValue).KeyVisits);

        // The response contains no values, but sorting reads all of them.
        (filtered.KeysOnly, filtered.SortTarget) = (true, SortTarget.Value);
        Assert.InRange(
            machine.View.EstimateCost(nested, long.MaxValue).KeyVisits - 2 * Keys * RowVisits,
            2 * Keys + Keys * ValueBytes / 1024,
            2 * Keys + 4 * Keys * ValueBytes / 1024
        );

        txn.Compare.Add(Enumerable.Repeat(txn.Compare[0], (int)(CommandCost.MaxKeyVisits / Keys)));
        Assert.InRange(
            machine.View.EstimateCost(nested, long.MaxValue).KeyVisits,
            CommandCost.MaxKeyVisits + 1,
            CommandCost.MaxKeyVisits + Keys
        );
    }

    /// <summary>
    /// If these values were not counted, one request could make every member read 2 GB forty times and block all other
    /// requests.
    /// </summary>
    [Fact]
    public void Values_that_are_only_compared_are_counted_beyond_the_response_limit()
    {
        const int ResponseBytes = 50_000;
        var machine = CreateFilledMachine(new());
        var all = DeleteAll(prevKv: false);
        var compare = new Compare
        {
            Key = all.Key,
            RangeEnd = all.RangeEnd,
            Target = Compare.Types.CompareTarget.Value,
        };
        var largest = RangeAll();
        (largest.SortTarget, largest.Limit) = (SortTarget.Value, 1);
        var compared = new TxnRequest { Compare = { compare } };
        var sorted = new TxnRequest { Success = { new RequestOp { RequestRange = largest } } };
        foreach (var (txn, passes) in new[] { (compared, 1), (sorted, 2) })
            Assert.InRange(
                machine.View.EstimateCost(txn, ResponseBytes).KeyVisits - passes * Keys * RowVisits,
                Keys * ValueBytes / 1024,
                4 * Keys * ValueBytes / 1024
            );
    }

    [Fact]
    public void A_count_or_limited_range_at_an_old_revision_costs_all_keys_including_deleted_keys()
    {
        var machine = CreateFilledMachine(new());
        var old = machine.View.Revision.Value;
        machine.Delete("key", "kez");
        var range = RangeAll();
        range.CountOnly = true;
        var txn = new TxnRequest { Success = { new RequestOp { RequestRange = range } } };
        Assert.Equal(0, machine.View.EstimateCost(txn, long.MaxValue).KeyVisits);
        // The last revision does not exist yet, but it may by the time the transaction runs.
        foreach (var revision in new[] { old, old + 1, old + 2 })
        {
            range.Revision = revision;
            Assert.Equal(Keys, machine.View.EstimateCost(txn, long.MaxValue).KeyVisits);
        }
        (range.CountOnly, range.Limit, range.Revision) = (false, 1, old);
        // The old value is loaded too.
        Assert.Equal(
            Keys + 2 * (RowVisits + ValueBytes / 512),
            machine.View.EstimateCost(txn, long.MaxValue).KeyVisits
        );
    }

    [Theory]
    [InlineData(SortTarget.Create, SortOrder.Ascend, 1)]
    [InlineData(SortTarget.Value, SortOrder.Descend, 3)]
    [InlineData(SortTarget.Key, SortOrder.Descend, 2)]
    public void The_estimate_for_a_sorted_range_with_a_limit_assumes_the_largest_values(
        SortTarget target,
        SortOrder order,
        int limit
    )
    {
        var machine = CreateFilledMachine(new());
        var range = RangeAll();
        (range.SortTarget, range.SortOrder, range.Limit) = (target, order, limit);
        var txn = new TxnRequest();
        txn.Success.Add(new RequestOp { RequestRange = range });
        Assert.InRange(
            machine.View.EstimateCost(txn, 1 << 20).ResponseCost,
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
    public void A_sorted_or_filtered_range_of_any_size_is_streamed_in_pages(
        SortTarget target,
        SortOrder order,
        long minModRevision,
        long limit
    )
    {
        var machine = CreateFilledMachine(new());
        var request = RangeAll();
        (request.SortTarget, request.SortOrder) = (target, order);
        (request.MinModRevision, request.Limit) = (minModRevision, limit);
        using var view = machine.View.Pin();
        Assert.Equal(StoreError.None, RangeRows.Begin(view, request, long.MaxValue, out var range));
        var rows = new List<ReadOnlyMemory<byte>>();
        while (range!.Next(30_000)?.Load() is { } page)
        {
            Assert.InRange(page.Length, 1, 4);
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
    public void A_sort_needs_memory_for_the_number_of_keys_but_not_for_their_values()
    {
        var request = RangeAll();
        (request.SortTarget, request.SortOrder) = (SortTarget.Value, SortOrder.Ascend);
        using var view = CreateFilledMachine(new()).View.Pin();
        Assert.Equal(StoreError.ResponseTooLarge, RangeRows.Begin(view, request, Keys, out _));
        Assert.Equal(StoreError.None, RangeRows.Begin(view, request, RangeRows.MaxSortBytesOf(Keys), out _));
    }

    static Machine CreateFilledMachine(StateOptions options)
    {
        // The cache is too small for any value, so all values are read from the engine.
        var machine = new Machine(options with { ValueCacheBytes = 1000 });
        for (var i = 0; i < Keys; i++)
            machine.Put($"key-{i * 7919 % 1000:d4}", new string((char)('a' + i % 26), ValueBytes));
        return machine;
    }

    static DeleteRangeRequest DeleteAll(bool prevKv) =>
        new()
        {
            Key = ByteString.CopyFrom(0),
            RangeEnd = ByteString.CopyFrom(0),
            PrevKv = prevKv,
        };

    static RangeRequest RangeAll() => new() { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) };
}
