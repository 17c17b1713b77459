using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Flips random bits in random files of a three-member cluster under load. Only one member is corrupted at a time, and
/// it may be running or stopped. Between flips, the test also restarts and replaces members.
/// </summary>
[Soak(Shard.Integrity)]
public sealed class BitFlipTests(ITestOutputHelper output)
{
    static readonly int Flips = Selection.Size(normal: 8, soak: 50);

    readonly Random random = new(Seeds.One());

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Bit_flips_lose_no_writes_and_every_member_recovers()
    {
        await using var cluster = await LoopbackCluster.StartAsync(
            Product.Store,
            3,
            Token,
            null,
            "--heartbeat-interval=50",
            "--election-timeout=500",
            "--snapshot-catchup-entries=50",
            "--scrub-interval=250ms",
            "--scrub-bytes-per-second=256MiB",
            // The strict reconfiguration check would delay each replacement by five seconds.
            "--strict-reconfig-check=false"
        );
        await using var load = new CheckedLoad(cluster, random.Next());
        try
        {
            await load.ProgressAsync(20);
            for (var flip = 1; flip <= Flips; flip++)
            {
                await CorruptAsync(cluster[random.Next(3)], load);
                if (flip % 4 == 0)
                    await RestartOrReplaceAsync(cluster, load, replace: flip % 8 == 0);
            }
            await load.VerifyAsync(Token);
        }
        catch (Exception e) when (!Token.IsCancellationRequested)
        {
            Assert.Fail($"{e}\n{cluster.Logs()}");
        }
        var rebuilds = cluster.Members.Sum(member => member.Log().Split("quarantined corrupt data").Length - 1);
        output.WriteLine($"{Flips} flips, {rebuilds} rebuilds at startup, {load.Acknowledged} acknowledged writes");
    }

    /// <summary>
    /// Corrupts a member and returns only after the member is verified to be intact again, so that at most one member
    /// is corrupt at a time. A flipped bit in the WAL of a running member is detected at the latest when the member
    /// restarts.
    /// </summary>
    async Task CorruptAsync(MemberProcess victim, CheckedLoad load)
    {
        if (random.Next(2) == 0)
        {
            Flip(victim);
            await load.ProgressAsync(random.Next(1, 60));
            if (random.Next(2) == 0)
                await load.VerifyAsync(victim, revision: 0, Token);
            await StopAsync(victim);
        }
        else
        {
            await StopAsync(victim);
            Flip(victim);
        }
        victim.Start();
        if (random.Next(4) == 0)
        {
            // Kill the member again after a random delay, which may interrupt its rebuild.
            await Task.Delay(random.Next(50, 400), Token);
            victim.Kill();
            victim.Start();
        }
        await load.VerifyAsync(victim, revision: 0, Token);
        await WaitForCleanScrubAsync(victim);
        await load.VerifyAsync(victim, revision: 0, Token);
        await load.ProgressAsync(5);
    }

    /// <summary>
    /// Waits for a scrub that finds no corruption. Reads may be served from memory, so only a scrub proves that no
    /// corrupt file remains.
    /// </summary>
    static async Task WaitForCleanScrubAsync(MemberProcess member)
    {
        using var http = new HttpClient();
        var url = new Uri($"{member.ClientUrl}/metrics");
        string[] pending = ["\nstorecluster_scrub_passes_total 0\n", "\nstorecluster_state_corrupt 1\n"];
        await Wait.UntilAsync(async () => !pending.Any((await http.GetStringAsync(url, Token)).Contains));
    }

    /// <summary>
    /// Flips a random bit. The file type is chosen before the file, because otherwise the numerous SST files would
    /// receive almost all of the flips.
    /// </summary>
    void Flip(MemberProcess victim)
    {
        while (true)
        {
            try
            {
                var kinds = new DirectoryInfo(Path.Combine(victim.DataDirectory, "member"))
                    .GetFiles("*", SearchOption.AllDirectories)
                    // Nothing reads the content of "snap".
                    .Where(file => file is { Length: > 0, Name: not "snap" })
                    .OrderBy(file => file.FullName, StringComparer.Ordinal)
                    .GroupBy(file => file.Extension is "" ? file.Name.Split('-')[0] : file.Extension)
                    // WAL and SST files contain the data, so they get more of the flips.
                    .SelectMany(kind => Enumerable.Repeat(kind.ToArray(), kind.Key is ".wal" or ".sst" ? 4 : 1))
                    .ToArray();
                var path = random.GetItems(random.GetItems(kinds, 1)[0], 1)[0].FullName;
                var (offset, bit) = (random.NextInt64(FileFaults.UsedBytes(path)), random.Next(8));
                FileFaults.Flip(path, offset, bit);
                output.WriteLine($"{(victim.IsRunning ? "running" : "stopped")}: {path}, byte {offset}, bit {bit}");
                return;
            }
            catch (IOException e) when (e is FileNotFoundException or DirectoryNotFoundException)
            {
                // The member has deleted the file in the meantime.
            }
        }
    }

    async Task RestartOrReplaceAsync(LoopbackCluster cluster, CheckedLoad load, bool replace)
    {
        var member = cluster[random.Next(3)];
        var id = (await member.StatusAsync(Token)).Header.MemberId;
        await StopAsync(member);
        await load.ProgressAsync(5);
        if (replace)
            await ReplaceAsync(cluster, member, id);
        member.Start("--initial-cluster-state=existing");
        await load.VerifyAsync(member, revision: 0, Token);
    }

    async Task ReplaceAsync(LoopbackCluster cluster, MemberProcess member, ulong id)
    {
        output.WriteLine($"replacing {member.Name}");
        Directory.Delete(member.DataDirectory, recursive: true);
        foreach (var other in cluster.Members.Where(other => other != member))
        {
            // Both other members must list the new member before it starts. A change that returns an error may still
            // have been applied.
            var client = new Cluster.ClusterClient(other.Channel);
            for (var attempt = 0; ; attempt++)
            {
                try
                {
                    var listed = await client.MemberListAsync(new() { Linearizable = true }, cancellationToken: Token);
                    var current = listed.Members.FirstOrDefault(m => m.PeerURLs.Contains(member.PeerUrl));
                    if (current is null)
                        await client.MemberAddAsync(new() { PeerURLs = { member.PeerUrl } }, cancellationToken: Token);
                    else if (current.ID == id)
                        await client.MemberRemoveAsync(new() { ID = id }, cancellationToken: Token);
                    else
                        break;
                }
                catch (RpcException) when (attempt < 100)
                {
                    await Task.Delay(100, Token);
                }
            }
        }
    }

    async Task StopAsync(MemberProcess member)
    {
        Assert.True(member.IsRunning, $"{member.Name} has exited.");
        if (random.Next(2) == 0)
            member.Kill();
        else
            await member.StopAsync(TimeSpan.FromMinutes(1));
    }
}
