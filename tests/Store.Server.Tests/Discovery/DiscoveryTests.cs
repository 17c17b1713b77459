using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Grpc.Net.Client;
using LocalCluster;
using Store.Config;
using Store.Discovery;
using Store.Node.Bootstrap;
using Store.Node.Configuration;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Server.Tests;

/// <summary>How the members of a new cluster find each other.</summary>
public class DiscoveryTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Members_that_know_a_token_form_a_cluster_of_its_size_and_no_more()
    {
        await using var registry = await StoreUnderTest.StartAsync(Token);
        using var channel = GrpcChannel.ForAddress(registry.Url);
        await new KV.KVClient(channel).PutAsync(
            new()
            {
                Key = ByteString.CopyFromUtf8("/_etcd/registry/t1/_config/size"),
                Value = ByteString.CopyFromUtf8("2"),
            },
            cancellationToken: Token
        );
        string[] flags = [$"--discovery-endpoints={registry.Url}", "--discovery-token=t1"];

        // As Docker sets it. Nobody answers there, and the registry is not asked by way of it.
        var starting = new[] { "a", "b" }
            .Select(name =>
                StoreUnderTest.StartAsync(("http_proxy", "http://127.0.0.1:1"), Token, [$"--name={name}", .. flags])
            )
            .ToArray();
        await using var a = await starting[0];
        await using var b = await starting[1];
        using var members = GrpcChannel.ForAddress(a.Url);
        var list = await new Cluster.ClusterClient(members).MemberListAsync(
            new() { Linearizable = true },
            cancellationToken: Token
        );
        Assert.Equal(["a", "b"], list.Members.Select(member => member.Name).Order(StringComparer.Ordinal));

        var late = await StoreUnderTest.RunAsync(
            StoreUnderTest.Executable,
            [
                "--name=c",
                $"--data-dir={a.Folder}-late",
                "--log-level=error",
                $"--listen-client-urls=http://127.0.0.1:{Ports.Take()}",
                "--advertise-client-urls=http://127.0.0.1:1",
                .. flags,
            ],
            null,
            Token
        );
        Assert.Equal(
            (
                1,
                "store: discovery: cluster is full: 2 members have come to the token t1 before; take a new"
                    + " token, or join with --initial-cluster-state=existing\n"
            ),
            (late.ExitCode, late.Error)
        );
        Directory.Delete($"{a.Folder}-late", recursive: true);
    }

    [Fact]
    public async Task The_other_cluster_may_ask_for_TLS_and_for_certificates()
    {
        using var authority = new TestAuthority("authority");
        using var files = new CertificateFolder();
        foreach (var name in new[] { "server", "member" })
            files.Write(name, authority.Sign(name));
        files.Write("ca.crt", authority.Pem);
        await using var registry = await StoreUnderTest.StartAsync(
            Token,
            [.. files.Flags("server"), "--client-cert-auth", "--trusted-ca-file=" + files["ca.crt"]]
        );
        var tls = new DiscoveryTlsOptions(
            files["member.crt"],
            files["member.key"],
            files["ca.crt"],
            InsecureSkipVerify: false
        );
        using var channel = GrpcChannel.ForAddress(
            registry.Url,
            new() { HttpHandler = tls.CreateHandler(new(registry.Url)), DisposeHttpClient = true }
        );
        var kv = new KV.KVClient(channel);
        await kv.PutAsync(
            new()
            {
                Key = ByteString.CopyFromUtf8("/_etcd/registry/t3/_config/size"),
                Value = ByteString.CopyFromUtf8("1"),
            },
            cancellationToken: Token
        );

        // Without a scheme: that there are certificates says TLS.
        await using var found = await StoreUnderTest.StartAsync(
            Token,
            $"--discovery-endpoints=127.0.0.1:{registry.ClientPort}",
            "--discovery-token=t3",
            $"--discovery-cert={tls.CertFile}",
            $"--discovery-key={tls.KeyFile}",
            $"--discovery-cacert={tls.CaFile}"
        );
        var registered = await kv.RangeAsync(
            new()
            {
                Key = ByteString.CopyFromUtf8("/_etcd/registry/t3/members/"),
                RangeEnd = ByteString.CopyFromUtf8("/_etcd/registry/t3/members0"),
            },
            cancellationToken: Token
        );
        Assert.StartsWith(
            "one=http://127.0.0.1:",
            Assert.Single(registered.Kvs).Value.ToStringUtf8(),
            StringComparison.Ordinal
        );

        async Task<string> HealthAsync(DiscoveryTlsOptions options)
        {
            using var http = new HttpClient(options.CreateHandler(new(registry.Url)));
            return await http.GetStringAsync(registry.Url + "/health", Token);
        }

        Assert.Contains("true", await HealthAsync(tls), StringComparison.Ordinal);
        Assert.Contains(
            "true",
            await HealthAsync(tls with { CaFile = "", InsecureSkipVerify = true }),
            StringComparison.Ordinal
        );
        await Assert.ThrowsAsync<HttpRequestException>(() => HealthAsync(tls with { CaFile = "" }));
        await Assert.ThrowsAsync<HttpRequestException>(() => HealthAsync(tls with { CertFile = "", KeyFile = "" }));
        Assert.Equal(
            "--discovery-cacert /nowhere: no such file",
            Assert
                .Throws<ConfigurationException>(() =>
                    (tls with { CaFile = "/nowhere" }).CreateHandler(new(registry.Url))
                )
                .Message
        );
    }

    [Fact]
    public async Task A_token_that_nobody_made_is_one_clear_line()
    {
        await using var registry = await StoreUnderTest.StartAsync(Token);
        Assert.Equal(
            (
                1,
                "store: discovery: size key not found: put the number of members under"
                    + " /_etcd/registry/t2/_config/size first\n"
            ),
            await FailAsync($"--discovery-endpoints={registry.Url}", "--discovery-token=t2")
        );
    }

    [Fact]
    public async Task Records_name_the_members_and_this_one_finds_itself_among_them()
    {
        using var dns = new ScriptedDns(
            new()
            {
                ["_etcd-server-db._tcp.example.test"] =
                [
                    (10, 2380, "127.0.0.2"),
                    (5, 2380, "127.0.0.1"),
                    (10, 2380, "127.0.0.3"),
                ],
            }
        );
        var self = new InitialMember("one", ["http://127.0.0.1:2380"]);
        var members = await new SrvDiscovery(new("example.test", "db"), self, new([dns.EndPoint])).FindAsync(Token);
        Assert.Equal(
            ["0=http://127.0.0.2:2380", "1=http://127.0.0.3:2380", "one=http://127.0.0.1:2380"],
            members.Select(member => $"{member.Name}={member.PeerUrls.Single()}")
        );
        // Without the end that /etc/resolv.conf has.
        var within = new SrvResolver([dns.EndPoint], "elsewhere.test", "test");
        var found = await new SrvDiscovery(new("example", "db"), self, within).FindAsync(Token);
        Assert.Equal(members.Select(member => member.Name), found.Select(member => member.Name));

        var stranger = new InitialMember("two", ["http://127.0.0.9:2380"]);
        var alone = await Assert.ThrowsAsync<BootException>(() =>
            new SrvDiscovery(new("example.test", "db"), stranger, new([dns.EndPoint])).FindAsync(Token)
        );
        Assert.StartsWith(
            "none of the DNS SRV records (http://127.0.0.1:2380, http://127.0.0.2:2380, http://127.0.0.3:2380)"
                + " is this member's",
            alone.Message,
            StringComparison.Ordinal
        );
        var nowhere = await Assert.ThrowsAsync<BootException>(() =>
            new SrvDiscovery(new("nowhere.test", ""), self, new([dns.EndPoint])).FindAsync(Token)
        );
        Assert.Equal(
            "error querying DNS SRV records: neither _etcd-server-ssl._tcp.nowhere.test nor"
                + " _etcd-server._tcp.nowhere.test exists; check --discovery-srv",
            nowhere.Message
        );
    }

    /// <summary>The name may be right, and looked up in vain only with the ends of /etc/resolv.conf.</summary>
    [Fact]
    public async Task A_name_server_that_has_failed_is_named_where_no_records_were_found()
    {
        using var dns = new ScriptedDns([]);
        var self = new InitialMember("one", ["http://127.0.0.1:2380"]);
        var records = new SrvResolver([dns.EndPoint], "test");
        var failure = await Assert.ThrowsAsync<BootException>(() =>
            new SrvDiscovery(new($"example.{ScriptedDns.Unreached}", ""), self, records).FindAsync(Token)
        );
        Assert.EndsWith(
            "was found; check --discovery-srv and the name servers: looking up"
                + $" _etcd-server-ssl._tcp.example.{ScriptedDns.Unreached}: {dns.EndPoint}: the server answered with"
                + " error 2",
            failure.Message,
            StringComparison.Ordinal
        );
    }

    /// <param name="target">The name in the SRV record: a compression pointer to itself, or a truncated label.</param>
    [Theory]
    [InlineData(new byte[] { 0xC0, 39 })]
    [InlineData(new byte[] { 9 })]
    public async Task A_malformed_DNS_response_is_a_one_line_error(byte[] target)
    {
        using var server = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        var lookup = new SrvResolver([(IPEndPoint)server.Client.LocalEndPoint!]).FindAsync("a.b", Token);
        var query = await server.ReceiveAsync(Token);
        byte[] response =
        [
            .. query.Buffer,
            .. Convert.FromHexString("C00C002100010000003C000800010001094C"),
            .. target,
        ];
        (response[2], response[3], response[7]) = (0x81, 0x80, 1);
        await server.SendAsync(response, query.RemoteEndPoint, Token);
        Assert.DoesNotContain('\n', (await Assert.ThrowsAsync<IOException>(() => lookup)).Message);
    }

    /// <summary>As in etcd: who joins a cluster that runs finds the others there. A token knows only who was to begin
    /// it.</summary>
    [Theory]
    [InlineData("store: error querying DNS SRV records: ", "--discovery-srv=nowhere.invalid")]
    [InlineData(
        "store: --discovery-token is for the members of a new cluster: ",
        "--discovery-endpoints=http://127.0.0.1:1",
        "--discovery-token=t"
    )]
    public async Task Records_are_asked_for_the_members_of_a_running_cluster_and_tokens_are_not(
        string expected,
        params string[] flags
    )
    {
        var (code, error) = await FailAsync([
            $"--listen-peer-urls=http://127.0.0.1:{Ports.Take()}",
            "--initial-cluster-state=existing",
            .. flags,
        ]);
        Assert.Equal(1, code);
        Assert.StartsWith(expected, error, StringComparison.Ordinal);
    }

    /// <summary>Runs a member that does not come up.</summary>
    static async Task<(int Code, string Error)> FailAsync(params string[] flags)
    {
        var folder = Directory.CreateTempSubdirectory("store-discovery-").FullName;
        var (code, _, error) = await StoreUnderTest.RunAsync(
            StoreUnderTest.Executable,
            [
                $"--data-dir={folder}",
                "--log-level=error",
                $"--listen-client-urls=http://127.0.0.1:{Ports.Take()}",
                "--advertise-client-urls=http://127.0.0.1:1",
                .. flags,
            ],
            null,
            Token
        );
        Directory.Delete(folder, recursive: true);
        return (code, error);
    }

    [Theory]
    [InlineData(
        "multiple discovery or bootstrap flags are set. Choose one of \"initial-cluster\", \"discovery\","
            + " \"discovery-endpoints\" or \"discovery-srv\"",
        "--discovery-srv=x",
        "--initial-cluster=default=http://localhost:2380"
    )]
    [InlineData("--discovery-endpoints needs --discovery-token", "--discovery-endpoints=http://127.0.0.1:1")]
    [InlineData("--discovery-token needs --discovery-endpoints", "--discovery-token=t")]
    [InlineData(
        "--discovery-cert and --discovery-key must be given together",
        "--discovery-endpoints=http://127.0.0.1:1",
        "--discovery-token=t",
        "--discovery-cert=c.crt"
    )]
    public void Flags_that_do_not_fit_are_one_clear_line(string expected, params string[] arguments) =>
        Assert.Equal(expected, Assert.IsType<CommandLine.Wrong>(CommandLine.Parse(arguments, _ => null)).Message);

    /// <summary>A name server on loopback that knows some SRV records; names end in a jump back to the question, as
    /// real ones do.</summary>
    sealed class ScriptedDns : IDisposable
    {
        /// <summary>The server fails at all names that end so.</summary>
        public const string Unreached = "unreached";

        readonly UdpClient socket = new(new IPEndPoint(IPAddress.Loopback, 0));
        readonly Dictionary<string, (int Priority, int Port, string Host)[]> records;

        public ScriptedDns(Dictionary<string, (int Priority, int Port, string Host)[]> records)
        {
            this.records = records;
            _ = ServeAsync();
        }

        public IPEndPoint EndPoint => (IPEndPoint)socket.Client.LocalEndPoint!;

        public void Dispose() => socket.Dispose();

        async Task ServeAsync()
        {
            try
            {
                while (true)
                {
                    var question = await socket.ReceiveAsync();
                    await socket.SendAsync(Answer(question.Buffer), question.RemoteEndPoint);
                }
            }
            catch (Exception exception) when (exception is ObjectDisposedException or SocketException)
            {
                // The test is over.
            }
        }

        byte[] Answer(byte[] question)
        {
            var labels = new List<string>();
            for (var at = 12; question[at] != 0; at += 1 + question[at])
                labels.Add(System.Text.Encoding.ASCII.GetString(question, at + 1, question[at]));
            var found = records.GetValueOrDefault(string.Join('.', labels)) ?? [];
            var none = labels[^1] == Unreached ? 0x82 : 0x83;
            var answer = new List<byte>(question);
            (answer[2], answer[3], answer[7]) = (0x81, (byte)(found.Length == 0 ? none : 0x80), (byte)found.Length);
            foreach (var (priority, port, host) in found)
            {
                byte[] name =
                [
                    .. host.Split('.')
                        .SelectMany(label =>
                            (byte[])[(byte)label.Length, .. System.Text.Encoding.ASCII.GetBytes(label)]
                        ),
                    0,
                ];
                answer.AddRange([
                    0xC0,
                    12,
                    0,
                    33,
                    0,
                    1,
                    0,
                    0,
                    0,
                    60,
                    0,
                    (byte)(6 + name.Length),
                    0,
                    (byte)priority,
                    0,
                    1,
                    (byte)(port >> 8),
                    (byte)port,
                    .. name,
                ]);
            }

            return [.. answer];
        }
    }
}
