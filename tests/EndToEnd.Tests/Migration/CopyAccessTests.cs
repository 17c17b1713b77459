using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replication;
using Xunit;
using static EndToEnd.Tests.LocalUser;
using static Testing.LoopbackShadow;

namespace EndToEnd.Tests;

/// <summary>A shadow, a standby and a migrated member reject the clients that their source rejects.</summary>
public sealed class CopyAccessTests : IDisposable
{
    const UnixFileMode GroupAndOthers = (UnixFileMode)0b000_111_111;

    readonly ClusterCertificates certificates = new();

    static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => certificates.Dispose();

    [Fact]
    public async Task Another_user_gets_only_the_status_of_a_shadow_whose_etcd_requires_certificates()
    {
        await using var shadow = await CreateAsync(certificates: certificates);
        await shadow.StartAsync();
        var url = shadow.Member.ClientUrl;
        const string range = """{"key":"Zmlyc3Q=","serializable":true}""";

        ShellResult[] attempts =
        [
            await Other.ReadAsync(url),
            await Other.EtcdctlAsync(url, "snapshot", "save", Path.Combine(shadow.Etcd.DirectoryPath, "copy.db")),
            await Other.EtcdctlAsync(url, "member", "add", "new", "--learner", $"--peer-urls={shadow.Etcd[0].PeerUrl}"),
            await Other.RunAsync(Binaries.Store, "show", "first", "--at=2", $"--endpoints={url}"),
            await Other.RunAsync(Binaries.Store, "standby", "promote", $"--endpoints={url}"),
            await Other.RunAsync("curl", Fetch($"{url}/v3/kv/range", "--data", range)),
            await Other.RunAsync("curl", Fetch($"{url}/debug/vars")),
        ];

        Assert.All(attempts, attempt => Assert.True(IsDenied(attempt), $"{attempt.CommandLine}: {attempt}"));
        Assert.Contains("403", (await Other.RunAsync("curl", Fetch($"{shadow.Member.PeerUrl}/members"))).Error);
        (await Other.RunAsync(Binaries.Store, "standby", "status", "--check", $"--endpoints={url}")).Succeeded();
        (await Other.RunAsync("curl", Fetch($"{url}/metrics"))).Succeeded();
        Assert.Contains("Zmlyc3Q=", Shell.Run("curl", Fetch($"{url}/v3/kv/range", "--data", range)).Succeeded().Output);

        shadow.Etcd[0].Kill();
        await RestartAsync(shadow.Member);
        Assert.True(IsDenied(await Other.ReadAsync(url)));
        await RestartAsync(shadow.Member, "--shadow-cert=", "--shadow-key=");
        Assert.True(IsDenied(await Other.ReadAsync(url)));
        await RestartAsync(shadow.Member, $"--trusted-local-users={Other.Id}");
        await Other.UntilAdmittedAsync(url);

        static string[] Fetch(params string[] arguments) => ["-sS", "--fail-with-body", "--noproxy", "*", .. arguments];
    }

    [Fact]
    public async Task The_owner_uses_the_socket_of_a_shadow_and_no_other_user_can_read_its_files()
    {
        await using var shadow = await CreateAsync(certificates: certificates);
        await shadow.StartAsync();
        var socket = $"unix://{shadow.Member.DataDirectory}/client.sock";
        await using var agent = new BackupAgent(shadow.Member, location: null, $"--endpoints={socket}");
        var export = Path.Combine(shadow.Member.DirectoryPath, "export.db");

        await agent.WaitUntilBackedUpAsync(await shadow.PutAsync("key", "value"));

        Assert.Contains("value", (await Etcdctl.RunAsync("3.5", socket, ["get", "key", "--consistency=s"])).Output);
        Assert.Contains(
            "value",
            Shell.Run(Binaries.Store, "show", "key", "--at=3", $"--endpoints={socket}").Succeeded().Output
        );
        Shell.Run(Binaries.Store, "snapshot", "export", export, $"--location={agent.Location}").Succeeded();
        await agent.Process.StopAsync();
        string[] paths =
        [
            export,
            shadow.Member.DataDirectory,
            .. Directory.GetFileSystemEntries(shadow.Member.DataDirectory),
            .. Directory.GetFileSystemEntries(agent.Location, "*", SearchOption.AllDirectories),
        ];
        Assert.DoesNotContain(paths, path => (File.GetUnixFileMode(path) & GroupAndOthers) != UnixFileMode.None);
    }

