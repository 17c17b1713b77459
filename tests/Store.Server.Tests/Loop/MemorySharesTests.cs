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

    /// <summary>A memory budget in which every component gets a distinct limit that differs from its default.</summary>
    static readonly MemoryBudget Budget = new(640 << 20);

    [Fact]
    [Tier2]
    public async Task Values_and_events_fill_but_do_not_exceed_their_shares_of_the_memory_budget()
    {
        await using var cluster = await StartAsync(0, spare: 1);
        await cluster.StartAsync(0, cluster.Options(0, [0]) with { Memory = Budget, UnsafeNoSync = true });
        var loop = cluster[0].Loop;
        var value = ByteString.CopyFrom(new byte[ValueBytes]);
        for (var i = 0; i < Budget.Shared.Values.Usual * 5 / 4 / ValueBytes; i++)
        {
            var put = new PutRequest { Key = ByteString.CopyFromUtf8($"k{i}"), Value = value };
            Assert.Equal(StoreError.None, (await loop.ProposeAsync(new() { Put = put })).Error);
        }

        AssertFillsShare(Budget.Shared.Values.Usual, await loop.QueryAsync(replica => replica.State.CachedBytes));
        var view = loop.View;
        var events = Enumerable.Range(1, (int)view.Revision.Value).Count(n => view.Events.InMemory(new(n)));
        AssertFillsShare(Budget.Work.Events, (long)events * ValueBytes);
    }

    /// <summary>RocksDB writes its effective options at the start of its LOG file.</summary>
    [Fact]
    public async Task RocksDB_is_configured_with_its_shares_of_the_memory_budget()
    {
        await using var cluster = await StartAsync(0, spare: 1);
        var options = cluster.Options(0, [0]) with { Memory = Budget };
        await cluster.StartAsync(0, options);
        await cluster.StopAsync(0);
        var file = Assert.Single(Directory.GetFiles(options.DataDirectory, "LOG", SearchOption.AllDirectories));
        var log = await File.ReadAllTextAsync(file, Cancellation);
        Assert.Contains($"write_buffer_size: {Budget.Engine.Memtable}\n", log, StringComparison.Ordinal);
        Assert.Contains($"capacity : {Budget.Engine.Blocks}\n", log, StringComparison.Ordinal);
    }

    static void AssertFillsShare(long share, long bytes) => Assert.InRange(bytes, share * 9 / 10, share * 21 / 20);
}
