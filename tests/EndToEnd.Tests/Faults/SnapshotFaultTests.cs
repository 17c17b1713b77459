using System.Text.Json;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Verifies that a snapshot that is transferred in multiple rounds is eventually installed, even though faults
/// interrupt several consecutive attempts.
/// </summary>
/// <remarks>
/// Each cycle injects every fault, in random order and in a random round of the transfer. By default, the test runs one
/// cycle and skips the faults that are detected only by a timeout.
/// </remarks>
[Soak(Shard.Faults)]
public sealed class SnapshotFaultTests(ITestOutputHelper output)
{
    /// <summary>
    /// The number of 1 MB values. This much data triggers a flush, which truncates the log. It also makes the snapshot
    /// too large to transfer in a single round.
    /// </summary>
    const int Keys = 90;

    /// <summary>
    /// A timeout that is long enough for a slow machine but shorter than the write timeout of a transfer.
    /// </summary>
    static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(50);

    /// <summary>The number of cycles with all faults, or <c>null</c> for one cycle of the quick faults.</summary>
    static readonly int? Cycles = Selection.Size<int?>(normal: null, soak: 3);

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
    public async Task A_multi_round_snapshot_is_installed_despite_paused_and_killed_members_and_broken_links()
    {
        var random = new Random(Seeds.One());
        for (var cycle = 0; cycle < (Cycles ?? 1); cycle++)
        {
            Fault[] faults = Cycles is null
                ? [Fault.CutLink, Fault.KillReceiver, Fault.StopSender]
                : Enum.GetValues<Fault>();
            if (Cycles is not null)
                random.Shuffle(faults);
            string[] flags = ["--snapshot-catchup-entries=5", "--snapshot-catchup-bytes=0", "--memory-budget=256MiB"];
            await using var cluster = LoopbackCluster.Create(Product.Store, 3, directory: null, flags);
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
        var backendPorts = cluster.Members.ToDictionary(member => member.PeerPort, _ => Ports.Allocate());
        await using var trap = new SnapshotInterceptor(backendPorts);
        void Start(MemberProcess member) =>
            member.Start($"--listen-peer-urls=http://127.0.0.1:{backendPorts[member.PeerPort]}");
        var receiver = cluster[2];
        foreach (var member in cluster.Members)
            Start(member);
        await cluster.WaitUntilReadyAsync(Token);
        receiver.Kill();
        await FillAsync(cluster, random);

        var caught = trap.InterceptAsync(round: 2);
        Start(receiver);
        foreach (var fault in faults)
        {
            var reset = await caught.WaitAsync(MaxWait, Token);
            var sender = await cluster.LeaderAsync(Token);
            caught = trap.InterceptAsync(round: Cycles is null ? 2 : random.Next(1, 3));
            output.WriteLine($"injecting {fault} while {sender.Name} is sending");
            switch (fault)
            {
                case Fault.StopSender:
                    sender.Pause();
                    await caught.WaitAsync(MaxWait, Token);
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
                    await Wait.UntilAsync(() => Lines(sender, "failed to send snapshot").Count > failures);
                    receiver.Resume();
                    break;
            }
        }

        // The last fault kills the sender. The remaining two members have a quorum only if the snapshot is installed.
        var resetLast = await caught.WaitAsync(MaxWait, Token);
        var killed = await cluster.LeaderAsync(Token);
        killed.Kill();
        resetLast();
        var survivor = cluster.Members.Single(member => member != killed && member != receiver);
        await receiver.WaitUntilReadyAsync(Token, MaxWait);
        await Wait.UntilAsync(() => Lines(survivor, "sent snapshot").Count > 0);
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
        // Defragmentation returns only after the flush triggered by these writes has finished.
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
}
