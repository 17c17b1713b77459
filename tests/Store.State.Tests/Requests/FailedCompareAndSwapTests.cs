using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.State.Tests;

/// <summary>
/// Tests compare-and-swap transactions whose comparison fails against the current state. Such a transaction is served
/// as a read, without a log entry. Only the comparisons are evaluated before the read is confirmed, so the
/// transaction's ranges are read only once.
/// </summary>
public sealed class FailedCompareAndSwapTests
{
    const int Keys = 2_000;

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public void WouldWrite_does_not_read_the_ranges_of_the_transaction(long version, bool writes)
    {
        var machine = new Machine();
        for (var i = 0; i < Keys; i++)
            machine.Put($"k{i}", new string('v', 100));
        var key = ByteString.CopyFromUtf8("k1");
        var swap = new TxnRequest
        {
            Compare =
            {
                new Compare
                {
                    Key = key,
                    Target = Compare.Types.CompareTarget.Version,
                    Version = version,
                },
            },
            Success = { new RequestOp { RequestPut = new() { Key = key } } },
            Failure =
            {
                new RequestOp
                {
                    RequestRange = new() { Key = key, RangeEnd = ByteString.CopyFromUtf8("l") },
                },
            },
        };
        Assert.Equal(writes, machine.View.WouldWrite(swap));

        var before = GC.GetAllocatedBytesForCurrentThread();
        machine.View.WouldWrite(swap);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, Keys);
    }
}