    [Fact]
    public async Task A_shadow_closes_when_etcd_enables_authentication_until_it_has_the_users()
    {
        await using var shadow = await CreateAsync();
        var directory = Directory.CreateDirectory(Path.Combine(shadow.Etcd.DirectoryPath, "credentials")).FullName;
        var (url, flag) = (shadow.Member.ClientUrl, $"--shadow-credentials-dir={directory}");
        await shadow.StartAsync(flag);
        using var watch = Other.Watch(url);
        await Wait.UntilAsync(() => watch.Log.Contains("first", StringComparison.Ordinal));

        await new Administrator(shadow.Etcd[0]).SetUpAsync();

        await Other.UntilDeniedAsync(url);
        await watch.WaitForExitAsync(Wait.DefaultTimeout);
        await Wait.UntilAsync(() => File.Exists(Path.Combine(shadow.Member.DataDirectory, "source-access.json")));
        shadow.Partition();
        await RestartAsync(shadow.Member, flag);
        await shadow.UntilProblemAsync(ProblemReason.SourceUnreachable);
        Assert.True(IsDenied(await Other.ReadAsync(url)));

        await File.WriteAllTextAsync(Path.Combine(directory, "etcd-root-password"), "r", Token);
        shadow.Heal();
        await Other.UntilAdmittedAsync(url, "--user=root:r");
        Assert.Contains("user name is empty", (await Other.ReadAsync(url)).Error);
    }

    [Theory]
    [Soak(Shard.Migration)]
    [InlineData("3.4")]
    [InlineData("3.5")]
    public async Task A_key_that_follows_the_enabling_of_authentication_is_never_served_without_it(string version)
    {
        await using var shadow = await CreateAsync(etcdProgram: version == "3.4" ? Binaries.Etcd34Server : null);
        var password = Path.Combine(shadow.Etcd.DirectoryPath, "password");
        await File.WriteAllTextAsync(password, "r", Token);
        await shadow.StartAsync($"--shadow-password-file={password}");
        var etcd = new Administrator(shadow.Etcd[0]);

        await etcd.SetUpAsync();
        var secret = new PutRequest { Key = Google.Protobuf.ByteString.CopyFromUtf8("secret") };
        await etcd.Keys.PutAsync(secret, await etcd.AuthenticateAsync("root", "r"), null, Token);

        var denial = await Assert.ThrowsAsync<RpcException>(() =>
            Wait.ForAsync(() => ReadAsync(shadow.Member), read => read.Kvs.Any(pair => pair.Key == secret.Key))
        );
        Assert.Equal(StatusCode.InvalidArgument, denial.StatusCode);
    }

    [Fact]
    [Soak(Shard.Migration)]
    public async Task A_shadow_closes_when_a_plaintext_etcd_begins_to_require_certificates()
    {
        await using var shadow = await CreateAsync();
        await shadow.StartAsync();
        var etcd = shadow.Etcd[0];
        await Other.UntilAdmittedAsync(shadow.Member.ClientUrl);

        await RestartAsync(etcd, [.. certificates.MemberFlags[..4], $"--listen-client-urls=https://{etcd.Endpoint}"]);

        await Other.UntilDeniedAsync(shadow.Member.ClientUrl);
    }

