using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Xunit;
using static Store.State.Tests.Machine;

namespace Store.State.Tests;

/// <summary>Small entries that retain much memory end a batch early.</summary>
public sealed class ApplyBatchLimitTests
{
    const int ValueBytes = 1 << 20;
    const int Entries = 20;
    const int ChangesMax = 2_000;

    [Fact]
    public void Rows_that_were_written_ahead_count_toward_the_limit() =>
        AssertSmallBatches(
            new()
            {
                RequestPut = new() { Key = Text("k"), IgnoreValue = true },
            }
        );

    [Fact]
    public void Responses_count_toward_the_limit() =>
        AssertSmallBatches(new() { RequestRange = new() { Key = Text("k") } });

    static void AssertSmallBatches(RequestOp operation)
    {
        var (sliced, whole) = (new Machine(), new Machine());
        sliced.Put("k", new('v', ValueBytes));
        whole.Put("k", new('v', ValueBytes));
        var command = new Command { Txn = new() { Success = { operation } } };
        var entries = Enumerable.Range(2, Entries).Select(index => Entry((ulong)index, command)).ToList();
        var last = entries[^1].Index;

        while (sliced.State.Applied < last)
            Assert.InRange(sliced.State.Apply(entries, changesMax: ChangesMax).Count, 1, 8);

        Assert.Equal(Entries, whole.State.Apply(entries).Count);
        Assert.Equal(whole.State.HashAt(last), sliced.State.HashAt(last));
    }
}
