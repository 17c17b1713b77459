using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using LocalCluster;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>An empty member joins while clients write as fast as they can: what is written while its snapshot is on its
/// way stays in the leader's log for it.</summary>
public sealed class JoinUnderLoadTests(ITestOutputHelper output)
{
    const int ValueBytes = 50_000;
    const int KeysBefore = 6_000;
    const int KeysMost = 30_000;
    const int Writers = 8;

    int written;

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_empty_member_joins_with_one_snapshot_while_clients_write_without_pause()
    {
        await using var cluster = await StartAsync();
        var seed = cluster[0];
        await WriteAsync(seed, () => written < KeysBefore);

        var (learner, id) = await AddAsync(cluster);
        var joined = false;
        var load = WriteAsync(seed, () => !Volatile.Read(ref joined) && written < KeysMost);
        learner.Start();
        await PromoteAsync(seed, id);
        var stillWriting = !load.IsCompleted;
        Volatile.Write(ref joined, true);
        await load;

        output.WriteLine($"{written - KeysBefore} values written meanwhile");
        Assert.True(stillWriting, "it only joined when nobody wrote any more");
        Assert.Single(SnapshotsBegun(seed));
    }

    /// <summary>The smallest budget keeps 10 MiB of log for the member, and 100 MB are written.</summary>
    [Fact]
    public async Task One_snapshot_is_enough_also_when_more_is_written_meanwhile_than_the_log_may_keep()
    {
        await using var cluster = await StartAsync("--memory-budget=256MiB");
        var seed = cluster[0];
        await WriteAsync(seed, () => written < KeysBefore);

        var (learner, id) = await AddAsync(cluster);
        learner.Start();
        var received = Path.Combine(learner.DataDirectory, "member/state/engine-00000002");
        while (!Directory.Exists(received) && learner.IsRunning)
            await Task.Delay(1, Cancellation);
        // The sender abandons a receiver that is silent for five seconds, so the learner runs between short pauses.
        while (written < KeysBefore + 2_000)
        {
            learner.Pause();
            var paused = Stopwatch.StartNew();
            await WriteAsync(seed, () => written < KeysBefore + 2_000 && paused.Elapsed < TimeSpan.FromSeconds(1.5));
            var ranLongEnough = learner.Cpu() + TimeSpan.FromMilliseconds(50);
            learner.Resume();
            while (learner.Cpu() < ranLongEnough)
                await Task.Delay(10, Cancellation);
        }
        await PromoteAsync(seed, id);

        Assert.Single(SnapshotsBegun(seed));
    }

    /// <summary>So few entries are kept otherwise that any write during the snapshot would make another one
    /// necessary.</summary>
    static Task<LoopbackCluster> StartAsync(params string[] flags) =>
        LoopbackCluster.StartAsync(Product.Store, 1, Cancellation, null, ["--snapshot-catchup-entries=50", .. flags]);

    static async Task<(MemberProcess Learner, ulong Id)> AddAsync(LoopbackCluster cluster)
    {
        var (clientPort, peerPort) = (Ports.Take(), Ports.Take());
        var added = await new Cluster.ClusterClient(cluster[0].Channel).MemberAddAsync(
            new MemberAddRequest { IsLearner = true, PeerURLs = { $"http://127.0.0.1:{peerPort}" } },
            cancellationToken: Cancellation
        );
        return (cluster.Join("m1", clientPort, peerPort), added.Member.ID);
    }

    List<string> SnapshotsBegun(MemberProcess member)
    {
        var lines = member.Log().Split('\n').Where(line => line.Contains("snapshot\"", StringComparison.Ordinal));
        output.WriteLine(string.Join('\n', lines));
        return [.. lines.Where(line => line.Contains("sending snapshot", StringComparison.Ordinal))];
    }

    async Task WriteAsync(MemberProcess member, Func<bool> goesOn)
    {
        var kv = new KV.KVClient(member.Channel);
        var value = new byte[ValueBytes];
        new Random(1).NextBytes(value);
        await Task.WhenAll(Enumerable.Range(0, Writers).Select(_ => WriteInTurnAsync()));

        async Task WriteInTurnAsync()
        {
            while (goesOn())
            {
                var key = ByteString.CopyFromUtf8($"k{Interlocked.Increment(ref written)}");
                await kv.PutAsync(
                    new() { Key = key, Value = ByteString.CopyFrom(value) },
                    cancellationToken: Cancellation
                );
            }
        }
    }

    static async Task PromoteAsync(MemberProcess leader, ulong id)
    {
        while (!await TryPromoteAsync(new(leader.Channel), id, Cancellation))
            await Task.Delay(50, Cancellation);
    }

    /// <summary>Only a learner that has caught up is promoted.</summary>
    static async Task<bool> TryPromoteAsync(
        Cluster.ClusterClient members,
        ulong id,
        CancellationToken cancellationToken
    )
    {
        try
        {
            await members.MemberPromoteAsync(
                new MemberPromoteRequest { ID = id },
                cancellationToken: cancellationToken
            );
            return true;
        }
        catch (RpcException e) when (e.Status.Detail.Contains("in sync with leader", StringComparison.Ordinal))
        {
            return false;
        }
    }
}
