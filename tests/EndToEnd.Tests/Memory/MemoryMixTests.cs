using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Runtime.Versioning;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Runs random combinations of <see cref="ExtremeLoad"/> patterns against three members in 256 MiB cgroups, while one
/// member is paused or restarted.
/// </summary>
[UnsupportedOSPlatform("windows")]
[Soak(Shard.Memory)]
public sealed class MemoryMixTests(ITestOutputHelper output)
{
    const int GreedyClients = 4;

    static readonly TimeSpan Duration = TimeSpan.FromSeconds(Selection.Size(normal: 12, soak: 180));

    /// <summary>
    /// The maximum duration of one pattern. Short runs switch patterns quickly, so that they cover all of them.
    /// </summary>
    static readonly TimeSpan MaxPatternDuration = TimeSpan.FromSeconds(Math.Min(Duration.TotalSeconds / 3, 20));

    /// <summary>The longest acceptable outage, which allows for a leader election on an overloaded machine.</summary>
    static readonly TimeSpan MaxOutage = TimeSpan.FromSeconds(30);

    readonly int seed = Seeds.One();
    readonly Stopwatch clock = new();
    readonly ConcurrentDictionary<string, int> outcomes = new(StringComparer.Ordinal);
    readonly ConcurrentQueue<string> events = new();
    readonly Lock restarting = new();
    long revision = 1;
    int patternsStarted;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task No_member_is_OOM_killed_and_a_well_behaved_client_is_still_served()
    {
        await using var cluster = LoopbackCluster.Create(
            Product.Store,
            3,
            directory: null,
            "--quota-backend-bytes=1000000000"
        );
        cluster.LimitMemory(256);
        foreach (var member in cluster.Members)
            member.Start();
        await cluster.WaitUntilReadyAsync(Token);

        using var end = CancellationTokenSource.CreateLinkedTokenSource(Token);
        end.CancelAfter(Duration);
        clock.Start();
        var goodClient = GoodClientAsync(cluster, end.Token);
        var load = Enumerable.Range(0, GreedyClients).Select(n => GreedyClientAsync(cluster, n, end.Token));
        await Task.WhenAll([goodClient, ObserveAsync(cluster, end), InjectLagAsync(cluster, end.Token), .. load]);

        foreach (var (outcome, count) in outcomes.OrderByDescending(each => each.Value))
            output.WriteLine($"{count, 9} {outcome}");
        var diagnostics = $"{string.Join('\n', events.TakeLast(16))}\n{cluster.Logs()}";
        Assert.True(cluster.Members.Sum(member => member.OomKills) == 0, $"A member was OOM-killed. {diagnostics}");
        Assert.True(cluster.Members.All(member => member.IsRunning), $"A member exited. {diagnostics}");
        var exhausted = cluster
            .Members.SelectMany(member => member.Log().Split('\n'))
            .Where(line => line.Contains(nameof(OutOfMemoryException), StringComparison.Ordinal))
            .ToList();
        Assert.True(
            exhausted is [],
            $"A member ran out of heap memory.\n{string.Join('\n', exhausted.Take(8))}\n{diagnostics}"
        );
        Assert.True(
            await goodClient < MaxOutage,
            $"The well-behaved client was not served for {await goodClient}. {diagnostics}"
        );
        await cluster.WaitUntilReadyAsync(Token);
    }

    async Task GreedyClientAsync(LoopbackCluster cluster, int number, CancellationToken end)
    {
        var random = new Random(seed + number);
        var source = IPAddress.Parse($"127.0.0.{2 + number}");
        while (!end.IsCancellationRequested)
        {
            var (name, run) = NextPattern(random);
            var member = cluster[random.Next(3)];
            using var patternTimeout = CancellationTokenSource.CreateLinkedTokenSource(end);
            patternTimeout.CancelAfter(MaxPatternDuration * (0.25 + 0.75 * random.NextDouble()));
            RecordEvent($"{source} to {member.Name}: {name}");
            using var client = new GreedyClient(member, source, outcomes, patternTimeout.Token);
            await run(new(client, new(random.Next()), () => Volatile.Read(ref revision)));
        }
    }

    /// <summary>
    /// Returns the next load pattern. Every pattern is returned once, after which patterns are chosen at random.
    /// </summary>
    (string Name, Func<ExtremeLoad, Task> Run) NextPattern(Random random)
    {
        var (started, count) = (Interlocked.Increment(ref patternsStarted), ExtremeLoad.Patterns.Count);
        return ExtremeLoad.Patterns[started <= count ? (seed % count + started) % count : random.Next(count)];
    }

