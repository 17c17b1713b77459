using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>Tests the web console in a real browser. KubernetesUndoTests runs the story in kubernetes.js.</summary>
public sealed class ConsoleTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Users_can_log_in_edit_keys_and_undo_deletions_and_cross_site_requests_are_rejected()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, Token);
        await VisitAsync(cluster);
    }

    [Fact]
    [Soak(Shard.Compatibility)]
    public async Task The_same_visit_works_with_tls_a_client_certificate_and_backups_in_s3()
    {
        using var certificates = new ClusterCertificates();
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, certificates, Token);
        var server = await LocalS3.UrlAsync();
        string[] signature = ["--aws-sigv4", "aws:amz:us-east-1:s3", "--user", "test:testsecret"];
        string[] request = ["-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", "-X", "PUT", $"{server}console"];
        Shell.Run("curl", ["-sS", "--fail", .. signature, .. request]).Succeeded();
        var credentials = Directory.CreateDirectory(Path.Combine(cluster.DirectoryPath, "s3")).FullName;
        await File.WriteAllTextAsync(Path.Combine(credentials, "access-key-id"), "test", Token);
        await File.WriteAllTextAsync(Path.Combine(credentials, "secret-access-key"), "testsecret", Token);
        await VisitAsync(
            cluster,
            [
                .. certificates.EtcdctlFlags,
                "--location=s3://console/backups",
                $"--s3-endpoint={server}",
                "--s3-path-style",
                $"--s3-credentials-dir={credentials}",
            ]
        );
    }

    [Fact]
    public async Task The_pages_state_only_what_is_known_and_only_to_the_user_who_is_logged_in()
    {
        await using var member = await MemberProcess.StartSingleAsync("--bcrypt-cost=4");
        var password = Path.Combine(member.DirectoryPath, "password");
        await File.WriteAllTextAsync(password, "secret", Token);
        await using var agent = new BackupAgent(
            member,
            null,
            "--user=root",
            $"--password-file={password}",
            "--incremental-interval=1s"
        );
        await BrowserStory.RunAsync("knowledge.js", member.ClientUrl);
    }

    [Fact]
    [Soak(Shard.Compatibility)]
    public async Task A_shadow_shows_its_gap_with_the_deletion_in_it_and_then_that_it_has_lost_etcd()
    {
        await using var shadow = await LoopbackShadow.CreateAsync();
        foreach (var name in new[] { "a", "b", "c" })
            await shadow.PutAsync($"/shop/{name}", name);
        await shadow.StartAsync();
        await using var agent = new BackupAgent(shadow.Member, null, "--incremental-interval=1s");
        await agent.WaitUntilBackedUpAsync(await shadow.PutAsync("/app/color", "blue"));
        shadow.Partition();
        await new KV.KVClient(shadow.Etcd[0].Channel).DeleteRangeAsync(
            new() { Key = Text("/shop/"), RangeEnd = Text("/shop0") },
            cancellationToken: Token
        );
        await shadow.CompactAsync(await shadow.PutAsync("/app/color", "red"));
        await shadow.PutAsync("/app/size", "large");
        shadow.Heal();
        await shadow.UntilCurrentAsync();
        shadow.Partition();
        await using var console = await ConsoleProcess.StartAsync([$"--endpoints={shadow.Member.ClientUrl}"]);
        await BrowserStory.RunAsync("gap.js", shadow.Member.ClientUrl, console.Link.AbsoluteUri);
    }

    [Fact]
    [Soak(Shard.Compatibility)]
    public async Task Root_sees_all_tenants_and_a_tenants_user_sees_only_its_own_data()
    {
        await using var cluster = await TenantCluster.StartAsync(1, tls: false, Token);
        foreach (var (name, bytes) in new[] { ("blog", 20_000), ("shop", 90_000) })
        {
            var tenant = await cluster.CreateTenantAsync(name, new() { QuotaBytes = 100 << 10 });
            await tenant.PutAsync($"{name}-key", new('x', bytes));
            await tenant.Leases.LeaseGrantAsync(new() { TTL = 3_600 }, cancellationToken: Token);
        }
        await cluster.CreateRoleTenantAsync("kamaji");
        await BrowserStory.RunAsync("tenants.js", cluster.Members[0].ClientUrl);
    }

    [Fact]
    [Soak(Shard.Compatibility)]
    public async Task The_overview_explains_a_lost_quorum()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, Token);
        cluster[1].Kill();
        cluster[2].Kill();
        await BrowserStory.RunAsync("outage.js", cluster[0].ClientUrl);
    }

    [Fact]
    [Soak(Shard.Compatibility)]
    public async Task Every_page_works_on_a_shadow()
    {
        await using var shadow = await LoopbackShadow.CreateAsync();
        await shadow.StartAsync();
        await shadow.PutAsync("/app/color", "blue");
        await new KV.KVClient(shadow.Etcd[0].Channel).DeleteRangeAsync(
            new() { Key = Text("first") },
            cancellationToken: Token
        );
        await shadow.UntilCurrentAsync();
        await BrowserStory.RunAsync("standby.js", shadow.Member.ClientUrl);
    }

    [Fact]
    [Soak(Shard.Compatibility)]
    public async Task The_overview_counts_the_writes_in_transactions()
    {
        await using var member = await MemberProcess.StartSingleAsync();
        await BrowserStory.RunAsync("load.js", member.ClientUrl);
    }

    [Fact]
    public async Task Undoing_a_deletion_restores_its_keys_and_no_others()
    {
        await using var member = await MemberProcess.StartSingleAsync();
        await BrowserStory.RunAsync("deletion.js", member.ClientUrl);
    }

    [Fact]
    public async Task The_bundled_libraries_match_the_lock_file()
    {
        var directory = Directory.CreateTempSubdirectory("console-libraries-");
        try
        {
            var script = Path.Combine(Repository.Root, ".ci/console-libraries");
            var limit = TimeSpan.FromMinutes(3);
            (await Shell.RunAsync(script, [directory.FullName], null, limit, cancellationToken: Token)).Succeeded();
            var pages = Path.Combine(Repository.Root, "store/Store.WebConsole/Pages");
            foreach (var name in new[] { "libraries.js", "libraries.css", "licenses.txt" })
                Assert.True(
                    await File.ReadAllTextAsync(Path.Combine(directory.FullName, name), Token)
                        == await File.ReadAllTextAsync(Path.Combine(pages, name), Token),
                    $"{name} is out of date; run 'make console-libraries'"
                );
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    static async Task VisitAsync(LoopbackCluster cluster, params string[] agentFlags)
    {
        var member = cluster[0];
        var kv = new KV.KVClient(member.Channel);
        foreach (var key in new[] { "/app/color", "/app/db/pool", "/secret/key", "/config/a", "/config/b" })
            await kv.PutAsync(
                new() { Key = Text(key), Value = Text("{\"of\": \"" + key + "\"}") },
                cancellationToken: Token
            );
        await EnableAuthAsync(new(member.Channel));
        var password = Path.Combine(member.DirectoryPath, "password");
        await File.WriteAllTextAsync(password, "secret", Token);
        string[] flags = ["--user=root", $"--password-file={password}", "--verification-interval=1s", .. agentFlags];
        await using var agent = new BackupAgent(member, null, flags);
        await BrowserStory.RunAsync("visit.js", member.ClientUrl, certificates: cluster.Certificates);
    }

    static async Task EnableAuthAsync(Auth.AuthClient auth)
    {
        await auth.UserAddAsync(new() { Name = "root", Password = "secret" }, cancellationToken: Token);
        await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" }, cancellationToken: Token);
        await auth.UserAddAsync(new() { Name = "app", Password = "pw" }, cancellationToken: Token);
        await auth.RoleAddAsync(new() { Name = "app" }, cancellationToken: Token);
        await auth.RoleGrantPermissionAsync(
            new()
            {
                Name = "app",
                Perm = new()
                {
                    PermType = Store.Protocol.Authpb.Permission.Types.Type.Readwrite,
                    Key = Text("/app/"),
                    RangeEnd = Text("/app0"),
                },
            },
            cancellationToken: Token
        );
        await auth.UserGrantRoleAsync(new() { User = "app", Role = "app" }, cancellationToken: Token);
        await auth.AuthEnableAsync(new(), cancellationToken: Token);
    }

    static Google.Protobuf.ByteString Text(string text) => Google.Protobuf.ByteString.CopyFromUtf8(text);
}
