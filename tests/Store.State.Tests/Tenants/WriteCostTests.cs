using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.State.Keyspaces;
using Store.State.Quotas;
using Xunit;

namespace Store.State.Tests;

public sealed class WriteCostTests
{
    readonly Machine machine = new();

    static RequestOp Read => new() { RequestRange = new() { Key = Machine.Text("a") } };

    static RequestOp Delete => new() { RequestDeleteRange = new() { Key = Machine.Text("a") } };

    [Fact]
    public void Only_a_transaction_with_a_put_can_add_data_and_a_read_costs_nothing()
    {
        var nested = new RequestOp { RequestTxn = new() { Failure = { Put(ignoresValue: false) } } };
        Assert.Null(CostOf(new TxnRequest { Success = { Read } }));
        Assert.False(CostOf(new TxnRequest { Success = { Delete }, Failure = { Read } })!.Value.CanAdd);
        Assert.True(CostOf(new TxnRequest { Success = { Delete, nested } })!.Value.CanAdd);
    }

    [Theory]
    [InlineData(false, WriteCost.EntryBytes, 1_000)]
    [InlineData(true, 100_000, 250_000)]
    public void A_put_that_keeps_the_value_pays_for_the_copy(bool ignoresValue, long min, long max)
    {
        machine.Put("a", new string('x', 100_000));
        Assert.InRange(CostOf(Put(ignoresValue).RequestPut)!.Value.Data, min, max);
        Assert.InRange(CostOf(new TxnRequest { Success = { Put(ignoresValue) } })!.Value.Data, min, max);
    }

    [Fact]
    public void A_range_deletion_pays_for_its_keys_but_for_at_most_ten_seconds()
    {
        var request = new DeleteRangeRequest { Key = Machine.Text("a"), RangeEnd = Machine.Text("b") };
        var empty = CostOf(request)!.Value;
        for (var key = 0; key < 100; key++)
            machine.Put($"a{key}");
        var full = CostOf(request)!.Value;

        Assert.Equal(empty.Data + 1_600, full.At(EffectiveLimits.None));
        Assert.Equal(empty.Data + 50, full.At(bytesPerSecond: 5));
    }

    [Fact]
    public void A_compaction_costs_more_with_more_tenants()
    {
        var shared = TenantSteps.Start();
        shared.Create("shop");
        var cost = WriteCost.Of(shared.View, new CompactionRequest(), 0, estimate: default)!.Value;
        Assert.True(cost.Work > CostOf(new CompactionRequest())!.Value.Work);
        Assert.False(cost.CanAdd);
    }

    static RequestOp Put(bool ignoresValue) =>
        new()
        {
            RequestPut = new() { Key = Machine.Text("a"), IgnoreValue = ignoresValue },
        };

    WriteCost? CostOf(IMessage request) =>
        WriteCost.Of(machine.View, request, request.CalculateSize(), machine.View.EstimateCost(request, 1 << 30));
}
