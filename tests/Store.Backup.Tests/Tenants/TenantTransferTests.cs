using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Tenants;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>Tests <c>store tenant export</c> and <c>store tenant import</c>, also with a real etcd.</summary>
[Tier2]
public sealed class TenantTransferTests(TenantClusterFixture fixture)
    : TenantTestBase(fixture),
        IClassFixture<TenantClusterFixture>
{
    [Fact]
    public async Task A_tenant_moves_to_etcd_and_back()
    {
        var (client, other) = (await Cluster.CreateTenantAsync("leaving"), await Cluster.CreateTenantAsync("hidden"));
        await client.Leases.LeaseGrantAsync(new() { ID = 7, TTL = 600 }, Call);
        await client.Leases.LeaseGrantAsync(new() { ID = -8, TTL = 600 }, Call);
        await client.PutAsync("/k/0", "hidden by a later write");
        await FillAsync(client.Kv, 1_500, "value");
        await client.Kv.DeleteRangeAsync(new() { Key = Bytes("/k/1") }, Call);
        await client.PutAsync("leased", "value", lease: 7);
        await other.Leases.LeaseGrantAsync(new() { ID = 9, TTL = 600 }, Call);
        await other.PutAsync("/k/0", "hidden");
        var revision = await Root.PutAsync("hidden");

        (await RunAsync(["export", "leaving", PathOf("export.db")])).Succeeded();
        var file = await File.ReadAllBytesAsync(PathOf("export.db"), Cancellation);
        foreach (var secret in new[] { "hidden", "leaving", "tenants/", "root", "127.0.0.1" })
            Assert.Equal(-1, file.AsSpan().IndexOf(Bytes(secret).Span));

        await using var etcd = await RestoreEtcdAsync(PathOf("export.db"));
        var (keys, leases) = (new KV.KVClient(etcd[0].Channel), new Lease.LeaseClient(etcd[0].Channel));
        var served = await keys.RangeAsync(Prefix(""), Call);
        Assert.Equal((await client.Kv.RangeAsync(Prefix(""), Call)).Kvs, served.Kvs);
        Assert.Equal(revision, served.Header.Revision);
        Assert.Equal([-8, 7], (await leases.LeaseLeasesAsync(new(), Call)).Leases.Select(lease => lease.ID).Order());

        await keys.PutAsync(new() { Key = Bytes("/k/2"), Value = Bytes("from etcd") }, Call);
        await keys.DeleteRangeAsync(new() { Key = Bytes("/k/3") }, Call);
        var expected = await DumpAsync(keys);
        await keys.PutAsync(new() { Key = Bytes("compact_rev_key"), Value = Bytes("1") }, Call);
        Shell.Run(Binaries.Etcdctl, $"--endpoints={etcd[0].ClientUrl}", "snapshot", "save", PathOf("e.db")).Succeeded();

        (await RunAsync(["import", "arriving", PathOf("e.db")])).Succeeded();
        await Cluster.AddUserAsync("arriving", "store:tenant:arriving");
        var arrived = await Cluster.ConnectAsync("arriving");
        Assert.Equal(expected, await DumpAsync(arrived.Kv));
        Assert.InRange((await arrived.Leases.LeaseTimeToLiveAsync(new() { ID = -8 }, Call)).TTL, 500, 602);
        await arrived.Leases.LeaseRevokeAsync(new() { ID = 7 }, Call);
        Assert.Null(await arrived.GetAsync("leased"));
        Assert.Equal("value", await client.GetAsync("leased"));
    }

    [Fact]
    [Soak(Shard.Tenants)]
    public async Task An_import_that_cannot_succeed_changes_nothing()
    {
        var source = await Cluster.CreateTenantAsync("source");
        await FillAsync(source.Kv, 100, "value");
        (await RunAsync(["export", "source", PathOf("good.db")])).Succeeded();
        var good = await File.ReadAllBytesAsync(PathOf("good.db"), Cancellation);
        await File.WriteAllBytesAsync(PathOf("short.db"), good[..^5_000], Cancellation);
        good.AsSpan(good.AsSpan().IndexOf("/k/99"u8) - 2, 2).Fill(0xff);
        await File.WriteAllBytesAsync(PathOf("row.db"), good, Cancellation);
        await SaveClusterSnapshotAsync(PathOf("cluster.db"));
        var target = await Cluster.CreateTenantAsync("target", new() { QuotaBytes = 10_000 });
        await target.PutAsync("mine");

        await AssertRejectedAsync("good.db", "--replace", "--yes");
        await Root.Tenants.UpdateAsync(
            new()
            {
                Name = "target",
                Limits = new() { QuotaBytes = -1 },
            },
            Call
        );
        await AssertRejectedAsync("good.db");
        await AssertRejectedAsync("short.db", "--replace", "--yes");
        await AssertRejectedAsync("row.db", "--replace", "--yes", "--skip-hash-check");
        await AssertRejectedAsync("cluster.db", "--replace", "--yes");

        (await RunAsync(["import", "target", PathOf("good.db"), "--replace", "--yes"])).Succeeded();
        Assert.Equal(await DumpAsync(source.Kv), await DumpAsync(target.Kv));

        async Task AssertRejectedAsync(string file, params string[] flags)
        {
            var result = await RunAsync(["import", "target", PathOf(file), .. flags]);
            Assert.Equal((1, 1), (result.ExitCode, result.Error.TrimEnd().Split('\n').Length));
            Assert.Null((await GetAsync("target")).Operation);
        }
    }

    [Fact]
    [Soak(Shard.Tenants)]
    public async Task An_interrupted_import_keeps_the_tenant_fenced_until_it_is_repeated()
    {
        var (source, target) = (await Cluster.CreateTenantAsync("mixed"), await Cluster.CreateRoleTenantAsync("role"));
        await source.PutAsync("/role/a", "value");
        await source.PutAsync("/other/b", "value");
        (await RunAsync(["export", "mixed", PathOf("mixed.db")])).Succeeded();
        using (var import = Root.Tenants.Import(Call))
        {
            TenantImportRequest[] requests =
            [
                new() { Start = new() { Name = "role" } },
                new() { Puts = { new PutRequest { Key = Bytes("/role/partial") } } },
            ];
            foreach (var request in requests)
            {
                await import.RequestStream.WriteAsync(request, Cancellation);
                Assert.True(await import.ResponseStream.MoveNext(Cancellation));
            }
            await import.RequestStream.CompleteAsync();
            Assert.False(await import.ResponseStream.MoveNext(Cancellation));
        }
        await AssertFailsAsync(StatusCode.Unavailable, () => target.GetAsync("/role/partial"));
        Assert.Equal(1, (await RunAsync(["export", "role", PathOf("role.db")])).ExitCode);
        Assert.Empty(Directory.GetFiles(PathOf(""), "role.db*"));

        (await RunAsync(["import", "role", PathOf("mixed.db")])).Succeeded();
        Assert.Equal([("/role/a", "value", 0)], await DumpAsync(target.Kv, "/role/"));
        Assert.Null(await Root.GetAsync("/other/b"));
    }

    async Task SaveClusterSnapshotAsync(string path)
    {
        await using var file = File.Create(path);
        using var snapshot = Root.Maintenance.Snapshot(new(), Call);
        await foreach (var chunk in snapshot.ResponseStream.ReadAllAsync(Cancellation))
            await file.WriteAsync(chunk.Blob.Memory, Cancellation);
    }

    static async Task<LoopbackCluster> RestoreEtcdAsync(string file)
    {
        var cluster = LoopbackCluster.Create(Product.Etcd, 1);
        try
        {
            Shell
                .Run(
                    Binaries.Etcdutl,
                    "snapshot",
                    "restore",
                    file,
                    $"--data-dir={cluster[0].DataDirectory}",
                    $"--name={cluster[0].Name}",
                    $"--initial-cluster={cluster.InitialCluster}",
                    $"--initial-advertise-peer-urls={cluster[0].PeerUrl}"
                )
                .Succeeded();
            cluster[0].Start();
            await cluster.WaitUntilReadyAsync(Cancellation);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }
}
