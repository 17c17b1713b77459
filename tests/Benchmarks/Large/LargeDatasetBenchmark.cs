using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;

namespace Benchmarks;

/// <summary>
/// Benchmarks a three-member cluster with millions of keys. It measures how fast keys are loaded, the memory usage, the
/// restart time, and the cost of replacing a member. It also compares the put throughput with that of a small cluster.
/// Keys are written in random order, as in Kubernetes.
/// </summary>
sealed class LargeDatasetBenchmark(Options options)
{
    const int Size = 3;
    const int SmallClusterKeys = 100_000;
    const int KeysPerTransaction = 100;
    const string Quota = "68719476736";

    /// <summary>
    /// The maximum number of keys with which etcd is benchmarked. Three etcd members use 5 GiB for a million keys. For
    /// ten million keys, they need more memory than a small machine has.
    /// </summary>
    const int MaxEtcdKeys = 3_000_000;

    /// <summary>The multiplier that permutes 64-bit numbers to randomize the key order.</summary>
    const ulong ScatterMultiplier = 0x9E3779B97F4A7C15;

    /// <summary>
    /// The number of measurement rounds per cluster. Rounds alternate between the large and the small cluster, so that
    /// noise on the machine affects both.
    /// </summary>
    const int Rounds = 4;

    static readonly TimeSpan RoundDuration = TimeSpan.FromSeconds(5);
    static readonly TimeSpan RampUpDuration = TimeSpan.FromSeconds(0.5);
    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);

    public async Task<string> RunAsync(CancellationToken cancellationToken)
    {
        var results = new List<LargeDatasetResults>();
        foreach (var keys in options.Keys)
        foreach (var product in options.Targets.Where(product => product == Product.Store || keys <= MaxEtcdKeys))
            results.Add(await MeasureAsync(product, keys, cancellationToken));
        return LargeDatasetResults.Render(results);
    }

    async Task<LargeDatasetResults> MeasureAsync(Product product, int keys, CancellationToken cancellationToken)
    {
        await using var cluster = await StartAsync(product, cancellationToken);
        var leader = await cluster.LeaderAsync(cancellationToken);
        var started = Stopwatch.GetTimestamp();
        await WriteAsync(leader, keys, cancellationToken);
        var results = new LargeDatasetResults(product, keys)
        {
            KeysPerSecond = keys / Stopwatch.GetElapsedTime(started).TotalSeconds,
        };
        await CompareWithSmallClusterAsync(leader, results, cancellationToken);
        results.ResidentBytes = cluster.Members.Max(member => member.ResidentBytes());

        var follower = cluster.Members.First(member => member != leader);
        follower.Kill();
        results.AfterKill = await RestartAsync(follower, leader, cancellationToken);
        await follower.StopAsync(TimeSpan.FromMinutes(2));
        results.AfterStop = await RestartAsync(follower, leader, cancellationToken);

        var before = Rounds * RoundDuration;
        results.BeforeJoining = await PutAsync(leader, new(), "before follower replacement", () =>
            Task.Delay(before, cancellationToken)
        );
        results.WhileJoining = await PutAsync(leader, new(), "follower replacement", async () =>
        {
            await Membership.RemoveAsync(follower, leader, cancellationToken);
            var empty = await Membership.AddLearnerAsync(cluster, leader, cancellationToken);
            await Membership.CatchUpAsync(empty, leader, cancellationToken);
            await Membership.PromoteAsync(empty, leader, cancellationToken);
        });
        results.ResidentAtEndBytes = cluster.Members.Where(m => m.IsRunning).Max(member => member.ResidentBytes());
        return results;
    }

    Task<LoopbackCluster> StartAsync(Product product, CancellationToken cancellationToken)
    {
        Directory.CreateDirectory(options.DirectoryPath);
        string[] flags = ["--quota-backend-bytes", Quota];
        return LoopbackCluster.StartAsync(product, Size, cancellationToken, options.DirectoryPath, flags);
    }

    async Task CompareWithSmallClusterAsync(
        MemberProcess large,
        LargeDatasetResults results,
        CancellationToken cancellationToken
    )
    {
        await using var cluster = await StartAsync(large.Product, cancellationToken);
        var small = await cluster.LeaderAsync(cancellationToken);
        await WriteAsync(small, SmallClusterKeys, cancellationToken);
        (results.RandomKeysSmall, results.RandomKeysLarge) = await AlternateAsync(
            "random keys",
            new(SmallClusterKeys, KeyOf),
            new(results.Keys, KeyOf)
        );
        (results.HotKeysSmall, results.HotKeysLarge) = await AlternateAsync("hot keys", new(), new());

        async Task<(LoadResult Few, LoadResult All)> AlternateAsync(
            string label,
            PutWorkload smallClusterWorkload,
            PutWorkload largeClusterWorkload
        )
        {
            List<LoadResult> few = [],
                all = [];
            for (var round = 0; round < Rounds; round++)
            {
                few.Add(
                    await PutAsync(small, smallClusterWorkload, $"{label}, small cluster", () =>
                        Task.Delay(RoundDuration, cancellationToken)
                    )
                );
                all.Add(
                    await PutAsync(large, largeClusterWorkload, $"{label}, large cluster", () =>
                        Task.Delay(RoundDuration, cancellationToken)
                    )
                );
            }
            return (Sum(few), Sum(all));
        }
    }

    static LoadResult Sum(List<LoadResult> roundResults) =>
        new(
            roundResults.Sum(t => t.Succeeded),
            roundResults.Sum(t => t.Failed),
            new(roundResults.Sum(t => t.Elapsed.Ticks)),
            new()
        )
        {
            LongestPause = roundResults.Max(round => round.LongestPause),
        };

    /// <summary>Sends puts at the maximum rate, with 64 in flight, until <paramref name="act"/> completes.</summary>
    static async Task<LoadResult> PutAsync(MemberProcess leader, PutWorkload puts, string label, Func<Task> act)
    {
        using var loop = new LoadLoop([new(IPAddress.Loopback, leader.ClientPort)], puts, 8, 8);
        var acting = Task.CompletedTask;
        var result = await Task.Factory.StartNew(
            () => loop.RunWhile(RampUpDuration, _ => !acting.IsCompleted, () => acting = Task.Run(act), () => { }),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
        await acting;
        WorkloadBenchmark.Log(
            $"{leader.Product}, {label} ({result.Elapsed.TotalSeconds:F0} s): {result.PerSecond:N0} puts/s,"
                + $" {result.Failed} failed, longest pause {result.LongestPause.TotalMilliseconds:F0} ms"
        );
        return result;
    }

    /// <summary>Starts the member and returns the time until it serves a linearizable read.</summary>
    static async Task<TimeSpan> RestartAsync(MemberProcess member, MemberProcess leader, CancellationToken stop)
    {
        var started = Stopwatch.GetTimestamp();
        member.Start();
        while (!await IsServingAsync(member, stop))
            await Task.Delay(Interval, stop);
        var elapsed = Stopwatch.GetElapsedTime(started);
        WorkloadBenchmark.Log($"{member.Product}, restart: {elapsed.TotalSeconds:F1} s");
        await Membership.CatchUpAsync(member, leader, stop);
        return elapsed;
    }

    /// <summary>
    /// Returns whether the member serves a read. Each attempt uses a new channel, because a channel backs off for
    /// seconds after a failed connection attempt.
    /// </summary>
    static async Task<bool> IsServingAsync(MemberProcess member, CancellationToken stop)
    {
        using var channel = member.NewChannel();
        try
        {
            var request = new RangeRequest { Key = ByteString.CopyFrom(KeyOf(1)) };
            return (await new KV.KVClient(channel).RangeAsync(request, cancellationToken: stop)).Count == 1;
        }
        catch (RpcException) when (member.IsRunning && !stop.IsCancellationRequested)
        {
            return false;
        }
    }

    static Task WriteAsync(MemberProcess member, int keys, CancellationToken cancellationToken) =>
        DataLoader.WriteAsync(member, (0, keys), KeysPerTransaction, KeyOf, Keys.ValueBytes, cancellationToken);

    static byte[] KeyOf(int number) =>
        Encoding.ASCII.GetBytes(
            string.Create(
                CultureInfo.InvariantCulture,
                $"/registry/pods/namespace-{(ulong)number * ScatterMultiplier >> 54:D4}"
                    + $"/workload-{(ulong)number * ScatterMultiplier:x16}"
            )
        );
}
