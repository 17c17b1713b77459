using Google.Protobuf;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replication;
using Store.Protocol.Upgrades;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>Upgrades from the last release to this version and its feature level. Chaos.Tests adds load.</summary>
[Soak(Shard.Upgrades)]
public sealed class UpgradeTests
{
    const uint OldLevel = FeatureLevels.Newest - 1,
        NewLevel = FeatureLevels.Newest;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_cluster_can_be_rolled_back_until_its_upgrade_is_finalized()
    {
        await using var cluster = await StartAsync(Binaries.PreviousStore, 3);
        await InstallAsync(Binaries.Store, cluster[0], cluster[1]);
        AssertFails("member m2 runs version", await RunAsync(cluster[0], "upgrade finalize --yes"));

        await InstallAsync(Binaries.Store, cluster[2]);
        await UntilAsync(cluster[0], status => status is { FeatureLevel: OldLevel, AvailableLevel: NewLevel });
        (await RunAsync(cluster[0], "upgrade finalize --dry-run")).Succeeded();
        Assert.Equal(1, (await RunAsync(cluster[0], "upgrade finalize")).ExitCode);
        await InstallAsync(Binaries.PreviousStore, [.. cluster.Members]);
        await UntilAsync(cluster[0], status => status is { FeatureLevel: OldLevel, AvailableLevel: OldLevel });

        await InstallAsync(Binaries.Store, [.. cluster.Members]);
        await UntilAsync(cluster[0], status => status.AvailableLevel == NewLevel);
        await cluster[2].StopAsync();
        AssertFails("member m2 is unreachable", await RunAsync(cluster[0], "upgrade finalize --yes"));
        await InstallAsync(Binaries.Store, cluster[2]);
        (await RunAsync(cluster[2], "upgrade check", Binaries.PreviousStore)).Succeeded();
        (await RunAsync(cluster[2], "upgrade finalize --yes")).Succeeded();

        Assert.Equal(NewLevel, await cluster[2].MetricAsync("storecluster_feature_level"));
        var check = await RunAsync(cluster[2], "upgrade check", Binaries.PreviousStore);
        Assert.Equal((int)ExitCode.DataIncompatible, check.ExitCode);
        await cluster[2].StopAsync();
        await AssertIncompatibleAsync(cluster[2]);
        await InstallAsync(Binaries.Store, cluster[2]);
    }

    [Fact]
    public async Task A_new_cluster_starts_at_the_newest_level_and_the_previous_version_cannot_join_it()
    {
        await using var cluster = await StartAsync(Binaries.Store, 1);
        await UntilAsync(cluster[0], status => status.FeatureLevel == NewLevel);

        var learner = cluster.Join("old", Ports.Allocate(), Ports.Allocate());
        await new Cluster.ClusterClient(cluster[0].Channel).MemberAddAsync(
            new() { PeerURLs = { learner.PeerUrl }, IsLearner = true },
            cancellationToken: Token
        );

        await AssertIncompatibleAsync(learner);
    }

    [Fact]
    public async Task An_initial_member_with_the_previous_version_reports_why_it_cannot_connect()
    {
        await using var cluster = LoopbackCluster.Create(Product.Store, 3);
        await InstallTogetherAsync(Binaries.Store, cluster[0], cluster[1]);
        await UntilAsync(cluster[0], status => status.FeatureLevel == NewLevel);
        await UntilAsync(cluster[1], status => status.FeatureLevel == NewLevel);

        cluster[2].Program = Binaries.PreviousStore;
        cluster[2].Start();

        await cluster[2].WaitForLogAsync($"the cluster is at feature level {NewLevel}");
        await InstallAsync(Binaries.Store, cluster[2]);
    }

    [Fact]
    public async Task An_upgrade_is_finalized_automatically_only_after_the_delay_on_every_member()
    {
        var delay = TimeSpan.FromSeconds(5);
        await using var cluster = await StartAsync(Binaries.PreviousStore, 3, "--auto-finalize-after=5s");
        await InstallAsync(Binaries.Store, cluster[0], cluster[1]);
        await Task.Delay(delay * 1.5, Token);
        var started = TimeProvider.System.GetTimestamp();

        await InstallAsync(Binaries.Store, cluster[2]);

        await UntilAsync(cluster[0], status => status.FeatureLevel == NewLevel);
        Assert.True(TimeProvider.System.GetElapsedTime(started) >= delay);
    }