    /// <summary>Updates one key and reads it back on each of the two members that are never paused.</summary>
    /// <returns>The longest time during which either member did not serve the client.</returns>
    async Task<TimeSpan> GoodClientAsync(LoopbackCluster cluster, CancellationToken end)
    {
        var gaps = await Task.WhenAll(cluster.Members.Take(2).Select(member => GoodClientAsync(member, end)));
        output.WriteLine($"The well-behaved client waited at most {gaps.Max().TotalSeconds:0.0} s.");
        return gaps.Max();
    }

    async Task<TimeSpan> GoodClientAsync(MemberProcess member, CancellationToken end)
    {
        var (longest, served) = (TimeSpan.Zero, clock.Elapsed);
        var isServed = false;
        while ((!end.IsCancellationRequested || !isServed) && longest < MaxOutage && member.IsRunning)
        {
            isServed = await TryUpdateAsync(new(member.Channel), ByteString.CopyFromUtf8(member.Name));
            longest = TimeSpan.FromTicks(Math.Max(longest.Ticks, (clock.Elapsed - served).Ticks));
            served = isServed ? clock.Elapsed : served;
            await Task.Delay(50, Token);
        }
        return longest;
    }

    /// <summary>
    /// Writes a key and reads it back. If the greedy clients have filled the store and the write is rejected, this
    /// method compacts the history as Kubernetes does. The read must succeed even then.
    /// </summary>
    async Task<bool> TryUpdateAsync(KV.KVClient kv, ByteString key)
    {
        var options = new CallOptions(deadline: DateTime.UtcNow + MaxOutage, cancellationToken: Token);
        var value = ByteString.CopyFromUtf8($"{clock.Elapsed}");
        var put = await OutcomeAsync(kv.PutAsync(new() { Key = key, Value = value }, options));
        var read = kv.RangeAsync(new() { Key = key }, options);
        if (await OutcomeAsync(read) != StatusCode.OK)
            return false;
        var found = await read;
        Volatile.Write(ref revision, found.Header.Revision);
        if (put == StatusCode.ResourceExhausted)
            await OutcomeAsync(kv.CompactAsync(new() { Revision = found.Header.Revision }, options));
        return put is StatusCode.OK or StatusCode.ResourceExhausted;
    }

    async Task<StatusCode> OutcomeAsync<T>(AsyncUnaryCall<T> call)
    {
        await ((Task)call.ResponseAsync).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var status = call.GetStatus();
        outcomes.AddOrUpdate($"well-behaved client: {status.StatusCode} {status.Detail}", 1, (_, count) => count + 1);
        return status.StatusCode;
    }

    /// <summary>
    /// Makes the third member lag, so that it must catch up from the other members' log or from a snapshot.
    /// </summary>
    async Task InjectLagAsync(LoopbackCluster cluster, CancellationToken end)
    {
        var (random, member) = (new Random(seed - 1), cluster[2]);
        while (await SleepAsync(MaxPatternDuration * (0.5 + random.NextDouble()), end))
        {
            member.Pause();
            RecordEvent($"paused {member.Name}");
            await SleepAsync(MaxPatternDuration * random.NextDouble(), end);
            lock (restarting)
            {
                if (random.Next(2) == 0 && member.IsRunning)
                {
                    member.Kill();
                    member.Start();
                    RecordEvent($"restarted {member.Name}");
                }
            }
            member.Resume();
        }
    }

    /// <summary>Records the peak memory use, and stops the run early if a member dies.</summary>
    async Task ObserveAsync(LoopbackCluster cluster, CancellationTokenSource end)
    {
        var peak = 0L;
        while (await SleepAsync(TimeSpan.FromMilliseconds(100), end.Token) && AreAllRunning())
            peak = Math.Max(peak, cluster.Members.Max(member => member.Cgroup!.AnonymousBytes));
        output.WriteLine($"Anonymous memory peaked at {peak >> 20} MiB in {clock.Elapsed.TotalSeconds:0} s.");
        await end.CancelAsync();

        bool AreAllRunning()
        {
            lock (restarting)
                return cluster.Members.All(member => member.IsRunning);
        }
    }

    void RecordEvent(string description)
    {
        var line = $"{clock.Elapsed.TotalSeconds, 7:0.0} s  {description}";
        events.Enqueue(line);
        output.WriteLine(line);
    }

    /// <returns><c>false</c> if the run has finished.</returns>
    static async Task<bool> SleepAsync(TimeSpan time, CancellationToken end)
    {
        await Task.Delay(time, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !end.IsCancellationRequested;
    }
}
