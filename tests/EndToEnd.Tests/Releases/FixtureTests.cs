using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replication;
using Store.State.Engine;
using Store.State.StateMachines;
using Store.Storage.Data;
using Testing.State;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>Reads the files that released versions have written. See tests/releases/README.md.</summary>
public sealed class FixtureTests
{
    public static TheoryData<string> Versions => [.. Fixture.Versions];

    static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Members of two versions diverge unless both turn the same log into the same rows.</summary>
    [Theory]
    [MemberData(nameof(Versions))]
    public void The_log_of_a_release_produces_the_rows_that_the_release_wrote(string version)
    {
        using var fixture = Fixture.Extract(version);
        AssertSameRows(fixture);
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task The_sites_of_a_release_start_and_continue_their_links(string version)
    {
        using var fixture = Fixture.Extract(version);
        await AssertSitesContinueAsync(fixture);
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task The_backups_and_the_snapshot_of_a_release_can_be_restored_and_exported_to_etcd(string version)
    {
        using var fixture = Fixture.Extract(version);
        await AssertRestorableAsync(fixture);
    }

    /// <summary>With WRITE_FIXTURES set to a version, the test also saves the files for that version.</summary>
    [Fact]
    [Soak(Shard.Upgrades)]
    public async Task This_version_writes_fixtures_that_it_can_read()
    {
        using var fixture = new Fixture();
        await FixtureWriter.WriteAsync(fixture);
        if (Environment.GetEnvironmentVariable("WRITE_FIXTURES") is { } version)
            fixture.Save(version);

        AssertSameRows(fixture);
        await AssertRestorableAsync(fixture);
        await AssertSitesContinueAsync(fixture);
    }

    static void AssertSameRows(Fixture fixture)
    {
        foreach (var site in new[] { 0, 1 })
        {
            using var released = InspectedDirectory.Read(fixture.DataDirectory(site));
            var stored = StateMachine.Open(released.State!, new());
            var engine = new MemoryEngine();
            var replayed = StateMachine.Open(engine, new());
            foreach (var entry in released.Log!.Entries.TakeWhile(entry => entry.Index <= stored.Applied))
                replayed.Apply([entry]);
            while (replayed.CompactBatch(int.MaxValue)) { }

            Assert.Equal(RowsOf(released.State!), RowsOf(engine));
        }
    }

    /// <summary>The progress of a physical compaction is the only row that may differ between members.</summary>
    static List<string> RowsOf(IKeyValueEngine engine) =>
        [
            .. from table in Enum.GetValues<Table>()
            from row in engine.Scan(table, ReadOnlyMemory<byte>.Empty, null)
            where table != Table.Meta || !row.Key.AsSpan().SequenceEqual(MetaKeys.CompactionProgress)
            select $"{table} {Convert.ToHexString(row.Key)} {Convert.ToHexString(row.Value)}",
        ];

    static async Task AssertSitesContinueAsync(Fixture fixture)
    {
        var sites = Fixture.CreateSites();
        await using LoopbackCluster a = sites[0],
            b = sites[1];
        foreach (var (index, site) in sites.Index())
        {
            Directory.Move(fixture.DataDirectory(index), site[0].DataDirectory);
            site[0].Start();
        }
        var expected = await File.ReadAllTextAsync(fixture.SiteContent, Token);

        var primary = await Fixture.UntilAsync(a[0], status => status.Role == ClusterRole.Primary);
        Assert.Equal("moving", Assert.Single(primary.Tenants).Tenant);
        await Fixture.UntilAsync(b[0], status => status.Cluster.Progress.Problem is null);
        Assert.Equal(expected, await ContentAsync(a[0]));

        // A switchover compares the keys of both sites.
        string[] promote = ["standby", "promote", "--yes", $"--user=root:{TenantCluster.PasswordOf("root")}"];
        Shell.Run(Binaries.Store, [.. promote, $"--endpoints={b[0].ClientUrl}"]).Succeeded();
        Assert.Equal(expected, await ContentAsync(b[0]));
        using var shop = await UserClient.ConnectAsync(b[0], "shop", certificates: null, Token);
        Assert.Equal("good", await shop.GetAsync("/title"));
    }

    static async Task AssertRestorableAsync(Fixture fixture)
    {
        string[] backups = [$"--location={fixture.Backups}", $"--encryption-key-file={fixture.BackupKey}"];
        foreach (var source in new[] { backups, [fixture.Snapshot] })
        {
            await using var cluster = LoopbackCluster.Create(Product.Store, 1);
            await SnapshotRestore.RunAsync(cluster, cluster[0], source[0], [.. source.Skip(1), "--bump-revision=0"]);
            cluster[0].Start();
            Assert.Equal(await File.ReadAllTextAsync(fixture.BackupContent, Token), await ContentAsync(cluster[0]));
        }

        await using var etcd = LoopbackCluster.Create(Product.Etcd, 1);
        var exported = Path.Combine(etcd.DirectoryPath, "exported.db");
        Shell.Run(Binaries.Store, ["snapshot", "export", exported, .. backups]).Succeeded();
        await SnapshotRestore.RunAsync(etcd, etcd[0], exported);
        etcd[0].Start();
        using var root = await Fixture.WhenServingAsync(() =>
            UserClient.ConnectAsync(etcd[0], "root", certificates: null, Token)
        );
        var all = new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) };
        Assert.Equal(
            File.ReadLines(fixture.BackupContent).Count(line => line.StartsWith("key ", StringComparison.Ordinal)),
            (await root.Kv.RangeAsync(all, cancellationToken: Token)).Count
        );
    }

    static Task<string> ContentAsync(MemberProcess member) =>
        Fixture.WhenServingAsync(() => ClusterContent.ReadAsync(member));
}