    [Fact]
    public async Task A_restore_keeps_the_level_of_the_snapshot_and_etcd_reads_every_level()
    {
        await using var cluster = await StartAsync(Binaries.PreviousStore, 1);
        await PutAsync(cluster[0]);
        await InstallAsync(Binaries.Store, cluster[0]);
        var before = await SaveAsync(cluster, "before.db");
        await UntilAsync(cluster[0], status => status.AvailableLevel == NewLevel);
        (await RunAsync(cluster[0], "upgrade finalize --yes")).Succeeded();
        var after = await SaveAsync(cluster, "after.db");

        Assert.Equal(OldLevel, await RestoredLevelAsync(before, Binaries.PreviousStore));
        Assert.Equal(OldLevel, await RestoredLevelAsync(before, Binaries.Store));
        Assert.Equal(NewLevel, await RestoredLevelAsync(after, Binaries.Store));
        var target = $"--data-dir={cluster.DirectoryPath}/restored";
        AssertFails($"level {NewLevel}", Shell.Run(Binaries.PreviousStore, "snapshot", "restore", after, target));

        await using var etcd = LoopbackCluster.Create(Product.Etcd, 1);
        await SnapshotRestore.RunAsync(etcd, etcd[0], after);
        await InstallAsync(Binaries.Etcd, etcd[0]);
        Assert.Equal(
            await KeyspaceDump.ReadAsync(cluster[0], 1, Token),
            await KeyspaceDump.ReadAsync(etcd[0], 1, Token)
        );
    }

    [Fact]
    public async Task Sites_replicate_throughout_an_upgrade_that_finalizes_the_standby_first()
    {
        await using var sites = await SiteGroup.StartAsync([1, 1], Binaries.PreviousStore, flags: []);
        var (a, b) = sites;
        await UpgradeAsync(b);
        await b.UntilFollowingAsync(await a.Root.PutAsync("mixed"));
        await UpgradeAsync(a);
        AssertFails("site b is at feature level", await a.StoreAsync("upgrade finalize --yes"));

        (await b.StoreAsync("upgrade finalize --yes")).Succeeded();
        await b.UntilFollowingAsync(await a.Root.PutAsync("standby finalized"));
        Assert.Contains("could not follow", await b.FailAsync("promote --yes"), StringComparison.Ordinal);

        (await a.StoreAsync("upgrade finalize --yes")).Succeeded();
        await b.UntilFollowingAsync(await a.Root.PutAsync("both finalized"));
        await b.RunAsync("promote --yes");
        await a.UntilFollowingAsync(await b.Root.PutAsync("switched over"));
    }

    [Fact]
    public async Task A_standby_that_was_left_behind_keeps_its_data_and_resumes_after_its_own_finalization()
    {
        await using var sites = await SiteGroup.StartAsync([1, 1], Binaries.PreviousStore, flags: []);
        var (a, b) = sites;
        await UpgradeAsync(a);
        await b.UntilFollowingAsync(await a.Root.PutAsync("before"));

        (await a.StoreAsync("upgrade finalize --yes --ignore-standbys")).Succeeded();
        var revision = await a.Root.PutAsync("after");

        var blocked = await b.UntilProblemAsync(ProblemReason.IncompatibleVersion);
        Assert.Equal(revision - 1, blocked.Header.Revision);
        await UpgradeAsync(b);
        (await b.StoreAsync("upgrade finalize --yes")).Succeeded();
        await b.UntilFollowingAsync(revision);
    }

    [Fact]
    public async Task A_cluster_that_is_restored_from_etcd_has_no_upgrade_to_finalize()
    {
        await using var etcd = await LoopbackCluster.StartAsync(Product.Etcd, 1, Token);
        await PutAsync(etcd[0]);

        Assert.Equal(NewLevel, await RestoredLevelAsync(await SaveAsync(etcd, "etcd.db"), Binaries.Store));
    }

