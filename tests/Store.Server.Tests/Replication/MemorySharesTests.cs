using Google.Protobuf;
using Store.Node.Memory;
using Store.Protocol.Etcdserverpb;
using Store.State;
using Xunit;
using static Store.Server.Tests.NodeCluster;

namespace Store.Server.Tests;

public sealed class MemorySharesTests
{
    const int ValueBytes = 50_000;

    /// <summary>Its shares differ from each other, and from what each part takes when it is told nothing.</summary>
    static readonly MemoryBudget Budget = new(640 << 20);

    [Fact]
    public async Task Values_and_events_fill_their_shares_of_the_budget_and_no_more()
    {
        await using var cluster = await StartAsync(0, spare: 1);
        await cluster.StartAsync(0, cluster.Options(0, [0]) with { Memory = Budget, UnsafeNoSync = true });
        var loop = cluster[0].Loop;
        var value = ByteString.CopyFrom(new byte[ValueBytes]);
        for (var i = 0; i < Budget.Values * 5 / 4 / ValueBytes; i++)
        {
            var put = new PutRequest { Key = ByteString.CopyFromUtf8($"k{i}"), Value = value };
            Assert.Equal(StoreError.None, (await loop.ProposeAsync(new() { Put = put })).Error);
        }

        AssertFills(Budget.Values, await loop.AskAsync(replica => replica.State.CachedBytes));
        var view = loop.View;
        var events = Enumerable.Range(1, (int)view.Revision.Value).Count(n => view.Events.InMemory(new(n)));
        AssertFills(Budget.Events, (long)events * ValueBytes);
    }

    /// <summary>RocksDB begins its own log with the options that it runs with.</summary>
    [Fact]
    public async Task RocksDB_gets_its_shares_of_the_budget()
    {
        await using var cluster = await StartAsync(0, spare: 1);
        var options = cluster.Options(0, [0]) with { Memory = Budget };
        await cluster.StartAsync(0, options);
        await cluster.StopAsync(0);
        var file = Assert.Single(Directory.GetFiles(options.DataDirectory, "LOG", SearchOption.AllDirectories));
        var log = await File.ReadAllTextAsync(file, Cancellation);
        Assert.Contains($"write_buffer_size: {Budget.Memtable}\n", log, StringComparison.Ordinal);
        Assert.Contains($"capacity : {Budget.Blocks}\n", log, StringComparison.Ordinal);
    }

    static void AssertFills(long share, long bytes) => Assert.InRange(bytes, share * 9 / 10, share * 21 / 20);
}
