using Store.Protocol.Etcdserverpb;
using Xunit;
using CompareResult = Store.Protocol.Etcdserverpb.Compare.Types.CompareResult;
using CompareTarget = Store.Protocol.Etcdserverpb.Compare.Types.CompareTarget;

namespace Store.State.Tests;

public sealed class RangeCompareTests
{
    const int Keys = 10_000;

    [Fact]
    public void A_range_comparison_does_not_allocate_per_key()
    {
        var machine = new Machine();
        for (var i = 0; i < Keys; i++)
            machine.Put($"key-{i:d5}");
        var txn = new TxnRequest();
        txn.Compare.Add(
            new Compare
            {
                Key = Machine.Text("key"),
                RangeEnd = Machine.Text("kez"),
                Target = CompareTarget.Version,
                Result = CompareResult.Equal,
                Version = 1,
            }
        );
        // The code allocates one object per key until the JIT compiler optimizes it, so retry until the allocations
        // stop.
        var allocated = long.MaxValue;
        for (var attempt = 0; allocated > 2 * Keys && attempt < 1000; attempt++)
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            Assert.True(machine.View.Txn(txn)!.Response!.Succeeded);
            allocated = GC.GetAllocatedBytesForCurrentThread() - before;
        }
        Assert.InRange(allocated, 0, 2 * Keys);

        machine.Put("key-07000");
        Assert.False(machine.View.Txn(txn)!.Response!.Succeeded);
        machine.Delete("key", "kez");
        Assert.False(machine.View.Txn(txn)!.Response!.Succeeded);
    }

    /// <summary>
    /// The cost of a transaction is estimated when it is proposed, but keys can be added before it is applied.
    /// </summary>
    [Fact]
    public void A_transaction_that_compares_too_many_keys_is_also_rejected_when_it_is_applied()
    {
        var machine = new Machine();
        var everything = new Compare
        {
            Key = Machine.Text("key"),
            RangeEnd = Machine.Text("kez"),
            Target = CompareTarget.Version,
            Result = CompareResult.Greater,
        };
        var txn = new TxnRequest { Compare = { Enumerable.Repeat(everything, 101) } };
        txn.Success.Add(new RequestOp { RequestPut = new() { Key = Machine.Text("done") } });
        Assert.Equal(StoreError.None, machine.Run(new() { Txn = txn }).Error);
        for (var i = 0; i < Keys; i++)
            machine.Put($"key-{i:d5}");

        Assert.Equal(StoreError.TransactionTooLong, machine.Run(new() { Txn = txn }).Error);
        txn.Success.Clear();
        Assert.Equal(StoreError.TransactionTooLong, machine.View.Txn(txn)!.Error);
        txn.Compare.RemoveAt(100);
        Assert.True(machine.View.Txn(txn)!.Response!.Succeeded);
    }
}
