using System.Diagnostics;
using System.Net;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>Fills and releases every <see cref="MemoryClass"/> in random order, in a 256 MiB cgroup.</summary>
[AlsoInSoak(Shard.Memory)]
public sealed class MemoryClassTests(ITestOutputHelper output)
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_member_survives_with_every_class_full_and_accepts_each_again_without_a_restart()
    {
        foreach (var seed in Seeds.For(fixedCount: 0, newCount: 1, soakCount: 4))
        {
            output.WriteLine(Seeds.Replay(seed));
            await RunAsync(new Random(seed));
        }
    }

    async Task RunAsync(Random random)
    {
        string[] flags = ["--unsafe-no-fsync", "--client-io-timeout=1h"];
        await using var cluster = LoopbackCluster.Create(Product.Store, 1, directory: null, flags);
        var member = cluster[0];
        cluster.LimitMemory(256);
        member.Start();
        await member.WaitUntilReadyAsync(Token);
        var limit = await StateLimit.OfNewClusterAsync(member);
        // The watch keeps the writer's connection from being evicted as idle.
        using var watch = new Watch.WatchClient(member.Channel).Watch(cancellationToken: Token);
        await watch.RequestStream.WriteAsync(
            new() { CreateRequest = new() { Key = ByteString.CopyFromUtf8("a") } },
            Token
        );

        var history = new HistoryClass(member);
        var longKeys = new KeyClass(member, "long keys", keyBytes: random.GetItems([900, 4_000, 30_000], 1)[0]);
        KeyClass[] keys = [new(member, "keys"), new(member, "keys with leases", hasLeases: true), longKeys];
        using var watchers = new WatcherClass(member, Source(2), Selection.Size(2_000, random.Next(20, 2_000)));
        using var connections = new ConnectionClass(member, Source(3));
        using var unread = new UnreadResponseClass(member, Source(4), keys);
        MemoryClass[] classes =
        [
            .. keys,
            history,
            new LeaseClass(member),
            watchers,
            connections,
            unread,
            new LargeValueClass(member),
        ];
        foreach (var each in classes)
            await each.PrepareAsync();

        // Keys, history and leases share one limit, so the first class that fills it leaves nothing for the others.
        // Some therefore stop early. Long keys fill the rest quickly, after which every class must reach its limit.
        random.Shuffle(classes);
        foreach (var each in classes)
        {
            var isUnbounded = each == longKeys || Selection.Size(normal: false, soak: random.Next(3) == 0);
            var steps = each.QuickSteps * Selection.Size(normal: 1, soak: random.Next(1, 8));
            await RunAsync("fill", each, () => each.FillAsync(each.HasLimit && isUnbounded ? int.MaxValue : steps));
        }
        foreach (var each in classes.Where(each => each.HasLimit))
            await RunAsync("top up", each, () => each.FillAsync(int.MaxValue));
        Assert.InRange(await StateLimit.UsedBytesAsync(member), limit * 0.8, limit * 5 / 4);

        random.Shuffle(classes);
        foreach (var each in classes)
            await RunAsync("release", each, each.ReleaseAsync);
        await history.ReleaseAsync();

        // The member needs a moment to compact, and to notice that connections have closed.
        foreach (var each in classes)
            await RunAsync("use", each, () => Wait.UntilAsync(each.AcceptsAsync, description: $"{each.Name} accepted"));

        // Nothing stays charged, once the history that is retained after a compaction is gone too.
        foreach (var each in classes)
            await each.ReleaseAsync();
        await member.Channel.EraseHistoryAsync((await member.StatusAsync(Token)).Header.Revision);
        await Wait.ForAsync(() => UsedBytesAfterWriteAsync(member), used => used < limit / 16);
        Assert.DoesNotContain(nameof(OutOfMemoryException), member.Log(), StringComparison.Ordinal);
        output.WriteLine($"Resident memory peaked at {member.PeakResidentBytes() >> 20} MiB.");

        async Task RunAsync(string action, MemoryClass target, Func<Task> run)
        {
            var elapsed = Stopwatch.StartNew();
            try
            {
                await run();
            }
            finally
            {
                output.WriteLine(
                    $"{action} {target.Name}: {target.Steps} steps, {elapsed.Elapsed.TotalSeconds:0.0} s,"
                        + $" {member.Cgroup!.AnonymousBytes >> 20} MiB anonymous, {member.OomKills} OOM kills"
                );
            }
            Assert.True(member is { IsRunning: true, OomKills: 0 }, "The member has exited.");
        }
    }

    /// <summary>The metric of an idle member can be older than the last steps of a compaction.</summary>
    static async Task<double> UsedBytesAfterWriteAsync(MemberProcess member)
    {
        await new KV.KVClient(member.Channel).PutAsync(
            new() { Key = ByteString.CopyFromUtf8("b") },
            cancellationToken: Token
        );
        return await StateLimit.UsedBytesAsync(member);
    }

    static IPAddress Source(byte number) => new([127, 0, 0, number]);
}
