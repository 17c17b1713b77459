using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replication;
using Xunit;
using static Store.Protocol.Replication.ReplicationService;

namespace EndToEnd.Tests;

/// <summary>Tests importing a running etcd as a tenant, through the replication API.</summary>
public sealed class EtcdImportTests
{
    const string Tenant = "shop";

    static readonly ByteString Zero = ByteString.CopyFrom(0);

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_import_resumes_after_crashes_of_both_sides_and_keeps_leases_and_create_revisions()
    {
        await using var etcd = await LoopbackCluster.StartAsync(Product.Etcd, 1, Token);
        await using var target = await TenantCluster.StartAsync(1, tls: true, Token);
        var shop = await target.CreateTenantAsync(Tenant);
        var links = new ReplicationServiceClient(target.Root.Invoker);
        await MigrationTests.FillAsync(etcd[0], seed: 1);
        // These keys need several pages in a digest.
        await Task.WhenAll(Enumerable.Range(0, 400).Select(n => PutAsync(etcd[0], $"many-{n}")));
        await links.FollowAsync(ImportOf(etcd), cancellationToken: Token);
        await links.UntilFollowingAsync(await PutAsync(etcd[0], "followed"), Token);

        etcd[0].Kill();
        await links.UntilAsync(
            status => status.Tenants[0].Progress.Problem?.Reason == ProblemReason.SourceUnreachable,
            Token
        );
        etcd[0].Start();
        await etcd.WaitUntilReadyAsync(Token);
        await links.UntilFollowingAsync(await PutAsync(etcd[0], "restarted"), Token);

        target.Members[0].Kill();
        // This compacts revisions that the target lacks, so it must copy again.
        await MigrationTests.FillAsync(etcd[0], seed: 2);
        target.Members[0].Start();
        await links.UntilFollowingAsync(await PutAsync(etcd[0], "copied"), Token);

        var leases = new Lease.LeaseClient(etcd[0].Channel);
        foreach (var id in new[] { 7001, 7002, 7003 })
            await leases.LeaseGrantAsync(new() { ID = id, TTL = id }, cancellationToken: Token);
        await PutAsync(etcd[0], "revoked", lease: 7002);
        await links.UntilFollowingAsync(await PutAsync(etcd[0], "leased", lease: 7001), Token);
        await leases.LeaseRevokeAsync(new() { ID = 7002 }, cancellationToken: Token);
        var writing = WriteUntilFencedAsync(etcd[0]);
        await links.SwitchOverAsync(Tenant, Token);
        await writing;

        Assert.Equal(await DumpAsync(etcd[0].Channel.CreateCallInvoker()), await DumpAsync(shop.Invoker));
        Assert.True(await shop.PutAsync("imported") > (await etcd[0].StatusAsync(Token)).Header.Revision);
    }

    [Fact]
    [Soak(Shard.Migration)]
    public async Task An_import_that_cannot_take_over_clears_its_own_alarm_and_no_other()
    {
        await using var etcd = await LoopbackCluster.StartAsync(Product.Etcd, 1, Token);
        await using var target = await TenantCluster.StartAsync(
            1,
            tls: false,
            Token,
            $"--replication-credentials-dir={etcd.DirectoryPath}"
        );
        var links = new ReplicationServiceClient(target.Root.Invoker);
        var administrator = new Administrator(etcd[0]);
        await administrator.SetUpAsync();
        var import = ImportOf(etcd);
        var denied = await Assert.ThrowsAsync<RpcException>(() =>
            links.FollowAsync(import, cancellationToken: Token).ResponseAsync
        );
        Assert.Contains("denied access", denied.Status.Detail, StringComparison.Ordinal);
        import.Source.Files["password"] = ByteString.CopyFromUtf8("r");
        var stored = await Assert.ThrowsAsync<RpcException>(() =>
            links.FollowAsync(import, cancellationToken: Token).ResponseAsync
        );
        Assert.Contains(
            $"move it to the file {import.Tenant}.password",
            stored.Status.Detail,
            StringComparison.Ordinal
        );
        import.Source.Files.Clear();
        await File.WriteAllTextAsync(Path.Combine(etcd.DirectoryPath, $"{import.Tenant}.password"), "r", Token);
        await links.FollowAsync(import, cancellationToken: Token);
        await links.UntilFollowingAsync(2, Token);
        var users = await target.Root.Auth.UserListAsync(new(), cancellationToken: Token);
        Assert.DoesNotContain("alice", users.Users);

        var (alarms, root) = (
            new Maintenance.MaintenanceClient(etcd[0].Channel),
            await administrator.AuthenticateAsync("root", "r")
        );
        var other = new AlarmRequest
        {
            Action = AlarmRequest.Types.AlarmAction.Activate,
            Alarm = AlarmType.Corrupt,
            MemberID = 1,
        };
        await alarms.AlarmAsync(other, root, cancellationToken: Token);
        await Assert.ThrowsAsync<IOException>(() => links.SwitchOverAsync(Tenant, Token));
        await links.CancelAsync(new() { Tenant = Tenant, Remove = true }, cancellationToken: Token);
        await links.UntilAsync(status => status.Tenants.Count == 0, Token);

        Assert.Equal(
            1UL,
            Assert.Single((await alarms.AlarmAsync(new(), root, cancellationToken: Token)).Alarms).MemberID
        );
        other.Action = AlarmRequest.Types.AlarmAction.Deactivate;
        await alarms.AlarmAsync(other, root, cancellationToken: Token);
        await administrator.Keys.PutAsync(new() { Key = Zero }, root, cancellationToken: Token);
    }

    static FollowRequest ImportOf(LoopbackCluster etcd) =>
        new()
        {
            Tenant = Tenant,
            Source = new() { Urls = { etcd[0].ClientUrl }, IsEtcd = true },
        };

    static async Task WriteUntilFencedAsync(MemberProcess etcd)
    {
        var rejected = await Assert.ThrowsAsync<RpcException>(async () =>
        {
            for (var n = 0; ; n++)
                await PutAsync(etcd, $"many-{n * 37 % 500}");
        });
        Assert.Equal(StatusCode.DataLoss, rejected.StatusCode);
    }

    static async Task<long> PutAsync(MemberProcess etcd, string key, long lease = 0)
    {
        var put = new PutRequest
        {
            Key = ByteString.CopyFromUtf8(key),
            Value = ByteString.CopyFromUtf8(key),
            Lease = lease,
        };
        return (await new KV.KVClient(etcd.Channel).PutAsync(put, cancellationToken: Token)).Header.Revision;
    }

    /// <summary>Returns the keys without their mod revisions, which an import replaces, and the leases.</summary>
    static async Task<List<string>> DumpAsync(CallInvoker invoker)
    {
        var range = await new KV.KVClient(invoker).RangeAsync(
            new() { Key = Zero, RangeEnd = Zero },
            cancellationToken: Token
        );
        List<string> lines =
        [
            .. range.Kvs.Select(pair => new Store.Protocol.Mvccpb.KeyValue(pair) { ModRevision = 0 }.ToString()),
        ];
        var leases = new Lease.LeaseClient(invoker);
        foreach (
            var id in (await leases.LeaseLeasesAsync(new(), cancellationToken: Token))
                .Leases.Select(lease => lease.ID)
                .Order()
        )
        {
            var lease = await leases.LeaseTimeToLiveAsync(new() { ID = id }, cancellationToken: Token);
            lines.Add($"lease {id}: {lease.GrantedTTL}");
        }
        return lines;
    }
}
