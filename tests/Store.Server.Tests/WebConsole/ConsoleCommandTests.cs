using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Store.Cli.Connections;
using Store.Cli.LocalConsole;
using Store.WebConsole;
using Xunit;
using static Store.Server.Tests.StoredObjects;

namespace Store.Server.Tests;

/// <summary>Tests <c>store console</c> on a member that identifies users by their client certificates.</summary>
[Tier2]
public sealed class ConsoleCommandTests(ConsoleCommandTests.Member member) : IClassFixture<ConsoleCommandTests.Member>
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_console_has_the_permissions_of_the_client_certificate()
    {
        await using var console = await ConsoleProcess.StartAsync(member.Flags("reader"));
        await console.OpenSessionAsync();
        Assert.Equal("reader", (string?)(await console.PostAsync("/local/info")).Json["user"]);
        Assert.Equal(HttpStatusCode.OK, (await console.PostAsync("/v3/kv/range", KeyOf("a"))).Status);
        var denied = await console.PostAsync("/v3/history/changes", KeyOf("b"));
        Assert.Equal((HttpStatusCode.Forbidden, 7), (denied.Status, (int)denied.Json["code"]!));
        Assert.NotNull((await console.PostAsync("/v3/history/timeline", KeyOf("a"))).Json["result"]!["buckets"]);
        Assert.Equal(HttpStatusCode.BadRequest, (await console.PostAsync("/v3/kv/range", "{")).Status);
        Assert.Contains(
            "etcd_server_has_leader 1",
            await console.Http.GetStringAsync("/metrics", Token),
            StringComparison.Ordinal
        );

        var health = (await console.PostAsync("/v3/history/health")).Json;
        Assert.Equal(Node.Versioning.ServerVersion.Product, (string?)health["version"]);
        Assert.Equal($"{member.Expiry.ToUnixTimeMilliseconds()}", (string?)health["certificates"]![0]!["expires_ms"]);

        // Without a kubeconfig, the console works but cannot restore objects.
        Assert.Equal(9, (int)(await console.PostAsync("/local/restore/plan")).Json["code"]!);
    }

    [Fact]
    public async Task The_console_authenticates_with_a_password_and_streams_a_watch()
    {
        await using var console = await ConsoleProcess.StartAsync(member.Flags("reader"), ("ETCDCTL_USER", "root:r"));
        await console.OpenSessionAsync();
        Assert.Equal("root", (string?)(await console.PostAsync("/local/info")).Json["user"]);
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v3/watch");
        request.Content = new StringContent($$"""{"create_request":{{KeyOf("w")}} }""");
        using var watch = await console.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Token);
        using var lines = new StreamReader(await watch.Content.ReadAsStreamAsync(Token));
        Assert.True((bool)JsonNode.Parse((await lines.ReadLineAsync(Token))!)!["result"]!["created"]!);
        await console.PostAsync("/v3/kv/txn", $$"""{"success":[{"request_put":{{KeyOf("w")}} }]}""");
        Assert.NotNull(JsonNode.Parse((await lines.ReadLineAsync(Token))!)!["result"]!["events"]);
        Assert.Equal(HttpStatusCode.NotFound, (await console.PostAsync("/v3/auth/disable")).Status);
    }

    [Fact]
    public async Task Only_the_browser_that_used_the_link_can_use_the_credentials()
    {
        await using var console = await ConsoleProcess.StartAsync(member.Flags("root"));
        string[] paths =
        [
            .. ConsoleMethods.ByPath.Keys,
            "/metrics",
            "/local/info",
            "/local/restore/plan",
            "/local/restore/apply",
            "/local/restore/cancel",
        ];
        foreach (var path in paths)
            Assert.Equal(HttpStatusCode.Forbidden, (await console.PostAsync(path)).Status);
        Assert.Equal(HttpStatusCode.Forbidden, (await console.PostAsync("/local/session")).Status);
        using var page = await console.Http.GetAsync(console.Link, Token);
        Assert.Equal((HttpStatusCode.OK, false), (page.StatusCode, page.Headers.Contains("Set-Cookie")));

        await console.OpenSessionAsync();
        Assert.Equal(
            HttpStatusCode.Forbidden,
            (await console.PostAsync("/local/session", console.SessionRequest)).Status
        );
        (string, string)[] attacks =
        [
            ("Host", $"rebound.example:{console.Link.Port}"),
            ("Origin", "http://127.0.0.1:1"),
            ("Origin", "null"),
            ("Sec-Fetch-Site", "same-site"),
        ];
        foreach (var header in attacks)
            Assert.Equal(HttpStatusCode.Forbidden, (await console.PostAsync("/local/info", "{}", header)).Status);
        // SSH can forward another local port.
        var forwarded = await console.PostAsync(
            "/local/info",
            "{}",
            ("Host", "localhost:9"),
            ("Origin", "http://localhost:9")
        );
        Assert.Equal(HttpStatusCode.OK, forwarded.Status);
        using var socket = new TcpClient();
        await Assert.ThrowsAsync<SocketException>(async () =>
            await socket.ConnectAsync("127.0.0.2", console.Link.Port, Token)
        );
    }

    [Fact]
    [System.Runtime.Versioning.SupportedOSPlatform("linux")]
    public async Task The_browser_receives_the_link_in_a_private_file_instead_of_its_command_line()
    {
        using var files = new CertificateDirectory();
        await File.WriteAllTextAsync(files["xdg-open"], "#!/bin/sh\necho \"$1\"\n", Token);
        File.SetUnixFileMode(files["xdg-open"], UnixFileMode.UserRead | UnixFileMode.UserExecute);
        var path = $"{Path.GetDirectoryName(files["xdg-open"])}:{Environment.GetEnvironmentVariable("PATH")}";
        await using var console = await ConsoleProcess.StartAsync(
            member.Flags("root"),
            ("DISPLAY", ":0"),
            ("PATH", path)
        );
        var page = (await console.Process.StandardOutput.ReadLineAsync(Token))!;
        Assert.Contains(console.Link.AbsoluteUri, await File.ReadAllTextAsync(page, Token), StringComparison.Ordinal);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(page));
        Assert.Equal((0, false), (await console.StopAsync(), File.Exists(page)));
    }

    [Fact]
    public void The_proxy_maps_each_path_to_the_same_method_as_the_gateway() =>
        Assert.All(ConsoleMethods.ByPath, route =>
            Assert.Equal(MethodRows.Table.FindRoute(route.Key)?.Descriptor, route.Value)
        );

    [Fact]
    public void The_proxy_serves_every_page_without_a_session() =>
        Assert.All(ConsoleRoutes.All.Where(route => !route.IsPrefix), page =>
            Assert.Equal(
                new ConsoleRoute.Page(page.Path),
                new ConsoleRouter("store console").Route("GET", page.Path, name => name == "Host" ? "localhost" : "")
            )
        );

    [Fact]
    public void The_certificates_of_kubeadm_are_used_only_where_they_exist()
    {
        using var files = new CertificateDirectory();
        var directory = Path.GetDirectoryName(files["ca.crt"])!;
        Assert.Null(KubeadmFiles.Find(directory));
        files.Write("healthcheck-client.key", "");
        Assert.Equal(
            new(files["ca.crt"], files["healthcheck-client.crt"], files["healthcheck-client.key"]),
            KubeadmFiles.Find(directory)
        );
    }

    static string KeyOf(string key) => $$"""{"key":"{{Base64(key)}}"}""";

    /// <summary>A member with the users root and reader, who may read the key "a".</summary>
    public sealed class Member : IAsyncLifetime
    {
        readonly TestCA ca = new("test-ca");
        readonly CertificateDirectory files = new();
        MemberProcess store = null!;

        public DateTimeOffset Expiry { get; private set; }

        public string[] Flags(string user) =>
            [
                $"--endpoints={store.ClientUrl}",
                $"--cacert={files["ca.crt"]}",
                $"--cert={files[user + ".crt"]}",
                $"--key={files[user + ".key"]}",
            ];

        public async ValueTask InitializeAsync()
        {
            using var server = ca.Sign("server");
            using var root = ca.Sign("root");
            using var reader = ca.Sign("reader");
            Expiry = new(server.NotAfter);
            files.Write("server", server);
            files.Write("root", root);
            files.Write("reader", reader);
            files.Write("ca.crt", ca.Pem);
            store = await MemberProcess.StartSingleAsync([
                .. files.Flags("server"),
                "--client-cert-auth",
                "--trusted-ca-file=" + files["ca.crt"],
                "--bcrypt-cost=4",
            ]);
            using var http = TlsClientTests.Http(root);
            (string Path, string Body)[] steps =
            [
                ("user/add", """{"name":"root","password":"r"}"""),
                ("user/grant", """{"user":"root","role":"root"}"""),
                ("user/add", """{"name":"reader","options":{"no_password":true}}"""),
                ("role/add", """{"name":"reader"}"""),
                ("role/grant", """{"name":"reader","perm":{"key":"YQ=="}}"""),
                ("user/grant", """{"user":"reader","role":"reader"}"""),
                ("enable", "{}"),
            ];
            foreach (var (path, body) in steps)
            {
                using var content = new StringContent(body);
                (await http.PostAsync($"{store.ClientUrl}/v3/auth/{path}", content)).EnsureSuccessStatusCode();
            }
        }

        public async ValueTask DisposeAsync()
        {
            await store.DisposeAsync();
            files.Dispose();
            ca.Dispose();
        }
    }
}
