using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Runtime.Versioning;
using Google.Protobuf;
using Grpc.Core;
using LocalCluster;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>Three members in cgroups of 256 MiB under random mixes of <see cref="ExtremeLoad"/>, while one of them
/// stalls or restarts. MEMORY_SECONDS sets the duration, and MEMORY_SEED repeats a mix.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class MemoryMixTests(ITestOutputHelper output)
{
    const int GreedyClients = 4;

    static readonly TimeSpan Duration = TimeSpan.FromSeconds(Setting("MEMORY_SECONDS") ?? 12);

    /// <summary>Short runs change patterns quickly, so that they see all of them.</summary>
    static readonly TimeSpan PatternMax = TimeSpan.FromSeconds(Math.Min(Duration.TotalSeconds / 3, 20));

    /// <summary>Covers an election on an overloaded machine.</summary>
    static readonly TimeSpan UnservedMax = TimeSpan.FromSeconds(30);

    readonly int seed = Setting("MEMORY_SEED") ?? Random.Shared.Next();
    readonly Stopwatch clock = new();
    readonly ConcurrentDictionary<string, int> outcomes = new(StringComparer.Ordinal);
    readonly ConcurrentQueue<string> events = new();
    readonly Lock restarting = new();
    long revision = 1;
    int patternsStarted;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task No_member_is_killed_and_a_modest_client_is_served()
    {
        output.WriteLine($"MEMORY_SEED={seed}");
        using MemoryCgroup first = new(256),
            second = new(256),
            third = new(256);
        MemoryCgroup[] cgroups = [first, second, third];
        await using var cluster = LoopbackCluster.Create(
            Product.Store,
            3,
            folder: null,
            "--quota-backend-bytes=1000000000"
        );
        foreach (var (cgroup, member) in cgroups.Zip(cluster.Members))
        {
            cgroup.Contain(member);
            member.Start();
        }
        await cluster.WaitUntilReadyAsync(Token);

        using var end = CancellationTokenSource.CreateLinkedTokenSource(Token);
        end.CancelAfter(Duration);
        clock.Start();
        var modest = ModestClientAsync(cluster, end.Token);
        var load = Enumerable.Range(0, GreedyClients).Select(n => GreedyClientAsync(cluster, n, end.Token));
        await Task.WhenAll([modest, ObserveAsync(cluster, cgroups, end), DisturbAsync(cluster, end.Token), .. load]);

        foreach (var (outcome, count) in outcomes.OrderByDescending(each => each.Value))
            output.WriteLine($"{count, 9} {outcome}");
        var story = $"MEMORY_SEED={seed}\n{string.Join('\n', events.TakeLast(16))}\n{cluster.Logs()}";
        Assert.True(cgroups.Sum(cgroup => cgroup.Kills) == 0, $"The kernel killed a member. {story}");
        Assert.True(cluster.Members.All(member => member.IsRunning), $"A member exited. {story}");
        var exhausted = cluster
            .Members.SelectMany(member => member.Log().Split('\n'))
            .Where(line => line.Contains(nameof(OutOfMemoryException), StringComparison.Ordinal))
            .ToList();
        Assert.True(exhausted is [], $"A heap was exhausted.\n{string.Join('\n', exhausted.Take(8))}\n{story}");
        Assert.True(await modest < UnservedMax, $"The modest client was not served for {await modest}. {story}");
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
            using var over = CancellationTokenSource.CreateLinkedTokenSource(end);
            over.CancelAfter(PatternMax * (0.25 + 0.75 * random.NextDouble()));
            Note($"{source} to {member.Name}: {name}");
            using var client = new GreedyClient(member, source, outcomes, over.Token);
            await run(new(client, new(random.Next()), () => Volatile.Read(ref revision)));
        }
    }

    /// <summary>Each pattern once, then at random.</summary>
    (string Name, Func<ExtremeLoad, Task> Run) NextPattern(Random random)
    {
        var (started, count) = (Interlocked.Increment(ref patternsStarted), ExtremeLoad.Patterns.Count);
        return ExtremeLoad.Patterns[started <= count ? (seed % count + started) % count : random.Next(count)];
    }

    /// <summary>Updates one key and reads it back, at the two members that are not disturbed.</summary>
    /// <returns>The longest time for which one of them did not serve it.</returns>
    async Task<TimeSpan> ModestClientAsync(LoopbackCluster cluster, CancellationToken end)
    {
        var gaps = await Task.WhenAll(cluster.Members.Take(2).Select(member => ModestClientAsync(member, end)));
        output.WriteLine($"The modest client waited {gaps.Max().TotalSeconds:0.0} s at most.");
        return gaps.Max();
    }

    async Task<TimeSpan> ModestClientAsync(MemberProcess member, CancellationToken end)
    {
        var (longest, served) = (TimeSpan.Zero, clock.Elapsed);
        var isServed = false;
        while ((!end.IsCancellationRequested || !isServed) && longest < UnservedMax && member.IsRunning)
        {
            isServed = await TryUpdateAsync(new(member.Channel), ByteString.CopyFromUtf8(member.Name));
            longest = TimeSpan.FromTicks(Math.Max(longest.Ticks, (clock.Elapsed - served).Ticks));
            served = isServed ? clock.Elapsed : served;
            await Task.Delay(50, Token);
        }
        return longest;
    }

    /// <summary>When greedy clients have filled the store, it compacts as Kubernetes does, and still has to be able to
    /// read.</summary>
    async Task<bool> TryUpdateAsync(KV.KVClient kv, ByteString key)
    {
        var options = new CallOptions(deadline: DateTime.UtcNow + UnservedMax, cancellationToken: Token);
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
        outcomes.AddOrUpdate($"modest client: {status.StatusCode} {status.Detail}", 1, (_, count) => count + 1);
        return status.StatusCode;
    }

    /// <summary>Makes the third member lag behind, so that it needs the log of the others or a snapshot.</summary>
    async Task DisturbAsync(LoopbackCluster cluster, CancellationToken end)
    {
        var (random, member) = (new Random(seed - 1), cluster[2]);
        while (await SleepAsync(PatternMax * (0.5 + random.NextDouble()), end))
        {
            member.Pause();
            Note($"{member.Name} is paused");
            await SleepAsync(PatternMax * random.NextDouble(), end);
            lock (restarting)
            {
                if (random.Next(2) == 0 && member.IsRunning)
                {
                    member.Kill();
                    member.Start();
                    Note($"{member.Name} is restarted");
                }
            }
            member.Resume();
        }
    }

    /// <summary>Records the peak memory, and ends the run early when a member has died.</summary>
    async Task ObserveAsync(LoopbackCluster cluster, MemoryCgroup[] cgroups, CancellationTokenSource end)
    {
        var peak = 0L;
        while (await SleepAsync(TimeSpan.FromMilliseconds(100), end.Token) && AllRun())
            peak = Math.Max(peak, cgroups.Max(cgroup => cgroup.AnonymousBytes));
        output.WriteLine($"Anonymous memory peaked at {peak >> 20} MiB in {clock.Elapsed.TotalSeconds:0} s.");
        await end.CancelAsync();

        bool AllRun()
        {
            lock (restarting)
                return cluster.Members.All(member => member.IsRunning);
        }
    }

    void Note(string what)
    {
        var line = $"{clock.Elapsed.TotalSeconds, 7:0.0} s  {what}";
        events.Enqueue(line);
        output.WriteLine(line);
    }

    /// <returns>False once the run has ended.</returns>
    static async Task<bool> SleepAsync(TimeSpan time, CancellationToken end)
    {
        await Task.Delay(time, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !end.IsCancellationRequested;
    }

    static int? Setting(string name) =>
        Environment.GetEnvironmentVariable(name) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : null;
}
