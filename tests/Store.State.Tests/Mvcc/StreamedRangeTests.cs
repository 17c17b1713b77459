using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Mvccpb;
using Store.State.Keyspaces;
using Store.State.Views;
using Xunit;
using static Testing.State.Operations;
using SortOrder = Store.Protocol.Etcdserverpb.RangeRequest.Types.SortOrder;
using SortTarget = Store.Protocol.Etcdserverpb.RangeRequest.Types.SortTarget;

namespace Store.State.Tests;

/// <summary>Ranges and transactions that are read from a pinned view with little memory.</summary>
public sealed class StreamedRangeTests
{
    const int KeyCount = 2 * SortedRun.MaxRows + 500;

    /// <summary>Three bytes per key.</summary>
    const long MaxCost = 3 * KeyCount;

    readonly Machine machine = new();
    readonly ModelStore model = new();

    [Theory]
    [InlineData(SortTarget.Key)]
    [InlineData(SortTarget.Version)]
    [InlineData(SortTarget.Create)]
    [InlineData(SortTarget.Mod)]
    [InlineData(SortTarget.Value)]
    public void A_range_of_several_runs_matches_the_model(SortTarget target)
    {
        var random = new Random((int)target);
        var keys = Keys("k/", KeyCount).ToArray();
        PutAll(keys.Concat(keys.Take(3_000)), random);
        var old = model.Revision;
        PutAll(keys.Skip(2_000).Take(3_000), random);
        Write(Txn([DeletePrefix("k/004")]));
        using var view = machine.View.Pin();
        RangeRequest[] requests =
        [
            new() { SortOrder = SortOrder.Descend },
            new() { SortOrder = SortOrder.Ascend, Revision = old },
            new()
            {
                SortOrder = SortOrder.Descend,
                Limit = 700,
                MinCreateRevision = 5,
                Revision = old,
            },
            new()
            {
                SortOrder = SortOrder.Ascend,
                MaxModRevision = old - 5,
                KeysOnly = true,
            },
        ];
        foreach (var options in requests)
        {
            var request = new RangeRequest(Prefix("k/")) { SortTarget = target };
            request.MergeFrom(options);
            Assert.Equal(StoreError.None, RangeRows.Begin(view, request, MaxCost, out var rows));
            Assert.Equal(
                new RangeResponse((RangeResponse)model.Range(request).Response!) { Header = null },
                Read(rows!)
            );
        }
    }

    [Fact]
    public void A_transaction_matches_the_model_unless_it_reads_a_key_too_often()
    {
        PutAll(Keys("k/", 300), new Random(1));
        var sorted = Operations.Read(new(Prefix("k/")) { SortTarget = SortTarget.Value, Limit = 200 });
        var txn = Txn(Enumerable.Repeat(sorted, TxnRows.MaxOverlap));
        txn.Compare.Add(Scan("k/"));
        txn.Failure.Add(sorted);
        using var view = machine.View.Pin();

        Assert.Equal(StoreError.None, TxnRows.Begin(view, txn, MaxCost, Keyspace.Whole, out var result));

        foreach (var (response, rows) in result!.Rows)
            ((RangeResponse)response).Kvs.Add(Read(rows).Kvs);
        Assert.Equal(model.Txn(txn).Response, result.Response);
        Assert.Equal(StoreError.ResponseTooLarge, TxnRows.Begin(view, txn, 2_000, Keyspace.Whole, out _));
        txn.Success.Add(sorted);
        Assert.Equal(StoreError.TransactionTooLong, TxnRows.Begin(view, txn, MaxCost, Keyspace.Whole, out _));
    }

    [Fact]
    public void Previous_values_are_read_afterward_unless_another_write_overlaps_or_they_are_compacted()
    {
        PutAll(Keys("k/", 300), new Random(1));
        RequestOp[] deletions =
        [
            DeletePrefix("k/0000"),
            DeletePrefix("k/00010"),
            DeletePrefix("k/0001"),
            DeletePrefix("z"),
        ];
        foreach (var deletion in deletions)
            deletion.RequestDeleteRange.PrevKv = true;
        var txn = Txn(deletions);
        var previous = PreviousRows.TakeFrom(txn)!;
        var response = (TxnResponse)machine.Run(new() { Txn = (TxnRequest)previous.Request }).Response!;
        var revision = response.Header.Revision;
        machine.Put("k/000001");
        using var view = machine.View.Pin();

        var (result, rows) = Assert.Single(previous.Begin(view, response, revision, Keyspace.Whole)!);

        ((DeleteRangeResponse)result).PrevKvs.Add(Read(rows).Kvs);
        Assert.Equal(model.Txn(txn).Response, response);
        machine.Compact(revision);
        using var compacted = machine.View.Pin();
        Assert.Null(previous.Begin(compacted, response, revision, Keyspace.Whole));
    }

    /// <summary>Returns the response without a header, and checks the size that was announced.</summary>
    internal static RangeResponse Read(RangeRows rows, long pageBytes = 10_000)
    {
        var response = new RangeResponse();
        while (rows.Next(pageBytes) is { } page)
            response.Kvs.Add(page.Load().Select(row => KeyValue.Parser.ParseFrom(row.Span)));
        Assert.Equal(response.CalculateSize(), rows.KeyValueBytes);
        response.More = rows.More;
        response.Count = rows.Count;
        return response;
    }

    /// <summary>The values are often equal, or differ only after a long common part.</summary>
    static ByteString Value(Random random) =>
        Machine.Text($"{random.Next(3)}{new string('v', 40 * random.Next(4))}{random.Next(30)}"[random.Next(2)..]);

    void PutAll(IEnumerable<ByteString> keys, Random random)
    {
        foreach (var part in keys.Chunk(500).OrderBy(_ => random.Next()).ToList())
            Write(
                Txn(
                    part.Select(key => new RequestOp
                    {
                        RequestPut = new() { Key = key, Value = Value(random) },
                    })
                )
            );
    }

    void Write(TxnRequest txn)
    {
        Assert.Equal(StoreError.None, machine.Run(new() { Txn = txn }).Error);
        model.Txn(txn);
    }
}
