using System.Diagnostics;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft.Log;
using Store.State.History;
using Store.State.Mvcc;
using Store.State.StateMachines;
using Store.Storage.Engine;
using Xunit;

namespace Store.Storage.Tests;

/// <summary>
/// Measures how long it takes to compute a diff with values when few of the values are cached. FIGURE_KEYS sets the
/// number of keys.
/// </summary>
public sealed class DiffBenchmarkTests(ITestOutputHelper output)
{
    const int PutsPerEntry = 1_000;

    static int Keys => int.TryParse(Environment.GetEnvironmentVariable("FIGURE_KEYS"), out var keys) ? keys : 1_000_000;

    [Theory]
    [Soak(Shard.Memory)]
    [InlineData("in key order")]
    [InlineData("in random order")]
    public void Measures_a_diff_over_many_keys(string writeOrder)
    {
        using var directory = new TemporaryDirectory();
        using var engine = RocksEngine.Open(directory.Path, new());
        var state = StateMachine.Open(engine, new() { ValueCacheBytes = 1 << 20 });
        var order = Enumerable.Range(0, Keys).ToArray();
        var index = 0ul;
        for (var round = 0; round < 2; round++)
        {
            if (writeOrder == "in random order")
                new Random(round).Shuffle(order);
            foreach (var keys in order.Chunk(PutsPerEntry))
                state.Apply([new(new(1), new(++index), EntryKind.Normal, Puts(keys, round).ToByteArray())]);
        }
        engine.Flush();
        using var view = state.View.Pin();
        var history = new HistoryReader(view, nowMs: 1);
        var from = new Revision(1 + (Keys + PutsPerEntry - 1) / PutsPerEntry);
        var (started, cpuTime) = (Stopwatch.GetTimestamp(), Environment.CpuUsage.TotalTime);
        var all = ByteString.CopyFrom(0);
        var count = history.Difference(all, all, from, view.View.Revision, keysOnly: false).Count();
        output.WriteLine(
            $"{count} changed keys, written {writeOrder}: {Stopwatch.GetElapsedTime(started).TotalSeconds:f1} s"
                + $" elapsed, {(Environment.CpuUsage.TotalTime - cpuTime).TotalSeconds:f1} s of CPU time"
        );
        Assert.Equal(Keys, count);
    }

    static Command Puts(int[] keys, int round)
    {
        var txn = new TxnRequest();
        foreach (var key in keys)
            txn.Success.Add(
                new RequestOp
                {
                    RequestPut = new()
                    {
                        Key = ByteString.CopyFromUtf8($"/keys/{key:d9}"),
                        Value = ByteString.CopyFromUtf8($"{round}{new string('v', 100)}"),
                    },
                }
            );
        return new() { Txn = txn };
    }
}
