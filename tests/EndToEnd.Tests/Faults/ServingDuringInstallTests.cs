using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Verifies that a follower serves reads and watches while it installs a snapshot. The test blocks the installation
/// midway by holding a file lease on current.tmp, which the follower must write to switch to the new state.
/// </summary>
public sealed class ServingDuringInstallTests
{
    static readonly ByteString Key = ByteString.CopyFromUtf8("watched");
    static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Reads_succeed_during_a_snapshot_installation_and_watches_miss_no_events()
    {
        await using var cluster = await LoopbackCluster.StartAsync(
            Product.Store,
            3,
            Token,
            null,
            "--snapshot-catchup-entries=1",
            "--snapshot-catchup-bytes=0",
            "--memory-budget=256MiB",
            "--election-timeout=2000"
        );
        var leader = await cluster.LeaderAsync(Token);
        var follower = cluster.Members.First(member => member != leader);
        List<long> revisions = [await PutAsync(leader, Key), await PutAsync(leader, Key)];
        await RestartAsync(follower);
        using var beforeInstall = await WatchAsync(follower, from: 0);

        using var heldFile = new LeasedFile(Path.Combine(follower.DataDirectory, "member", "state", "current.tmp"));
        follower.Pause();
        revisions.AddRange(await WriteUntilLogIsTruncatedAsync(leader));
        follower.Resume();
        await Wait.UntilAsync(() => Task.FromResult(heldFile.HasWaiter), MaxWait);

        var past = new RangeRequest
        {
            Key = Key,
            Revision = revisions[0],
            Serializable = true,
        };
        var read = await new KV.KVClient(follower.Channel).RangeAsync(past, cancellationToken: Token);
        Assert.Equal(revisions[0], Assert.Single(read.Kvs).ModRevision);
        using var duringInstall = await WatchAsync(follower, from: revisions[0]);
        var seen = await EventsAsync(duringInstall, upTo: revisions[1]);
        Assert.DoesNotContain("installed snapshot", follower.Log(), StringComparison.Ordinal);
        heldFile.Dispose();

        revisions.Add(await PutAsync(leader, Key));
        Assert.Equal(revisions[2..], await EventsAsync(beforeInstall, upTo: revisions[^1]));
        Assert.Equal(revisions, [.. seen, .. await EventsAsync(duringInstall, upTo: revisions[^1])]);
    }

    /// <summary>
    /// Restarts a member to clear its cached values and events, so that it must read from the storage engine.
    /// </summary>
    static async Task RestartAsync(MemberProcess member)
    {
        await member.WaitUntilReadyAsync(Token);
        await member.StopAsync();
        member.Start();
        await member.WaitUntilReadyAsync(Token);
    }

    /// <summary>
    /// Writes until the leader truncates its log. Writing 64 MiB of values triggers an engine flush, after which the
    /// log is truncated.
    /// </summary>
    /// <returns>The revisions that changed the watched key.</returns>
    static async Task<List<long>> WriteUntilLogIsTruncatedAsync(MemberProcess leader)
    {
        List<long> revisions = [];
        for (var i = 0; i < 66; i++)
        {
            await PutAsync(leader, ByteString.CopyFromUtf8($"large{i}"), valueBytes: 1 << 20);
            revisions.Add(await PutAsync(leader, Key));
        }
        using var http = new HttpClient();
        await Wait.UntilAsync(HasFlushedAsync, MaxWait);
        revisions.Add(await PutAsync(leader, Key));
        return revisions;

        async Task<bool> HasFlushedAsync() =>
            !(await http.GetStringAsync(new Uri($"{leader.ClientUrl}/metrics"), Token)).Contains(
                "etcd_snap_fsync_duration_seconds_count 0\n",
                StringComparison.Ordinal
            );
    }

    static async Task<long> PutAsync(MemberProcess member, ByteString key, int valueBytes = 1)
    {
        var put = new PutRequest { Key = key, Value = UnsafeByteOperations.UnsafeWrap(new byte[valueBytes]) };
        return (await new KV.KVClient(member.Channel).PutAsync(put, cancellationToken: Token)).Header.Revision;
    }

    static async Task<AsyncDuplexStreamingCall<WatchRequest, WatchResponse>> WatchAsync(MemberProcess member, long from)
    {
        var call = new Watch.WatchClient(member.Channel).Watch(cancellationToken: Token);
        await call.RequestStream.WriteAsync(
            new()
            {
                CreateRequest = new() { Key = Key, StartRevision = from },
            },
            Token
        );
        Assert.True((await NextAsync(call)).Created);
        return call;
    }

    static async Task<List<long>> EventsAsync(AsyncDuplexStreamingCall<WatchRequest, WatchResponse> call, long upTo)
    {
        List<long> revisions = [];
        while (revisions.LastOrDefault() < upTo)
            revisions.AddRange((await NextAsync(call)).Events.Select(change => change.Kv.ModRevision));
        return revisions;
    }

    static async Task<WatchResponse> NextAsync(AsyncDuplexStreamingCall<WatchRequest, WatchResponse> call)
    {
        Assert.True(await call.ResponseStream.MoveNext(Token).WaitAsync(MaxWait, Token));
        Assert.False(call.ResponseStream.Current.Canceled);
        return call.ResponseStream.Current;
    }
}
