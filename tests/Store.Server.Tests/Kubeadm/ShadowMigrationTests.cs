using System.CommandLine;
using Google.Protobuf;
using Store.Cli.Connections;
using Store.Cli.Options;
using Store.Client;
using Store.Migrate;
using Store.Protocol;
using Store.Protocol.Backup;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Store.Replication.Sources;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Tests the parts of the commands that use a shadow together with its etcd.</summary>
[Tier2]
public sealed class ShadowMigrationTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [Soak(Shard.Migration)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_migration_continues_the_history_and_the_backup_set_of_a_killed_shadow(bool hasGap)
    {
        await using var shadow = await LoopbackShadow.CreateAsync();
        await shadow.StartAsync();
        var old = await shadow.PutAsync("key", "old value");
        var compacted = await shadow.PutAsync("key", "new value");
        await shadow.UntilCurrentAsync();
        await shadow.CompactAsync(compacted);
        var identity = await IdentityAsync(shadow.Member);
        shadow.Member.Kill();
        await shadow.PutAsync("while the shadow is stopped");
        var last = await shadow.PutAsync("last");
        if (hasGap)
            await shadow.CompactAsync(last);
        await using var cluster = LoopbackCluster.Create(Product.Store, 1, directory: null, []);
        var member = cluster[0];

        await MigrateAsync(shadow, member);

        member.Start();
        await member.WaitUntilReadyAsync(Token);
        var (expected, actual) = (
            await LoopbackShadow.ReadAsync(shadow.Etcd[0]),
            await LoopbackShadow.ReadAsync(member, serializable: false)
        );
        Assert.Equal(expected.Kvs, actual.Kvs);
        Assert.Equal(last, actual.Header.Revision);
        Assert.Equal(identity, await IdentityAsync(member));
        var members = await new Cluster.ClusterClient(member.Channel).MemberListAsync(new(), cancellationToken: Token);
        Assert.Equal([member.PeerUrl], members.Members.Single().PeerURLs);
        await new KV.KVClient(member.Channel).PutAsync(
            new() { Key = ByteString.CopyFromUtf8("after") },
            cancellationToken: Token
        );
        var shown = Shell.Run(Binaries.Store, ["show", "key", $"--at={old}", $"--endpoints={member.ClientUrl}"]);
        Assert.Equal(hasGap ? "" : "old value", shown.Output.Trim());
    }

    [Fact]
    public async Task An_undo_does_not_write_to_another_etcd_with_the_same_cluster_id()
    {
        await using var shadow = await LoopbackShadow.CreateAsync();
        await shadow.StartAsync();
        await using var twin = LoopbackCluster.Create(Product.Etcd, 1, directory: null, []);
        twin[0]
            .Start(
                $"--name={shadow.Etcd[0].Name}",
                $"--initial-cluster={shadow.Etcd.InitialCluster}",
                $"--initial-cluster-token={shadow.Etcd.Token}",
                $"--initial-advertise-peer-urls={shadow.Etcd[0].PeerUrl}"
            );
        await twin.WaitUntilReadyAsync(Token);
        var put = await new KV.KVClient(twin[0].Channel).PutAsync(
            new() { Key = ByteString.CopyFromUtf8("other") },
            cancellationToken: Token
        );
        var source = (await LoopbackShadow.ReadAsync(shadow.Etcd[0])).Header;
        Assert.Equal((source.ClusterId, source.Revision), (put.Header.ClusterId, put.Header.Revision));

        var rejected = await Assert.ThrowsAsync<ConfigurationException>(() => ConnectAsync(twin[0]));

        Assert.Contains("belongs to another cluster", rejected.Message, StringComparison.Ordinal);
        await ConnectAsync(shadow.Etcd[0]);

        async Task ConnectAsync(MemberProcess etcd)
        {
            var parsed = new Command("restore")
                .WithOptions(ShadowLink.Options)
                .Parse($"--etcd-endpoint={etcd.ClientUrl}");
            using var member = new MemberClient(new(new Uri(shadow.Member.ClientUrl)));
            using var connected = await new ShadowLink(member, parsed).ConnectAsync(Token);
            Assert.NotNull(connected);
        }
    }

    [Fact]
    public async Task The_console_learns_whether_a_shadow_follows_etcd()
    {
        await using var shadow = await LoopbackShadow.CreateAsync();
        await shadow.StartAsync();
        Assert.True(await HealthAsync() is { IsShadow: true, IsBlocked: false, IsCopying: false });

        shadow.Etcd[0].Kill();

        await Wait.UntilAsync(async () => (await HealthAsync()).IsBlocked);

        async Task<StandbyHealth> HealthAsync() =>
            (
                await new HistoryService.HistoryServiceClient(shadow.Member.Channel).HealthAsync(
                    new(),
                    cancellationToken: Token
                )
            ).Standby;
    }

    static async Task MigrateAsync(LoopbackShadow shadow, MemberProcess member)
    {
        using var etcd = new EtcdClient([new MemberClient(new(new Uri(shadow.Etcd[0].ClientUrl)))]);
        var options = Config.CommandLine.Read([
            $"--data-dir={member.DataDirectory}",
            $"--initial-advertise-peer-urls={member.PeerUrl}",
        ]);
        var migration = new Migration(etcd, options, new(_ => Task.CompletedTask, ""), _ => { })
        {
            Shadow = shadow.Member.DataDirectory,
        };
        await migration.RunAsync(Token).WaitAsync(Wait.DefaultTimeout, Token);
    }

    static async Task<ClusterResponse> IdentityAsync(MemberProcess member)
    {
        var cluster = await new Protocol.Backup.Backup.BackupClient(member.Channel).ClusterAsync(
            new(),
            cancellationToken: Token
        );
        // The role is not part of the identity.
        cluster.Recoveries.IsStandby = false;
        return cluster;
    }
}
