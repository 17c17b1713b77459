using System.Text.Json;
using Google.Protobuf;
using LocalCluster;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>A snapshot of several rounds is installed although one attempt after another is hit by a fault.</summary>
/// <remarks>SNAPSHOT_FAULT_CYCLES runs that many cycles of all faults, in random order and rounds. Without it, one
/// cycle runs, without the faults that take a timeout to detect.</remarks>
public sealed class SnapshotFaultTests(ITestOutputHelper output)
{
    /// <summary>One megabyte each: enough for a flush, which cuts the log, and too much for one round.</summary>
    const int Keys = 90;

    /// <summary>Generous for a slow machine, and less than the write timeout of a transfer.</summary>
    static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(50);

    static readonly int? Cycles = int.TryParse(
        Environment.GetEnvironmentVariable("SNAPSHOT_FAULT_CYCLES"),
        out var count
    )
        ? count
        : null;

    enum Fault
    {
        StopSender,
        CutLink,
        KillReceiver,
        StopReceiver,
        BlackHole,
    }

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_snapshot_of_several_rounds_is_installed_despite_stopped_and_killed_members_and_broken_links()
    {
        var seed = Random.Shared.Next();
        output.WriteLine($"seed {seed}");
        var random = new Random(seed);
        for (var cycle = 0; cycle < (Cycles ?? 1); cycle++)
        {
            Fault[] faults = Cycles is null
                ? [Fault.CutLink, Fault.KillReceiver, Fault.StopSender]
                : Enum.GetValues<Fault>();
            if (Cycles is not null)
                random.Shuffle(faults);
            string[] flags = ["--snapshot-catchup-entries=5", "--memory-budget=256MiB"];
            await using var cluster = LoopbackCluster.Create(Product.Store, 3, folder: null, flags);
            try
            {
                await RunCycleAsync(cluster, faults, random);
            }
            catch (Exception) when (!Token.IsCancellationRequested)
            {
                output.WriteLine(cluster.Logs());
                throw;
            }
        }
    }

    async Task RunCycleAsync(LoopbackCluster cluster, Fault[] faults, Random random)
    {
        var behindTrap = cluster.Members.ToDictionary(member => member.PeerPort, _ => Ports.Take());
        await using var trap = new SnapshotTrap(behindTrap);
        void Start(MemberProcess member) =>
            member.Start($"--listen-peer-urls=http://127.0.0.1:{behindTrap[member.PeerPort]}");
        var receiver = cluster[2];
        foreach (var member in cluster.Members)
            Start(member);
        await cluster.WaitUntilReadyAsync(Token);
        receiver.Kill();
        await FillAsync(cluster, random);

        var caught = trap.CatchAsync(round: 2);
        Start(receiver);
        foreach (var fault in faults)
        {
            var reset = await caught.WaitAsync(WaitMax, Token);
            var sender = await cluster.LeaderAsync(Token);
            caught = trap.CatchAsync(round: Cycles is null ? 2 : random.Next(1, 3));
            output.WriteLine($"{fault} while {sender.Name} sends");
            switch (fault)
            {
                case Fault.StopSender:
                    sender.Pause();
                    await caught.WaitAsync(WaitMax, Token);
                    sender.Resume();
                    await sender.WaitUntilReadyAsync(Token);
                    break;
                case Fault.CutLink:
                    reset();
                    break;
                case Fault.KillReceiver:
                    receiver.Kill();
                    reset();
                    Start(receiver);
                    break;
                case Fault.StopReceiver:
                    var failures = Lines(sender, "failed to send snapshot").Count;
                    receiver.Pause();
                    await UntilAsync(() => Lines(sender, "failed to send snapshot").Count > failures);
                    receiver.Resume();
                    break;
            }
        }

        // The last fault kills the sender. The remaining two members have a quorum only if the snapshot is installed.
        var resetLast = await caught.WaitAsync(WaitMax, Token);
        var killed = await cluster.LeaderAsync(Token);
        killed.Kill();
        resetLast();
        var survivor = cluster.Members.Single(member => member != killed && member != receiver);
        await receiver.WaitUntilReadyAsync(Token, WaitMax);
        await UntilAsync(() => Lines(survivor, "sent snapshot").Count > 0);
        Assert.All(Lines(survivor, "sent snapshot"), line => Assert.True(line.GetProperty("rounds").GetInt32() > 1));
        Start(killed);
        await cluster.WaitUntilReadyAsync(Token);
        Assert.Single((await Task.WhenAll(cluster.Members.Select(HashAsync))).Distinct());
    }

    static async Task FillAsync(LoopbackCluster cluster, Random random)
    {
        await cluster[0].WaitUntilReadyAsync(Token);
        var kv = new KV.KVClient((await cluster.LeaderAsync(Token)).Channel);
        var value = new byte[1_000_000];
        random.NextBytes(value);
        for (var key = 0; key < Keys; key++)
            await kv.PutAsync(
                new() { Key = ByteString.CopyFromUtf8($"k{key}"), Value = ByteString.CopyFrom(value) },
                cancellationToken: Token
            );
        // A defragmentation returns after the flush that these writes have started.
        foreach (var member in cluster.Members.Where(member => member.IsRunning))
            await new Maintenance.MaintenanceClient(member.Channel).DefragmentAsync(new(), cancellationToken: Token);
    }

    static async Task<uint> HashAsync(MemberProcess member)
    {
        var maintenance = new Maintenance.MaintenanceClient(member.Channel);
        return (await maintenance.HashKVAsync(new() { Revision = Keys + 1 }, cancellationToken: Token)).Hash;
    }

    static List<JsonElement> Lines(MemberProcess member, string message) =>
        [
            .. member
                .Log()
                .Split('\n')
                .Where(line => line.Contains($"\"msg\":\"{message}\"", StringComparison.Ordinal))
                .Select(line => JsonElement.Parse(line)),
        ];

    static async Task UntilAsync(Func<bool> condition)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(Token);
        limit.CancelAfter(WaitMax);
        while (!condition())
            await Task.Delay(50, limit.Token);
    }
}
