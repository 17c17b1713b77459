using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replication;
using Xunit;
using static Store.Protocol.Replication.ReplicationService;

namespace Store.Agent.Tests;

/// <summary>Tests a real standby that follows the backups of a real agent.</summary>
[Tier2]
public sealed class BackupStandbyTests
{
    static readonly ByteString Zero = ByteString.CopyFrom(0);

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_standby_follows_an_encrypted_bucket_through_an_outage_and_fails_over()
    {
        await using var s3 = await S3Server.StartAsync(Cancellation);
        await using var primary = await TenantCluster.StartAsync(1, tls: true, Cancellation);
        var key = Path.Combine(s3.CredentialsDirectory, "encryption.key");
        await File.WriteAllTextAsync(key, KeyFiles.Secret, Cancellation);
        await using var agent = StartAgent(
            primary.Members,
            s3.LocationFlag,
            [.. s3.Flags(s3.Url), .. primary.Members.Certificates!.EtcdctlFlags, $"--encryption-key-file={key}"]
        );
        await agent.WaitForRevisionAsync(await primary.Root.PutAsync("in the full backup"), Cancellation);
        var last = await primary.Root.PutAsync("in an incremental backup");
        await agent.WaitForRevisionAsync(last, Cancellation);
        await using var proxy = new UnreliableProxy(s3.Url, seed: 1);
        await using var standby = await LoopbackCluster.StartAsync(
            Product.Store,
            1,
            primary.Members.Certificates,
            Cancellation
        );
        var links = new ReplicationServiceClient((await primary.ConnectAsync("root", standby[0])).Invoker);
        var source = new Source
        {
            Urls = { s3.LocationFlag },
            Endpoint = proxy.Url.ToString(),
            PathStyle = true,
        };
        foreach (var file in Directory.GetFiles(s3.CredentialsDirectory))
            source.Files[Path.GetFileName(file)] = ByteString.CopyFrom(
                await File.ReadAllBytesAsync(file, Cancellation)
            );
        await links.FollowAsync(new() { Source = source }, cancellationToken: Cancellation);
        await links.UntilFollowingAsync(last, Cancellation);

        proxy.FaultRate = 1;
        await links.UntilAsync(status => status.Cluster.Progress.Problem is not null, Cancellation);
        var shop = await primary.CreateTenantAsync("shop");
        await shop.Leases.LeaseGrantAsync(new() { ID = 7, TTL = 700 }, cancellationToken: Cancellation);
        // One pull cannot hold all of these.
        for (var i = 0; i < 12; i++)
            await shop.PutAsync($"large-{i}", new('x', 1 << 20));
        last = await shop.PutAsync("key", "replicated", lease: 7);
        await agent.WaitForRevisionAsync(last, Cancellation);
        proxy.FaultRate = 0;
        await links.UntilFollowingAsync(last, Cancellation);
        Assert.Equal(
            await HashAsync(primary.Root.Invoker),
            await HashAsync((await primary.ConnectAsync("root", standby[0])).Invoker)
        );

        agent.Kill();
        await shop.PutAsync("key", "lost");
        proxy.FaultRate = 1;
        var rejected = await Assert.ThrowsAsync<RpcException>(() =>
            links.PromoteAsync(new(), cancellationToken: Cancellation).ResponseAsync
        );
        Assert.Contains("backup location", rejected.Status.Detail, StringComparison.Ordinal);
        var promoted = await links.PromoteAsync(new() { Force = true }, cancellationToken: Cancellation);

        Assert.Equal((ClusterRole.Primary, last), (promoted.Role, promoted.Epochs[^1].StartRevision));
        Assert.InRange(promoted.Epochs[^1].StartRevisionTimeMs, 1, promoted.Epochs[^1].PromotedTimeMs);
        var moved = await primary.ConnectAsync("shop", standby[0]);
        Assert.Equal("replicated", await moved.GetAsync("key"));
        Assert.Equal(
            700,
            (await moved.Leases.LeaseTimeToLiveAsync(new() { ID = 7 }, cancellationToken: Cancellation)).GrantedTTL
        );
        await moved.PutAsync("key", "promoted");
    }

