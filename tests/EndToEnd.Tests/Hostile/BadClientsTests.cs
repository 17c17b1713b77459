using System.Diagnostics;
using System.Net;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Testing.Load;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>Measures how three concurrent abusive clients affect a normal client and the member's memory.</summary>
[AlsoInSoak(Shard.Hostile)]
public sealed class BadClientsTests(ITestOutputHelper output)
{
    const int Mebibyte = 1 << 20;
    const int Streams = 8;
    const int ValueBytes = 10_000;
    const int Values = 5_000;
    const int Batch = 100;
    const string AllKinds = "flood,read,silent";

    static readonly TimeSpan Round = TimeSpan.FromSeconds(5);

    /// <summary>Memory use counts as stable after this many rounds without growth.</summary>
    const int StableRounds = 6;
    const int MaxRounds = 36;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    static TimeSpan Duration => TimeSpan.FromSeconds(Selection.Size(normal: 10, soak: 30));

    [Fact]
    [Soak(Shard.Hostile)]
    public async Task A_request_flood_unread_responses_and_idle_connections_do_not_block_other_writes()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, Token);
        await FillAsync(cluster[0]);
        using var bad = await AttackUntilThrottledAsync(cluster[0], AllKinds);
        using var finished = CancellationTokenSource.CreateLinkedTokenSource(Token);
        var stall = StallRecorder.WatchAsync(cluster[0], finished.Token);
        var (puts, gets) = RunNormalLoad(cluster[0], Duration);
        await finished.CancelAsync();
        Assert.False(bad.HasExited, "the abusive clients exited too early");
        bad.Kill();
        var seen = new Latencies();
        seen.Add((puts, gets));
        output.WriteLine($"put  {seen.Puts}\nget  {seen.Gets}");
        if (await stall is { } recording)
            Assert.Fail(recording);
        Assert.Equal((0, 0), (puts.Failed, gets.Failed));
        Assert.True(puts.Succeeded > 0 && gets.Succeeded > 0);
    }

    [Fact]
    [Soak(Shard.Hostile)]
    public async Task Repeated_attacks_neither_fail_other_requests_nor_accumulate_in_memory()
    {
        var (underAttack, grown) = await MeasureAsync(Product.Store);
        Assert.True(underAttack.Puts.AllSucceeded && underAttack.Gets.AllSucceeded, $"{underAttack}");
        // Each round leaves about 2,000 responses with all values unread. The member must not hold even a few of them.
        Assert.True(grown < 4L * Values * ValueBytes, $"memory grew by {grown / Mebibyte} MiB");
    }

    [Fact]
    [Soak(Shard.Hostile)]
    public async Task A_client_that_repeatedly_requests_all_keys_without_reading_does_not_block_other_reads()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, Token);
        await FillAsync(cluster[0]);
        using var bad = await AttackUntilThrottledAsync(cluster[0], "read");
        var read = await ReadAllAsync(cluster[0], TimeSpan.FromSeconds(30));
        output.WriteLine(read);
        Assert.False(bad.HasExited, "the abusive client exited too early");
        bad.Kill();
        Assert.EndsWith(" s", read, StringComparison.Ordinal);
    }

    /// <summary>The member is not reading from a throttled connection when the client closes it.</summary>
    [Fact]
    [Soak(Shard.Hostile)]
    public async Task The_responses_of_a_throttled_client_are_not_encoded_after_it_disconnects()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, Token);
        var member = cluster[0];
        await FillAsync(member);
        var completed = await member.CountCallsAsync("handled", "Range", "OK");
        using var bad = await AttackUntilThrottledAsync(member, "read");
        await Wait.UntilAsync(async () => await member.CountCallsAsync("handled", "Range", "Canceled") > 0);
        bad.Kill();
        await Wait.UntilAsync(async () =>
            await member.CountCallsAsync("handled", "Range") == await member.CountCallsAsync("started", "Range")
        );
        Assert.Equal(completed, await member.CountCallsAsync("handled", "Range", "OK"));
    }

    [Fact]
    [Soak(Shard.Hostile)]
    public Task Etcd_is_measured_under_the_same_attack_for_comparison() => MeasureAsync(Product.Etcd);

    /// <summary>
    /// Alternates rounds with and without the abusive clients, so that other load on the machine affects both
    /// measurements equally.
    /// </summary>
    async Task<(Latencies UnderAttack, long GrownBytes)> MeasureAsync(Product product)
    {
        // Compact periodically, as in a Kubernetes cluster. Every retained revision uses memory, regardless of which
        // client wrote it.
        await using var cluster = await LoopbackCluster.StartAsync(
            product,
            1,
            Token,
            null,
            "--auto-compaction-mode=periodic",
            "--auto-compaction-retention=10s"
        );
        var member = cluster[0];
        await FillAsync(member);
        var (baseline, underAttack) = (new Latencies(), new Latencies());
        var before = await WarmUpAsync(member);
        var peak = 0L;
        var fullRead = "";
        for (var measured = TimeSpan.Zero; measured < Duration; measured += Round)
        {
            baseline.Add(RunNormalLoad(member, Round));
            using var stop = new CancellationTokenSource();
            using var bad = Attack(member, AllKinds, 10 * Round);
            var memory = WatchMemoryAsync(member, stop.Token);
            await Task.Delay(TimeSpan.FromSeconds(1), Token);
            underAttack.Add(RunNormalLoad(member, Round));
            // Do the large read last, because processing its response would delay the other requests of the test
            // process.
            if (measured + Round >= Duration)
                fullRead = await ReadAllAsync(member, 5 * Round);
            Assert.False(bad.HasExited, "the abusive clients exited too early");
            bad.Kill();
            await stop.CancelAsync();
            var during = await memory;
            output.WriteLine(
                $"  round: peak {during / Mebibyte} MiB, {member.ResidentBytes() / Mebibyte} MiB afterward"
            );
            peak = Math.Max(peak, during);
        }

        output.WriteLine($"{product}, {Duration.TotalSeconds} s");
        output.WriteLine($"  put  {baseline.Puts}  ->  {underAttack.Puts}");
        output.WriteLine($"  get  {baseline.Gets}  ->  {underAttack.Gets}");
        output.WriteLine(
            $"  full read: {fullRead}; memory: {before / Mebibyte} MiB, grew by {(peak - before) / Mebibyte} MiB"
        );
        return (underAttack, peak - before);
    }

    /// <summary>
    /// Runs a normal load until memory use is stable, and returns the peak resident bytes. Caches and write buffers
    /// grow by about 100 MiB in the first minute or two under any write load.
    /// </summary>
    /// <remarks>
    /// The store retains compacted history for a while. Its first removal adds about 90 MiB without any attack, so
    /// memory that looks stable before then is not.
    /// </remarks>
    static async Task<long> WarmUpAsync(MemberProcess member)
    {
        await Wait.UntilAsync(
            async () =>
            {
                RunNormalLoad(member, Round);
                return await member.MetricAsync("etcd_debugging_mvcc_db_compaction_keys_total") > 0;
            },
            TimeSpan.FromMinutes(10),
            "the member has removed old revisions"
        );
        var peak = 0L;
        for (var (round, stable) = (0, 0); round < MaxRounds && stable < StableRounds; round++)
        {
            RunNormalLoad(member, Round);
            var now = member.ResidentBytes();
            stable = now > peak + (peak / 100) ? 0 : stable + 1;
            peak = Math.Max(peak, now);
        }
        return peak;
    }

    /// <summary>
    /// Starts the abusive clients and waits until the member queues their requests. They run at normal priority,
    /// because otherwise a busy machine would not run them at all.
    /// </summary>
    static async Task<Process> AttackUntilThrottledAsync(MemberProcess member, string kinds)
    {
        const string Queued = "storecluster_requests_queued_total";
        var before = await member.MetricAsync(Queued);
        var bad = Attack(member, kinds, TimeSpan.FromMinutes(5), niceness: 0);
        await Wait.UntilAsync(async () => await member.MetricAsync(Queued) > before);
        return bad;
    }

    /// <summary>
    /// Starts the abusive clients. At the default priority, which is the lowest, only their effect on the member is
    /// measured.
    /// </summary>
    static Process Attack(MemberProcess member, string kinds, TimeSpan time, int niceness = 19) =>
        Shell.Start(
            new ProcessStartInfo(
                "nice",
                [
                    "-n",
                    $"{niceness}",
                    Repository.Built("tests/Benchmarks", "Benchmarks"),
                    "attack",
                    $"{member.ClientPort}",
                    $"{time.TotalSeconds:F0}",
                    kinds,
                ]
            )
        );

    /// <summary>Runs a normal load of eight concurrent puts and eight concurrent gets.</summary>
    static (LoadResult Puts, LoadResult Gets) RunNormalLoad(MemberProcess member, TimeSpan time)
    {
        var puts = Task.Factory.StartNew(() => Run(new PutWorkload()), TaskCreationOptions.LongRunning);
        var gets = Run(new GetWorkload());
        return (puts.GetAwaiter().GetResult(), gets);

        LoadResult Run(IWorkload workload)
        {
            var server = new IPEndPoint(IPAddress.Loopback, member.ClientPort);
            using var loop = new LoadLoop([server], workload, 1, Streams);
            return loop.Run(TimeSpan.Zero, time, () => { }, () => { });
        }
    }

    static async Task<long> WatchMemoryAsync(MemberProcess member, CancellationToken stop)
    {
        var peak = 0L;
        while (!stop.IsCancellationRequested)
        {
            peak = Math.Max(peak, member.ResidentBytes());
            await Task.Delay(50, CancellationToken.None);
        }
        return peak;
    }

    /// <summary>Reads all keys like a well-behaved client, and returns the duration or the error as text.</summary>
    static async Task<string> ReadAllAsync(MemberProcess member, TimeSpan within)
    {
        var started = Stopwatch.GetTimestamp();
        using var timeout = new CancellationTokenSource(within);
        try
        {
            var kv = new KV.KVClient(member.Channel);
            var all = ByteString.CopyFrom(0);
            await kv.RangeAsync(new() { Key = all, RangeEnd = all }, cancellationToken: timeout.Token);
            return $"{Stopwatch.GetElapsedTime(started).TotalSeconds:F1} s";
        }
        catch (global::Grpc.Core.RpcException exception)
        {
            return $"failed: {exception.Status}";
        }
    }

    static async Task FillAsync(MemberProcess member)
    {
        await PutAllAsync(member, Keys.CreateMany("large", Values), ValueBytes);
        await PutAllAsync(member, GetWorkload.StoredKeys, Keys.ValueBytes);
    }

    static async Task PutAllAsync(MemberProcess member, byte[][] keys, int valueBytes)
    {
        foreach (var batch in keys.Chunk(Batch))
        {
            var puts = batch.Select(key => new RequestOp
            {
                RequestPut = new()
                {
                    Key = ByteString.CopyFrom(key),
                    Value = ByteString.CopyFrom(Keys.Value(Random.Shared, valueBytes)),
                },
            });
            await new KV.KVClient(member.Channel).TxnAsync(new() { Success = { puts } }, cancellationToken: Token);
        }
    }

    /// <summary>Accumulates the results of one request type over all rounds.</summary>
    sealed class Latency
    {
        readonly Histogram all = new();
        TimeSpan time;
        long failed;

        public bool AllSucceeded => all.Count > 0 && failed == 0;

        public void Add(LoadResult round)
        {
            all.Add(round.Latency);
            time += round.Elapsed;
            failed += round.Failed;
        }

        public override string ToString() =>
            $"{all.Count / time.TotalSeconds, 7:F0}/s p50 {all.At(0.5).TotalMilliseconds, 6:F2} p99"
            + $" {all.At(0.99).TotalMilliseconds, 7:F2} ms, {failed} failed";
    }

    sealed record Latencies
    {
        public Latency Puts { get; } = new();

        public Latency Gets { get; } = new();

        public void Add((LoadResult Puts, LoadResult Gets) round)
        {
            Puts.Add(round.Puts);
            Gets.Add(round.Gets);
        }
    }
}