    [Fact]
    public async Task A_full_member_serves_with_the_same_memory_and_accepts_more_keys_after_the_finalization()
    {
        await using var cluster = await StartSmallAsync(size: 1);
        var (member, keys) = (cluster[0], new PodKeys());
        await keys.FillAsync(member);

        await InstallAsync(Binaries.Store, member);

        await keys.AssertServedAsync(member);
        Assert.False(await keys.TryAddAsync(member));
        await UntilAsync(member, status => status.AvailableLevel == NewLevel);
        (await RunAsync(member, "upgrade finalize --yes")).Succeeded();
        await Wait.UntilAsync(() => keys.TryAddAsync(member), TimeSpan.FromSeconds(30));
        for (var target = 3 * keys.Count; keys.Count < target; )
            Assert.True(await keys.TryAddAsync(member), $"The member is full with {keys.Count} keys.");
        member.Kill();
        await InstallAsync(Binaries.Store, member);
        await keys.AssertServedAsync(member);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public async Task A_cluster_that_is_filled_before_the_finalization_rolls_back_with_the_same_memory(int upgrades)
    {
        await using var cluster = await StartSmallAsync(size: 3);
        MemberProcess[] upgraded = [.. cluster.Members.Take(upgrades)];
        await InstallAsync(Binaries.Store, upgraded);
        var keys = new PodKeys();
        foreach (var member in upgraded)
            await keys.FillAsync(member);

        // One member replays its log, and the others load the index that they saved.
        upgraded[0].Kill();
        await InstallAsync(Binaries.PreviousStore, upgraded);

        foreach (var member in cluster.Members)
        {
            await keys.AssertServedAsync(member);
            Assert.InRange(await StateLimit.UsedBytesAsync(member), 1, await StateLimit.BytesAsync(member));
        }
    }

    /// <summary>Starts the previous version in cgroups with the smallest budget.</summary>
    static async Task<LoopbackCluster> StartSmallAsync(int size)
    {
        var cluster = LoopbackCluster.Create(Product.Store, size);
        cluster.LimitMemory(256);
        await InstallTogetherAsync(Binaries.PreviousStore, [.. cluster.Members]);
        return cluster;
    }

    static async Task<LoopbackCluster> StartAsync(string program, int size, params string[] flags)
    {
        var cluster = LoopbackCluster.Create(Product.Store, size, directory: null, flags);
        await InstallTogetherAsync(program, [.. cluster.Members]);
        return cluster;
    }

    static async Task InstallAsync(string program, params MemberProcess[] members)
    {
        foreach (var member in members)
            await InstallTogetherAsync(program, member);
    }

    static async Task InstallTogetherAsync(string program, params MemberProcess[] members)
    {
        foreach (var member in members)
        {
            if (member.IsRunning)
                await member.StopAsync();
            member.Program = program;
            member.Start();
        }
        foreach (var member in members)
            await member.WaitUntilReadyAsync(Token);
    }

    static async Task UpgradeAsync(LoopbackSite site)
    {
        await site.Member.StopAsync();
        site.Member.Program = Binaries.Store;
        await site.StartAsync();
        await Wait.UntilAsync(async () =>
            (await site.StoreAsync("upgrade status")).Output.Contains("rolled back until", StringComparison.Ordinal)
        );
    }

    static async Task<long> PutAsync(MemberProcess member)
    {
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("key") };
        return (await new KV.KVClient(member.Channel).PutAsync(put, cancellationToken: Token)).Header.Revision;
    }

    static async Task<string> SaveAsync(LoopbackCluster cluster, string name)
    {
        var file = Path.Combine(cluster.DirectoryPath, name);
        (await Etcdctl.RunAsync("3.5", cluster[0].Endpoint, ["snapshot", "save", file])).Succeeded();
        return file;
    }

    static async Task<uint> RestoredLevelAsync(string file, string program)
    {
        await using var cluster = LoopbackCluster.Create(Product.Store, 1);
        await SnapshotRestore.RunAsync(program, cluster, cluster[0], file);
        await InstallAsync(program, cluster[0]);
        var backups = new Store.Protocol.Backup.Backup.BackupClient(cluster[0].Channel);
        // A new cluster gets its level together with its incarnation.
        await Wait.UntilAsync(async () =>
            (await backups.ClusterAsync(new(), cancellationToken: Token)).Incarnation != 0
        );
        return (await UntilAsync(cluster[0], _ => true)).FeatureLevel;
    }

    static async Task AssertIncompatibleAsync(MemberProcess member)
    {
        member.Program = Binaries.PreviousStore;
        member.Start();
        await member.WaitForExitAsync(Wait.DefaultTimeout);
        Assert.Equal((int)ExitCode.DataIncompatible, member.ExitCode);
        Assert.Contains($"the cluster is at feature level {NewLevel}", member.LogTail(3), StringComparison.Ordinal);
    }

    static void AssertFails(string reason, ShellResult result)
    {
        Assert.NotEqual(0, result.ExitCode);
        Assert.Contains(reason, result.Error, StringComparison.Ordinal);
    }

    static Task<ShellResult> RunAsync(MemberProcess member, string line, string? program = null) =>
        Shell.RunAsync(
            program ?? member.Program,
            [.. line.Split(' '), $"--endpoints={member.ClientUrl}"],
            environment: null,
            Wait.DefaultTimeout
        );

    static Task<UpgradeStatus> UntilAsync(MemberProcess member, Func<UpgradeStatus, bool> condition) =>
        Wait.ForAsync(
            async () =>
                await new UpgradeService.UpgradeServiceClient(member.Channel).StatusAsync(
                    new(),
                    cancellationToken: Token
                ),
            condition
        );
}
