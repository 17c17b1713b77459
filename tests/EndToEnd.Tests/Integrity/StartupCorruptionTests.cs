using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>Tests a member that finds corrupt or missing files at startup.</summary>
public sealed class StartupCorruptionTests
{
    static readonly string[] FastElectionFlags = ["--heartbeat-interval=50", "--election-timeout=500"];

    /// <summary>
    /// The faults to inject. Each action receives the path of the "member" directory. The first fault resets the WAL,
    /// so that the member cannot recover from the later faults by replaying the WAL.
    /// </summary>
    static readonly (string Name, Action<string> Corrupt)[] Faults =
    [
        ("last log record", member => FileFaults.Flip(Segment(member), FileFaults.UsedBytes(Segment(member)) - 1)),
        ("tables", member => Array.ForEach(Files(member, "*.sst"), table => FileFaults.Flip(table, 10))),
        ("pointer to the state", member => FileFaults.Flip(Path.Combine(member, "state", "current"), 10)),
        ("end of the log", member => FileFaults.Zero(Segment(member), 1024, FileFaults.UsedBytes(Segment(member)))),
        ("everything but the peers file", DeleteAllExceptPeersFile),
    ];

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_corrupt_member_rebuilds_its_data_and_keeps_its_member_ID()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, Token, null, FastElectionFlags);
        await using var load = new CheckedLoad(cluster, seed: 1);
        var victim = await cluster.LeaderAsync(Token);
        var id = (await victim.StatusAsync(Token)).Header.MemberId;
        foreach (var (name, corrupt) in Faults)
        {
            await load.ProgressAsync(10);
            await load.VerifyAsync(victim, revision: 0, Token);
            await victim.StopAsync();
            corrupt(MemberDirectory(victim));
            var logged = victim.Log().Length;
            victim.Start();
            await victim.WaitForLogAsync("rebuild completed", logged);
            Assert.Empty(Directory.GetDirectories(victim.DataDirectory, "quarantine", SearchOption.AllDirectories));
        }
        await load.VerifyAsync(Token);
        Assert.Equal(id, (await victim.StatusAsync(Token)).Header.MemberId);
    }

    [Fact]
    [Soak(Shard.Integrity)]
    public async Task A_member_that_lost_its_WAL_does_not_vote_until_the_member_that_has_its_writes_returns()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, Token, null, FastElectionFlags);
        var (holder, victim, behind) = (cluster[0], cluster[1], cluster[2]);
        await behind.StopAsync();
        await holder.WaitUntilReadyAsync(Token);
        var key = ByteString.CopyFromUtf8("acknowledged");
        await new KV.KVClient(holder.Channel).PutAsync(new() { Key = key }, cancellationToken: Token);
        holder.Kill();
        victim.Kill();
        FileFaults.Flip(Segment(MemberDirectory(victim)), 1100);

        // The member must not modify its files while no healthy member is available.
        var before = Contents(victim);
        victim.Start();
        await victim.WaitForLogAsync("/CorruptAtStartup\"");
        victim.Kill();
        Assert.Equal(before, Contents(victim));

        // The member must resume its recovery after a crash.
        var monitoring = $"http://127.0.0.1:{Ports.Allocate()}";
        behind.Start();
        for (var start = 0; start < 2; start++)
        {
            victim.Kill();
            var logged = victim.Log().Length;
            victim.Start($"--listen-metrics-urls={monitoring}");
            await victim.WaitForLogAsync("waiting for a quorum of intact members", logged);
        }
        await behind.WaitForLogAsync(
            "is starting a new election",
            behind.Log().LastIndexOf("starting an etcd server", StringComparison.Ordinal)
        );
        using var http = new HttpClient();
        using var health = await http.GetAsync(new Uri($"{monitoring}/health"), Token);
        Assert.Contains(
            "has lost log entries",
            await health.Content.ReadAsStringAsync(Token),
            StringComparison.Ordinal
        );
        var metrics = await http.GetStringAsync(new Uri($"{monitoring}/metrics"), Token);
        Assert.Contains("log_recovery_phase 1\n", metrics, StringComparison.Ordinal);
        Assert.True(Directory.Exists(Path.Combine(MemberDirectory(victim), "wal", "quarantine")));
        // Wait for two election timeouts. If the victim voted during this time, the member that lacks the write would
        // become the leader.
        await Task.Delay(TimeSpan.FromSeconds(1), Token);

        holder.Start();
        await cluster.WaitUntilReadyAsync(Token);
        foreach (var member in cluster.Members)
        {
            var range = await new KV.KVClient(member.Channel).RangeAsync(new() { Key = key }, cancellationToken: Token);
            Assert.Single(range.Kvs);
        }
    }

    /// <summary>The operator must not count this member toward a quorum.</summary>
    [Theory]
    [Soak(Shard.Integrity)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_member_that_cannot_recover_its_WAL_reports_it_in_its_status(bool losesState)
    {
        string[] flags = [.. FastElectionFlags, "--experimental-wait-cluster-ready-timeout=100ms"];
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, Token, null, flags);
        var (lost, victim, intact) = (cluster[0], cluster[1], cluster[2]);
        await victim.StopAsync();
        lost.Kill();
        if (losesState)
            DeleteAllExceptPeersFile(MemberDirectory(victim));
        else
            Directory.Delete(Path.Combine(MemberDirectory(victim), "wal"), recursive: true);
        var logged = victim.Log().Length;
        victim.Start();
        await victim.WaitForLogAsync("ready to serve client requests", logged);
        using var channel = victim.NewChannel();
        var status = await new Maintenance.MaintenanceClient(channel).StatusAsync(new(), cancellationToken: Token);
        Assert.True(status.IsRecovering);
        var read = new RangeRequest { Key = ByteString.CopyFromUtf8("key"), Serializable = true };
        await Assert.ThrowsAsync<RpcException>(async () =>
            await new KV.KVClient(channel).RangeAsync(read, cancellationToken: Token)
        );
        Assert.False((await intact.StatusAsync(Token)).IsRecovering);
    }

    [Fact]
    public async Task A_sole_corrupt_member_exits_and_suggests_the_salvage_command()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, Token);
        var member = cluster[0];
        await member.StopAsync();
        FileFaults.Flip(Segment(MemberDirectory(member)), 1100);
        var before = Contents(member);
        member.Start();
        await member.WaitForExitAsync(TimeSpan.FromSeconds(50));
        Assert.Equal(11, member.ExitCode);
        Assert.Contains(
            $"store salvage --data-dir {member.DataDirectory} --output-dir",
            member.Log(),
            StringComparison.Ordinal
        );
        Assert.Equal(before, Contents(member));
    }

    static void DeleteAllExceptPeersFile(string member)
    {
        Directory.Delete(Path.Combine(member, "wal"), recursive: true);
        File.Delete(Path.Combine(member, "identity"));
        FileFaults.Flip(Files(member, "MANIFEST-*")[^1], 20);
    }

    static string MemberDirectory(MemberProcess member) => Path.Combine(member.DataDirectory, "member");

    static string Segment(string member) => Files(member, "*.wal")[^1];

    static string[] Files(string directory, string pattern) =>
        [.. Directory.GetFiles(directory, pattern, SearchOption.AllDirectories).Order(StringComparer.Ordinal)];

    static List<(string, string)> Contents(MemberProcess member) =>
        [
            .. Files(MemberDirectory(member), "*")
                .Select(path => (path, Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path))))),
        ];
}
