using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Tenants;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>Tests that tenants survive every way in which the state of a real cluster is reloaded or copied.</summary>
[Tier2]
public sealed class TenantDurabilityTests(TenantDurabilityTests.Fixture source)
    : IClassFixture<TenantDurabilityTests.Fixture>
{
    const long LeaseId = 0x77;
    const string ServerName = "shop.example.test";
    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    TenantCluster Cluster => source.Cluster;

    LoopbackCluster Members => Cluster.Members;

    [Fact]
    [Soak(Shard.Tenants)]
    public async Task Tenants_survive_when_all_members_are_killed()
    {
        var expected = await ChangeAsync();
        foreach (var member in Members.Members)
            member.Kill();
        foreach (var member in Members.Members)
            member.Start();
        await Members.WaitUntilReadyAsync(Cancellation);

        foreach (var member in Members.Members)
            await AssertUnchangedAsync(member, expected);
    }

    [Fact]
    [Soak(Shard.Tenants)]
    public async Task Tenants_reach_a_member_through_a_Raft_snapshot()
    {
        var lagging = Members[2];
        lagging.Kill();
        await Members[0].WaitUntilReadyAsync(Cancellation);
        var expected = await ChangeAsync();
        await TruncateLogAsync(Members[await Cluster.LeaderAsync()]);
        var logged = lagging.Log().Length;
        lagging.Start();
        await Members.WaitUntilReadyAsync(Cancellation);

        await AssertUnchangedAsync(lagging, expected);
        Assert.Contains("installed snapshot", lagging.Log()[logged..], StringComparison.Ordinal);
        var inspected = await RunAsync(Binaries.Store, "inspect", "--data-dir", lagging.DataDirectory);
        Assert.Matches(@"shop \(ID 1\): active; \d+ keys, 1 leases", inspected.Output);
    }

    [Fact]
    public async Task A_saved_snapshot_restores_the_tenants_and_is_valid_for_etcd()
    {
        var expected = await ChangeAsync();
        var file = Path.Combine(Members.DirectoryPath, "snapshot.db");
        await RunAsync(Binaries.Etcdctl, [.. Cluster.Root.Flags, "snapshot", "save", file]);
        var hash = await (await Cluster.ConnectAsync("root")).Maintenance.HashKVAsync(
            new(),
            cancellationToken: Cancellation
        );

        await using (var restored = await RestoreAsync(Product.Store, file))
            await AssertRestoredAsync(restored[0], expected);

        await using var etcd = await RestoreAsync(Product.Etcd, file);
        var root = await Cluster.ConnectAsync("root", etcd[0]);
        var copied = await root.Maintenance.HashKVAsync(new(), cancellationToken: Cancellation);
        Assert.Equal((hash.Hash, hash.CompactRevision), (copied.Hash, copied.CompactRevision));
        Assert.Equal("kamaji", await (await Cluster.ConnectAsync("kamaji", etcd[0])).GetAsync("/kamaji/key"));
        var leases = await root.Leases.LeaseLeasesAsync(new(), cancellationToken: Cancellation);
        Assert.Equal(2, leases.Leases.Count);
    }

    [Fact]
    public async Task Point_in_time_recovery_brings_back_a_deleted_tenant_although_another_compacts_constantly()
    {
        var location = Directory.CreateDirectory(Path.Combine(Members.DirectoryPath, "backups")).FullName;
        await using var agent = new AgentUnderTest(
            (await FirstToBackUpAsync()).ClientUrl,
            location,
            Path.Combine(Members.DirectoryPath, "scratch"),
            Members.Certificates!.EtcdctlFlags
        );
        await agent.WaitForRevisionAsync(1, Cancellation);
        // One incremental backup covers everything that happens while the agent is stopped.
        await agent.SignalAsync("STOP");
        var doomed = await Cluster.CreateTenantAsync("doomed");
        await doomed.PutAsync("key", "doomed");
        var expected = await ChangeAsync();
        var root = await Cluster.ConnectAsync("root");
        await root.Tenants.DeleteAsync(new() { Name = "doomed", WithData = true }, cancellationToken: Cancellation);
        await Wait.UntilAsync(async () => !(await ListAsync(root)).Any(tenant => tenant.Name == "doomed"));
        var last = await ChangeAsync();
        await agent.SignalAsync("CONT");
        await agent.WaitForRevisionAsync(last.Revision, Cancellation);

        await using var restored = await RestoreAsync(
            Product.Store,
            "--location",
            location,
            $"--at={expected.Revision}"
        );

        await AssertRestoredAsync(restored[0], expected);
        Assert.Equal("doomed", await (await Cluster.ConnectAsync("doomed", restored[0])).GetAsync("key"));
    }

    /// <summary>Adds a key to one tenant and compacts that tenant. Returns the resulting state.</summary>
    async Task<Expected> ChangeAsync()
    {
        var shop = await Cluster.ConnectAsync("shop");
        await shop.PutAsync(Guid.NewGuid().ToString());
        var revision = await shop.PutAsync("key", "shop");
        await shop.Kv.CompactAsync(new() { Revision = revision }, cancellationToken: Cancellation);
        return new(revision, await ListAsync(await Cluster.ConnectAsync("root")));
    }

    /// <summary>Grows the log with writes that fail, until the leader flushes its state and can drop entries.</summary>
    async Task TruncateLogAsync(MemberProcess leader)
    {
        using var http = new HttpClient(new SocketsHttpHandler { SslOptions = Members.Certificates!.ForClients() });
        async Task<string> FlushesAsync() =>
            (await http.GetStringAsync(new Uri($"{leader.ClientUrl}/metrics"), Cancellation))
                .Split('\n')
                .Single(line => line.StartsWith("etcd_snap_fsync_duration_seconds_count", StringComparison.Ordinal));
        var (root, before) = (await Cluster.ConnectAsync("root", leader), await FlushesAsync());
        Task FailAsync() => Assert.ThrowsAsync<RpcException>(() => root.PutAsync("large", new('x', 1 << 20), lease: 1));
        for (var writes = 0; await FlushesAsync() == before; writes++)
        {
            Assert.InRange(writes, 0, 200);
            await FailAsync();
        }
        await FailAsync();
    }

    /// <summary>Returns the member whose agent does not wait for the agents of other members.</summary>
    async Task<MemberProcess> FirstToBackUpAsync()
    {
        var statuses = await Task.WhenAll(Members.Members.Select(member => member.StatusAsync(Cancellation)));
        return Members
            .Members.Zip(statuses)
            .MinBy(each => (each.Second.Leader == each.Second.Header.MemberId, each.Second.Header.MemberId))
            .First;
    }

    async Task AssertUnchangedAsync(MemberProcess member, Expected expected)
    {
        Assert.Equal(expected.Tenants, await ListAsync(await Cluster.ConnectAsync("root", member)));
        await AssertServesAsync(member, expected);
        // Only the tenant that compacted has lost access to its history.
        Assert.Equal("blog", await (await Cluster.ConnectAsync("blog", member)).GetAsync("key", expected.Revision - 1));
    }

    /// <summary>A restore compacts all tenants at the new revision, so their history is not compared.</summary>
    async Task AssertRestoredAsync(MemberProcess member, Expected expected)
    {
        static TenantInfo WithoutHistory(TenantInfo tenant) =>
            new(tenant)
            {
                HistoryBytes = 0,
                CompactRevision = 0,
                OldestRevision = 0,
                // The restored member has another memory budget.
                MemoryAllowanceBytes = 0,
            };
        var tenants = await ListAsync(await Cluster.ConnectAsync("root", member));
        Assert.Equal(expected.Tenants.Select(WithoutHistory), tenants.Select(WithoutHistory));
        await AssertServesAsync(member, expected);
        var blog = await Cluster.ConnectAsync("blog", member);
        await blog.Leases.LeaseRevokeAsync(new() { ID = LeaseId }, cancellationToken: Cancellation);
        Assert.Null(await blog.GetAsync("leased"));
        Assert.NotNull(await (await Cluster.ConnectAsync("shop", member)).GetAsync("leased"));
    }

    async Task AssertServesAsync(MemberProcess member, Expected expected)
    {
        var (shop, blog) = (await Cluster.ConnectAsync("shop", member), await Cluster.ConnectAsync("blog", member));
        foreach (var tenant in new[] { shop, blog })
        {
            Assert.Equal(tenant.User, await tenant.GetAsync("key"));
            var lease = await tenant.Leases.LeaseTimeToLiveAsync(
                new() { ID = LeaseId, Keys = true },
                cancellationToken: Cancellation
            );
            Assert.Equal("leased", Assert.Single(lease.Keys).ToStringUtf8());
        }
        Assert.Equal("kamaji", await (await Cluster.ConnectAsync("kamaji", member)).GetAsync("/kamaji/key"));
        var compacted = await Assert.ThrowsAsync<RpcException>(() => shop.GetAsync("key", expected.Revision - 1));
        var full = await Assert.ThrowsAsync<RpcException>(() => blog.PutAsync("large", new('x', 5_000)));
        Assert.Equal((StatusCode.OutOfRange, StatusCode.ResourceExhausted), (compacted.StatusCode, full.StatusCode));
        await HandshakeAsync(member);
    }

    /// <summary>Succeeds only if the member presents a certificate of the tenant's own CA.</summary>
    async Task HandshakeAsync(MemberProcess member)
    {
        using var socket = new TcpClient();
        await socket.ConnectAsync("127.0.0.1", member.ClientPort, Cancellation);
        await using var tls = new SslStream(socket.GetStream());
        var trust = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            CustomTrustStore = { source.TenantCA.Certificate },
        };
        await tls.AuthenticateAsClientAsync(
            new() { TargetHost = ServerName, CertificateChainPolicy = trust },
            Cancellation
        );
    }

    /// <summary>Restores and starts a single-member cluster that trusts the same clients.</summary>
    async Task<LoopbackCluster> RestoreAsync(Product product, params string[] from)
    {
        var restored = LoopbackCluster.Create(product, 1, Members.Certificates);
        await RunAsync(
            product == Product.Etcd ? Binaries.Etcdutl : Binaries.Store,
            [
                "snapshot",
                "restore",
                .. from,
                $"--data-dir={restored[0].DataDirectory}",
                $"--name={restored[0].Name}",
                $"--initial-cluster={restored.InitialCluster}",
                $"--initial-cluster-token={restored.Token}",
                $"--initial-advertise-peer-urls={restored[0].PeerUrl}",
            ]
        );
        restored[0].Start();
        await restored.WaitUntilReadyAsync(Cancellation);
        return restored;
    }

    /// <summary>The load is left out, because each member counts its own since it started.</summary>
    static async Task<IReadOnlyList<TenantInfo>> ListAsync(UserClient root)
    {
        var list = await root.Tenants.ListAsync(new(), cancellationToken: Cancellation);
        return [.. list.Tenants.Select(tenant => new TenantInfo(tenant) { Load = null })];
    }

    static async Task<ShellResult> RunAsync(string program, params string[] arguments) =>
        (await Shell.RunAsync(program, arguments, null, Timeout, cancellationToken: Cancellation)).Succeeded();

    sealed record Expected(long Revision, IReadOnlyList<TenantInfo> Tenants);

    /// <summary>
    /// Three members with a role tenant, and two tenants that use the same keys and the same lease ID.
    /// </summary>
    public sealed class Fixture : IAsyncLifetime
    {
        public TenantCluster Cluster { get; private set; } = null!;

        public TestCA TenantCA { get; } = new("shop");

        public async ValueTask InitializeAsync()
        {
            Cluster = await TenantCluster.StartAsync(
                3,
                tls: true,
                CancellationToken.None,
                "--snapshot-catchup-entries=1",
                "--snapshot-catchup-bytes=0",
                "--memory-budget=256MiB",
                "--election-timeout=2000"
            );
            foreach (var (name, quota) in new[] { ("shop", 1 << 20), ("blog", 4_096) })
            {
                var tenant = await Cluster.CreateTenantAsync(name, new() { QuotaBytes = quota });
                await tenant.Leases.LeaseGrantAsync(new LeaseGrantRequest { ID = LeaseId, TTL = 3_600 });
                await tenant.PutAsync("leased", lease: LeaseId);
                await tenant.PutAsync("key", name);
            }
            await (await Cluster.CreateRoleTenantAsync("kamaji")).PutAsync("/kamaji/key", "kamaji");
            using var certificate = TenantCA.Sign(ServerName, null, ServerName);
            var endpoint = new TenantEndpoint
            {
                ServerNames = { ServerName },
                CertificatePem = ByteString.CopyFromUtf8(certificate.ExportCertificatePem()),
                KeyPem = ByteString.CopyFromUtf8(certificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem()),
            };
            await Cluster.Root.Tenants.UpdateAsync(new() { Name = "shop", Endpoint = endpoint });
        }

        public async ValueTask DisposeAsync()
        {
            await Cluster.DisposeAsync();
            TenantCA.Dispose();
        }
    }
}
