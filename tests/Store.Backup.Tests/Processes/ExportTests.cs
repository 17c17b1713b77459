using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>Runs <c>store snapshot export</c> after the member has stopped, and starts real etcd on the file.</summary>
[Tier2]
public sealed class ExportTests : IDisposable
{
    const long Bump = 1_000_000_000;

    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("export-");

    public ExportTests()
    {
        File.WriteAllText(PathOf("key"), KeyFiles.Secret);
        File.WriteAllText(PathOf("password"), TenantCluster.PasswordOf("root"));
        directory.CreateSubdirectory("backups");
        directory.CreateSubdirectory("output");
    }

    static CancellationToken Token => TestContext.Current.CancellationToken;

    static string Root => $"--user=root:{TenantCluster.PasswordOf("root")}";

    string Output => PathOf("output/snapshot.db");

    string KeyFlag => $"--encryption-key-file={PathOf("key")}";

    public void Dispose() => directory.Delete(recursive: true);

    [Fact]
    public async Task Etcd_serves_the_keys_leases_and_users_of_a_point_in_time()
    {
        long wanted,
            last;
        await using (var cluster = await TenantCluster.StartAsync(1, tls: false, Token))
        {
            await using var agent = StartAgent(
                cluster.Members[0],
                "--user=root",
                $"--password-file={PathOf("password")}"
            );
            var root = cluster.Root;
            await root.Leases.LeaseGrantAsync(new() { ID = 0x77, TTL = 600 }, cancellationToken: Token);
            await agent.WaitForRevisionAsync(await root.PutAsync("leased", "kept", lease: 0x77), Token);
            wanted = await root.PutAsync("plain", "wanted");
            await root.Leases.LeaseRevokeAsync(new() { ID = 0x77 }, cancellationToken: Token);
            last = await root.PutAsync("plain", "unwanted");
            await agent.WaitForRevisionAsync(last, Token);
        }

        (await ExportAsync($"--at={wanted}")).Succeeded();

        Assert.Equal([Output], Directory.GetFileSystemEntries(PathOf("output")));
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(Output));
        await using var etcd = await StartEtcdAsync();
        Assert.Equal("leased\nkept\nplain\nwanted\n", await EtcdctlAsync(etcd, Root, "get", "", "--prefix"));
        Assert.Contains("[leased]", await EtcdctlAsync(etcd, Root, "lease", "timetolive", "77", "--keys"));
        var read = JsonNode.Parse(await EtcdctlAsync(etcd, Root, "get", "x", "-w=json"))!;
        Assert.InRange((long)read["header"]!["revision"]!, last + Bump, 1L << 53);
        Assert.NotEqual(0, (await Etcdctl.RunAsync("3.5", etcd[0].Endpoint, ["get", "plain"])).ExitCode);
    }

    [Fact]
    [Soak(Shard.Backups)]
    public async Task An_earlier_backup_set_is_exported_above_the_revisions_of_a_later_one()
    {
        await using (var first = await LoopbackCluster.StartAsync(Product.Store, 1, Token))
            await PutAndBackUpAsync(first[0], "first");
        var set = Path.GetFileName(Assert.Single(Directory.GetDirectories(PathOf("backups"))));
        await using var second = LoopbackCluster.Create(Product.Store, 1);
        (await RestoreCommand.RunAsync(PathOf("backups"), second, KeyFlag)).Succeeded();
        second[0].Start();
        await second.WaitUntilReadyAsync(Token);
        var observed = await PutAndBackUpAsync(second[0], "second");
        second[0].Kill();

        Assert.Equal(1, (await ExportAsync()).ExitCode);
        Assert.Equal(1, (await ExportAsync($"--backup-set={set}", "--bump-revision=0")).ExitCode);
        Assert.Empty(Directory.GetFileSystemEntries(PathOf("output")));
        (await ExportAsync($"--backup-set={set}")).Succeeded();
        Assert.Equal(1, (await ExportAsync($"--backup-set={set}")).ExitCode);

        await using var etcd = await StartEtcdAsync();
        Assert.Equal("key\nfirst\n", await EtcdctlAsync(etcd, "get", "key"));
        using var watch = new Watch.WatchClient(etcd[0].Channel).Watch(cancellationToken: Token);
        var resumed = new WatchCreateRequest { Key = ByteString.CopyFromUtf8("key"), StartRevision = observed + 1 };
        await watch.RequestStream.WriteAsync(new() { CreateRequest = resumed }, Token);
        var canceled = await watch.ResponseStream.ReadAllAsync(Token).FirstAsync(response => response.Canceled, Token);
        Assert.InRange(canceled.CompactRevision, observed + 2, 1L << 53);

        // The etcd cluster has left no backup.
        File.Delete(Output);
        var again = JsonNode.Parse((await ExportAsync($"--backup-set={set}", "-w=json")).Succeeded().Output)!;
        Assert.InRange((long)again["revision"]!, canceled.CompactRevision + 1_000, 1L << 53);
    }

    [Fact]
    [Soak(Shard.Backups)]
    public async Task A_tenant_is_exported_as_its_clients_see_it()
    {
        await using (var cluster = await TenantCluster.StartAsync(1, tls: false, Token))
        {
            await using var agent = StartAgent(
                cluster.Members[0],
                "--user=root",
                $"--password-file={PathOf("password")}"
            );
            await (await cluster.CreateTenantAsync("shop")).PutAsync("key", "shop");
            await (await cluster.CreateTenantAsync("other")).PutAsync("key", "other");
            await agent.WaitForRevisionAsync(await cluster.Root.PutAsync("key", "root"), Token);
        }

        Assert.Contains("--tenant", (await ExportAsync()).Succeeded().Error);
        await using (var whole = await StartEtcdAsync())
            Assert.Equal("key\nroot\n", await EtcdctlAsync(whole, Root, "get", "key"));
        File.Delete(Output);
        Assert.Equal(1, (await ExportAsync("--tenant=missing")).ExitCode);
        Assert.Empty((await ExportAsync("--tenant=shop")).Succeeded().Error);

        await using var etcd = await StartEtcdAsync();
        Assert.Equal("key\nshop\n", await EtcdctlAsync(etcd, "get", "", "--prefix"));
        Assert.True((await etcd[0].StatusAsync(Token)).Header.Revision > Bump);
    }

    string PathOf(string name) => Path.Combine(directory.FullName, name);

    AgentUnderTest StartAgent(MemberProcess member, params string[] flags) =>
        new(member.ClientUrl, PathOf("backups"), PathOf("scratch"), [KeyFlag, .. flags]);

    async Task<long> PutAndBackUpAsync(MemberProcess member, string value)
    {
        await using var agent = StartAgent(member);
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("key"), Value = ByteString.CopyFromUtf8(value) };
        var revision = (await new KV.KVClient(member.Channel).PutAsync(put, cancellationToken: Token)).Header.Revision;
        await agent.WaitForRevisionAsync(revision, Token);
        return revision;
    }

    Task<ShellResult> ExportAsync(params string[] flags) =>
        RunAsync(Binaries.Store, ["snapshot", "export", Output, $"--location={PathOf("backups")}", KeyFlag, .. flags]);

    async Task<LoopbackCluster> StartEtcdAsync()
    {
        var etcd = LoopbackCluster.Create(Product.Etcd, 1);
        try
        {
            string[] member =
            [
                $"--data-dir={etcd[0].DataDirectory}",
                $"--name={etcd[0].Name}",
                $"--initial-advertise-peer-urls={etcd[0].PeerUrl}",
                $"--initial-cluster={etcd.InitialCluster}",
            ];
            (await RunAsync(Binaries.Etcdutl, ["snapshot", "restore", Output, .. member])).Succeeded();
            etcd[0].Start();
            await etcd[0].WaitForLogAsync("ready to serve client requests");
            return etcd;
        }
        catch
        {
            await etcd.DisposeAsync();
            throw;
        }
    }

    static Task<ShellResult> RunAsync(string program, string[] arguments) =>
        Shell.RunAsync(program, arguments, null, TimeSpan.FromMinutes(2), cancellationToken: Token);

    static async Task<string> EtcdctlAsync(LoopbackCluster etcd, params string[] arguments) =>
        (await Etcdctl.RunAsync("3.5", etcd[0].Endpoint, arguments)).Succeeded().Output;
}
