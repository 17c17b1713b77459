using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Adds an empty member while clients write at full speed. The leader must retain the log entries that are written
/// during the snapshot transfer.
/// </summary>
[Soak(Shard.Faults)]
public sealed class JoinUnderLoadTests(ITestOutputHelper output)
{
    const int ValueBytes = 50_000;
    const int KeysBefore = 6_000;
    const int MaxKeys = 30_000;
    const int Writers = 8;

    int written;

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_empty_member_joins_with_one_snapshot_under_continuous_writes()
    {
        await using var cluster = await StartAsync();
        var seed = cluster[0];
        await WriteAsync(seed, () => written < KeysBefore);

        var (learner, id) = await AddAsync(cluster);
        var joined = false;
        var load = WriteAsync(seed, () => !Volatile.Read(ref joined) && written < MaxKeys);
        learner.Start();
        await PromoteAsync(seed, id);
        var stillWriting = !load.IsCompleted;
        Volatile.Write(ref joined, true);
        await load;

        output.WriteLine($"{written - KeysBefore} values were written during the join");
        Assert.True(stillWriting, "the member joined only after the writes had stopped");
        Assert.Single(StartedSnapshots(seed));
    }

    /// <summary>
    /// With the smallest memory budget, the leader retains 10 MiB of log entries for the joining member. The test
    /// writes 100 MB, which far exceeds that limit.
    /// </summary>
    [Fact]
    public async Task One_snapshot_suffices_even_if_concurrent_writes_exceed_the_log_retention_limit()
    {
        await using var cluster = await StartAsync("--memory-budget=256MiB");
        var seed = cluster[0];
        await WriteAsync(seed, () => written < KeysBefore);

        var (learner, id) = await AddAsync(cluster);
        learner.Start();
        var received = Path.Combine(learner.DataDirectory, "member/state/engine-00000002");
        while (!Directory.Exists(received) && learner.IsRunning)
            await Task.Delay(1, Cancellation);
        // The leader aborts the transfer if the learner does not respond for five seconds, so the learner is paused
        // only briefly and resumed in between.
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

        Assert.Single(StartedSnapshots(seed));
    }

    /// <summary>
    /// Starts a cluster with very low log retention. Unless the leader retains extra entries, any write during a
    /// snapshot transfer would require another snapshot.
    /// </summary>
    static Task<LoopbackCluster> StartAsync(params string[] flags) =>
        LoopbackCluster.StartAsync(
            Product.Store,
            1,
            Cancellation,
            null,
            ["--snapshot-catchup-entries=50", "--snapshot-catchup-bytes=0", .. flags]
        );

    static async Task<(MemberProcess Learner, ulong Id)> AddAsync(LoopbackCluster cluster)
    {
        var (clientPort, peerPort) = (Ports.Allocate(), Ports.Allocate());
        var added = await new Cluster.ClusterClient(cluster[0].Channel).MemberAddAsync(
            new MemberAddRequest { IsLearner = true, PeerURLs = { $"http://127.0.0.1:{peerPort}" } },
            cancellationToken: Cancellation
        );
        return (cluster.Join("m1", clientPort, peerPort), added.Member.ID);
    }

    List<string> StartedSnapshots(MemberProcess member)
    {
        var lines = member.Log().Split('\n').Where(line => line.Contains("snapshot\"", StringComparison.Ordinal));
        output.WriteLine(string.Join('\n', lines));
        return [.. lines.Where(line => line.Contains("sending snapshot", StringComparison.Ordinal))];
    }

    async Task WriteAsync(MemberProcess member, Func<bool> shouldContinue)
    {
        var kv = new KV.KVClient(member.Channel);
        var value = new byte[ValueBytes];
        new Random(1).NextBytes(value);
        await Task.WhenAll(Enumerable.Range(0, Writers).Select(_ => WriteLoopAsync()));

        async Task WriteLoopAsync()
        {
            while (shouldContinue())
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
        await Wait.UntilAsync(() => TryPromoteAsync(new(leader.Channel), id, Cancellation), TimeSpan.FromMinutes(5));
    }

    /// <summary>Tries to promote a learner. Promotion succeeds only after the learner has caught up.</summary>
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
