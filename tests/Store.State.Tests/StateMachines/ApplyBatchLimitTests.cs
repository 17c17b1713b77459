using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Xunit;
using static Testing.State.Machine;

namespace Store.State.Tests;

/// <summary>
/// Verifies that the state machine applies smaller batches when small log entries cause a large amount of memory to be
/// retained.
/// </summary>
public sealed class ApplyBatchLimitTests
{
    const int ValueBytes = 1 << 20;
    const int Entries = 20;
    const int MaxChanges = 2_000;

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
        var (sliced, unsliced) = (new Machine(), new Machine());
        sliced.Put("k", new('v', ValueBytes));
        unsliced.Put("k", new('v', ValueBytes));
        var command = new Command { Txn = new() { Success = { operation } } };
        var entries = Enumerable.Range(2, Entries).Select(index => Entry((ulong)index, command)).ToList();
        var last = entries[^1].Index;

        while (sliced.State.Applied < last)
            Assert.InRange(sliced.State.Apply(entries, maxChanges: MaxChanges).Count, 1, 8);

        Assert.Equal(Entries, unsliced.State.Apply(entries).Count);
        Assert.Equal(unsliced.State.HashAt(last), sliced.State.HashAt(last));
    }
}