    [Fact]
    [Soak(Shard.Migration)]
    public async Task A_certificate_that_etcd_does_not_require_leaves_the_shadow_open_until_etcd_does()
    {
        await using var shadow = await CreateAsync(certificates: certificates);
        await RestartAsync(shadow.Etcd[0], "--client-cert-auth=false", "--trusted-ca-file=");
        await shadow.StartAsync();
        await Other.UntilAdmittedAsync(shadow.Member.ClientUrl);

        await RestartAsync(shadow.Etcd[0]);

        await Other.UntilDeniedAsync(shadow.Member.ClientUrl);
    }

    [Fact]
    [Soak(Shard.Migration)]
    public async Task A_shadow_replaces_an_etcd_that_requires_certificates_only_if_it_requires_them_too()
    {
        await using var shadow = await CreateAsync(certificates: certificates);
        await shadow.StartAsync();

        Assert.Contains("requires client certificates", (await shadow.RunAsync("standby promote")).Error);
        await shadow.PutAsync("etcd is not fenced");

        var url = $"https://{shadow.Member.Endpoint}";
        await RestartAsync(shadow.Member, [.. certificates.MemberFlags[..4], $"--listen-client-urls={url}"]);
        await Other.UntilAdmittedAsync(url, certificates.EtcdctlFlags);
        string[] promote = ["standby", "promote", $"--endpoints={url}", .. certificates.EtcdctlFlags];
        await Wait.ForAsync(() => Other.RunAsync(Binaries.Store, promote), run => run.ExitCode == 0);
    }

    [Fact]
    [Soak(Shard.Migration)]
    public async Task A_new_shadow_of_a_protected_etcd_rejects_peer_ports_that_any_host_can_use()
    {
        await using var shadow = await CreateAsync(size: 3, certificates: certificates);

        shadow.Member.Start($"--listen-peer-urls=http://0.0.0.0:{shadow.Member.PeerPort}");

        await shadow.Member.WaitForExitAsync(Wait.DefaultTimeout);
        Assert.Contains("--peer-client-cert-auth", shadow.Member.LogTail(3));
    }

    [Fact]
    public async Task A_migrated_member_without_the_TLS_flags_of_etcd_serves_only_its_owner()
    {
        await using var etcd = await CreateAsync(certificates: certificates);
        await using var store = LoopbackCluster.Create(Product.Store, 1);
        var member = store[0];
        string[] migrate =
        [
            "migrate",
            "--promote",
            $"--from={etcd.Etcd[0].ClientUrl}",
            $"--data-dir={member.DataDirectory}",
            $"--name={member.Name}",
            $"--initial-advertise-peer-urls={member.PeerUrl}",
        ];
        Shell.Run(Binaries.Store, [.. migrate, .. certificates.EtcdctlFlags]).Succeeded();

        member.Start();

        await member.WaitUntilReadyAsync(Token);
        Assert.True(IsDenied(await Other.ReadAsync(member.ClientUrl)));
        await RestartAsync(member, "--allow-unauthenticated-clients");
        await Other.UntilAdmittedAsync(member.ClientUrl);
    }

    [Fact]
    [Soak(Shard.Migration)]
    public async Task A_standby_without_the_TLS_flags_of_its_primary_serves_only_its_owner_until_it_is_promoted()
    {
        await using var primary = LoopbackCluster.Create(Product.Store, 1, certificates);
        await using var standby = LoopbackCluster.Create(Product.Store, 1);
        SiteSettings.Apply([primary, standby]);
        primary[0].Start();
        standby[0].Start();
        await primary.WaitUntilReadyAsync(Token);
        var url = standby[0].ClientUrl;
        var links = new ReplicationService.ReplicationServiceClient(standby[0].Channel);
        await links.UntilAsync(status => status.Cluster?.Link.Stage == LinkStage.Following, Token);

        await Other.UntilDeniedAsync(url);

        primary[0].Kill();
        Shell.Run(Binaries.Store, "standby", "promote", "--force", "--yes", $"--endpoints={url}").Succeeded();
        await Other.UntilAdmittedAsync(url);
    }

    static async Task RestartAsync(MemberProcess member, params string[] flags)
    {
        member.Kill();
        member.Start(flags);
        await member.WaitUntilListeningAsync(Token);
    }
}
