using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Mvccpb;
using Store.State.Views;
using Xunit;
using static Store.Server.Tests.NodeCluster;

namespace Store.Server.Tests;

public sealed class ReplacedStateTests
{
    [Fact]
    [Tier2]
    public async Task Reads_and_watches_on_an_old_view_succeed_after_the_engine_is_replaced()
    {
        await using var cluster = await StartAsync(3);
        var (leader, follower) = await cluster.RolesAsync();
        var first = (await PutAsync(cluster[follower], "k", "first")).Result!.Revision;
        await PutAsync(cluster[follower], "k", "second");
        var old = await GetViewBeforeSnapshotAsync(cluster, leader, follower);
        var directory = Path.Combine(cluster.Options(follower, []).DataDirectory, "member", "state", "engine-00000001");
        await Wait.UntilAsync(
            () => !Directory.Exists(directory),
            description: "the replaced engine is closed and deleted"
        );

        var range = new RangeRequest { Key = ByteString.CopyFromUtf8("k"), Revision = first.Value };
        Assert.Equal("first", ValueOf(Assert.Single(old.Range(range).KeyValues)));
        var txn = old.Txn(new() { Success = { new RequestOp { RequestRange = range } } })!;
        Assert.Equal("first", txn.Response!.Responses[0].ResponseRange.Kvs[0].Value.ToStringUtf8());
        Assert.Equal(cluster[leader].Loop.View.HashKv(first).Hash, old.HashKv(first).Hash);
        using (var pinned = old.Pin())
            Assert.True(pinned.View.Revision > old.Revision);
        var events = old.Events.Read(first, first.Next)!.SelectMany(revision => revision.Events).ToList();
        Assert.Equal(["first", "second"], events.Select(change => ValueOf(change.KeyValue)));
        Assert.Equal("first", ValueOf(old.Events.Previous(events[1])!.Value));
    }

    /// <summary>The state holds an index of all keys and its own cache, so leaking it would be expensive.</summary>
    [Fact]
    public async Task The_initial_state_is_garbage_collected_after_a_snapshot_replaces_it()
    {
        await using var cluster = await StartAsync(3);
        var (leader, follower) = await cluster.RolesAsync();
        var old = new WeakReference((await GetViewBeforeSnapshotAsync(cluster, leader, follower)).Events);
        await Wait.UntilAsync(() => Count(cluster[follower]) == 1_500, description: "the snapshot is installed");
        await Wait.UntilAsync(IsCollected, TimeSpan.FromSeconds(2), "the old state is garbage collected");

        bool IsCollected()
        {
            GC.Collect();
            return !old.IsAlive;
        }
    }

    /// <summary>
    /// Returns a view of the follower's state that was acquired before the follower installed a snapshot. The follower
    /// is restarted first, so the view has no values or events in memory.
    /// </summary>
    static async Task<StateView> GetViewBeforeSnapshotAsync(NodeCluster cluster, int leader, int follower)
    {
        await cluster.StopAsync(follower);
        var viewTaken = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var (loop, send) = (cluster[leader].Loop, cluster[leader].Loop.SendSnapshot);
        loop.SendSnapshot = id => _ = viewTaken.Task.ContinueWith(_ => loop.Post(_ => send(id)), TaskScheduler.Default);
        for (var i = 0; i < 1_500; i += 50)
            await Task.WhenAll(Enumerable.Range(i, 50).Select(n => PutAsync(cluster[leader], $"k{n}", "v")));
        await StoreNodeTests.TruncateLogAsync(cluster[leader]);
        await cluster.StartAsync(follower);
        var view = cluster[follower].Loop.View;
        viewTaken.SetResult();
        return view;
    }

    static string ValueOf(ReadOnlyMemory<byte> keyValue) =>
        KeyValue.Parser.ParseFrom(keyValue.Span).Value.ToStringUtf8();
}