    [Fact]
    [Soak(Shard.Backups)]
    public async Task A_standby_skips_the_overlap_of_merged_backups_and_copies_again_after_a_gap()
    {
        await using var primary = await LoopbackCluster.StartAsync(Product.Store, 1, Cancellation);
        var location = Directory.CreateDirectory(Path.Combine(primary.DirectoryPath, "backups")).FullName;
        await using var agent = StartAgent(primary, location, ["--incremental-interval=20ms"]);
        var last = await PutAsync(primary[0]);
        await agent.WaitForRevisionAsync(last, Cancellation);
        var cluster = Assert.Single(Directory.GetDirectories(location));
        await using var standby = await LoopbackCluster.StartAsync(Product.Store, 1, Cancellation);
        var links = new ReplicationServiceClient(standby[0].Channel);

        var other = Directory.CreateDirectory(Path.Combine(location, $"{1:x16}-{2:x16}", "backups")).FullName;
        var manifest = Directory.GetFiles(Path.Combine(cluster, "backups"), "*-full-*.json")[0];
        File.Copy(manifest, Path.Combine(other, Path.GetFileName(manifest)));
        var ambiguous = await Assert.ThrowsAsync<RpcException>(() => FollowAsync(location));
        Assert.Contains(Path.GetFileName(cluster), ambiguous.Status.Detail, StringComparison.Ordinal);
        await FollowAsync(cluster);
        await links.UntilFollowingAsync(last, Cancellation);
        await links.UntilFollowingAsync(last = await PutAsync(primary[0]), Cancellation);

        standby[0].Kill();
        var incremental = Directory.GetFiles(Path.Combine(cluster, "backups"), $"{last:D19}-*.json")[0];
        await agent.WaitAsync(
            "the standby's last backup is merged",
            _ => !File.Exists(incremental),
            Cancellation,
            async () => last = await PutAsync(primary[0])
        );
        standby[0].Start();
        await links.UntilFollowingAsync(last, Cancellation);
        await AssertSameAsync();
        Assert.DoesNotContain(
            "Copying",
            standby[0].Log()[standby[0].Log().IndexOf("Following", StringComparison.Ordinal)..],
            StringComparison.Ordinal
        );

        await agent.SignalAsync("STOP");
        await PutAsync(primary[0]);
        var compaction = new CompactionRequest { Revision = await PutAsync(primary[0]), Physical = true };
        await new KV.KVClient(primary[0].Channel).CompactAsync(compaction, cancellationToken: Cancellation);
        await agent.SignalAsync("CONT");
        await links.UntilFollowingAsync(await PutAsync(primary[0]), Cancellation);
        await AssertSameAsync();

        Task FollowAsync(string path) =>
            links
                .FollowAsync(new() { Source = new() { Urls = { $"file://{path}" } } }, cancellationToken: Cancellation)
                .ResponseAsync;

        async Task AssertSameAsync() =>
            Assert.Equal(
                await HashAsync(primary[0].Channel.CreateCallInvoker()),
                await HashAsync(standby[0].Channel.CreateCallInvoker())
            );
    }

    static AgentUnderTest StartAgent(LoopbackCluster cluster, string location, string[] flags) =>
        new(cluster[0].ClientUrl, location, Path.Combine(cluster.DirectoryPath, "scratch"), flags);

    static async Task<long> PutAsync(MemberProcess member) =>
        (await new KV.KVClient(member.Channel).PutAsync(new() { Key = Zero }, cancellationToken: Cancellation))
            .Header
            .Revision;

    static async Task<(uint Hash, long Revision, long Compacted)> HashAsync(CallInvoker invoker)
    {
        var hash = await new Maintenance.MaintenanceClient(invoker).HashKVAsync(new(), cancellationToken: Cancellation);
        return (hash.Hash, hash.Header.Revision, hash.CompactRevision);
    }
}
