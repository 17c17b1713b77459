using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Grpc.Net.Client;
using Store.Client;
using Store.Config;
using Store.Discovery;
using Store.Node.Bootstrap;
using Store.Node.Configuration;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Tests how the members of a new cluster discover each other.</summary>
[Tier2]
public class DiscoveryTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Members_with_a_discovery_token_bootstrap_a_cluster_of_exactly_the_registered_size()
    {
        await using var registry = await MemberProcess.StartSingleAsync();
        using var channel = GrpcChannel.ForAddress(registry.ClientUrl);
        await new KV.KVClient(channel).PutAsync(
            new()
            {
                Key = ByteString.CopyFromUtf8("/_etcd/registry/t1/_config/size"),
                Value = ByteString.CopyFromUtf8("2"),
            },
            cancellationToken: Token
        );
        string[] flags = [$"--discovery-endpoints={registry.ClientUrl}", "--discovery-token=t1"];

        // Docker sets the http_proxy variable in the same way. The proxy is unreachable, so the test fails if discovery
        // requests are sent through it.
        var starting = new[] { "a", "b" }
            .Select(name =>
                MemberProcess.StartSingleWithAsync([("http_proxy", "http://127.0.0.1:1")], [$"--name={name}", .. flags])
            )
            .ToArray();
        await using var a = await starting[0];
        await using var b = await starting[1];
        using var members = GrpcChannel.ForAddress(a.ClientUrl);
        var list = await new Cluster.ClusterClient(members).MemberListAsync(
            new() { Linearizable = true },
            cancellationToken: Token
        );
        Assert.Equal(["a", "b"], list.Members.Select(member => member.Name).Order(StringComparer.Ordinal));

        var late = await Commands.RunAsync(
            Binaries.Store,
            [
                "--name=c",
                $"--data-dir={a.DataDirectory}-late",
                "--log-level=error",
                $"--listen-client-urls=http://127.0.0.1:{Ports.Allocate()}",
                "--advertise-client-urls=http://127.0.0.1:1",
                .. flags,
            ],
            null,
            Token
        );
        Assert.Equal(1, late.ExitCode);
        Assert.Matches(
            "^store: discovery: cluster is full: 2 members .*token t1.*--initial-cluster-state=existing",
            Assert.Single(late.Error.TrimEnd().Split('\n'))
        );
        Directory.Delete($"{a.DataDirectory}-late", recursive: true);
    }

    [Fact]
    public async Task The_discovery_cluster_can_require_TLS_and_client_certificates()
    {
        using var ca = new TestCA("test-ca");
        using var files = new CertificateDirectory();
        foreach (var name in new[] { "server", "member" })
            files.Write(name, ca.Sign(name));
        files.Write("ca.crt", ca.Pem);
        await using var registry = await MemberProcess.StartSingleAsync([
            .. files.Flags("server"),
            "--client-cert-auth",
            "--trusted-ca-file=" + files["ca.crt"],
        ]);
        var tls = new DiscoveryTlsOptions(
            files["member.crt"],
            files["member.key"],
            files["ca.crt"],
            InsecureSkipVerify: false
        );
        using var channel = GrpcChannel.ForAddress(
            registry.ClientUrl,
            new() { HttpHandler = tls.CreateHandler(new(registry.ClientUrl)), DisposeHttpClient = true }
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

        // The endpoint has no scheme, so the presence of certificates selects TLS.
        await using var found = await MemberProcess.StartSingleAsync(
            $"--discovery-endpoints=127.0.0.1:{registry.ClientPort}",
            "--discovery-token=t3",
            $"--discovery-cert={tls.CertFile}",
            $"--discovery-key={tls.KeyFile}",
            $"--discovery-cacert={tls.CAFile}"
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
            using var http = new HttpClient(options.CreateHandler(new(registry.ClientUrl)));
            return await http.GetStringAsync(registry.ClientUrl + "/health", Token);
        }

        Assert.Contains("true", await HealthAsync(tls), StringComparison.Ordinal);
        Assert.Contains(
            "true",
            await HealthAsync(tls with { CAFile = "", InsecureSkipVerify = true }),
            StringComparison.Ordinal
        );
        await Assert.ThrowsAsync<HttpRequestException>(() => HealthAsync(tls with { CAFile = "" }));
        await Assert.ThrowsAsync<HttpRequestException>(() => HealthAsync(tls with { CertFile = "", KeyFile = "" }));
        Assert.Equal(
            "--discovery-cacert /nowhere: no such file",
            Assert
                .Throws<ConfigurationException>(() =>
                    (tls with { CAFile = "/nowhere" }).CreateHandler(new(registry.ClientUrl))
                )
                .Message
        );
    }

    [Fact]
    public async Task An_unregistered_discovery_token_produces_a_single_line_error()
    {
        await using var registry = await MemberProcess.StartSingleAsync();
        var (code, error) = await FailAsync($"--discovery-endpoints={registry.ClientUrl}", "--discovery-token=t2");
        Assert.Equal(1, code);
        Assert.Matches(
            "^store: discovery: size key not found.*/_etcd/registry/t2/_config/size",
            Assert.Single(error.TrimEnd().Split('\n'))
        );
    }

    [Fact]
    public async Task SRV_records_list_the_endpoints_for_clients()
    {
        using var dns = new FakeDnsServer(
            new()
            {
                ["_etcd-client-ssl-db._tcp.example.test"] = [(1, 2379, "a.example.test"), (2, 2379, "badexample.test")],
                ["_etcd-client-db._tcp.example.test"] = [(1, 4001, "b.example.test")],
            }
        );
        var discovery = new EndpointDiscovery(new SrvResolver([dns.EndPoint]), "example.test", "db");
        Assert.Equal(
            ["https://a.example.test:2379", "https://badexample.test:2379", "http://b.example.test:4001"],
            await discovery.FindAsync(allowInsecure: true, Token)
        );
        Assert.Equal(["https://a.example.test:2379"], await discovery.FindAsync(allowInsecure: false, Token));
    }

    [Fact]
    public async Task SRV_records_list_the_members_and_the_local_member_finds_its_own_record()
    {
        using var dns = new FakeDnsServer(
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
        // A relative name is completed with the search domains, as configured in /etc/resolv.conf.
        var resolverWithSearchDomains = new SrvResolver([dns.EndPoint], "elsewhere.test", "test");
        var found = await new SrvDiscovery(new("example", "db"), self, resolverWithSearchDomains).FindAsync(Token);
        Assert.Equal(members.Select(member => member.Name), found.Select(member => member.Name));

        var unlisted = new InitialMember("two", ["http://127.0.0.9:2380"]);
        var notListed = await Assert.ThrowsAsync<BootException>(() =>
            new SrvDiscovery(new("example.test", "db"), unlisted, new([dns.EndPoint])).FindAsync(Token)
        );
        Assert.Contains(
            "SRV records (http://127.0.0.1:2380, http://127.0.0.2:2380, http://127.0.0.3:2380)",
            notListed.Message,
            StringComparison.Ordinal
        );
        var noRecords = await Assert.ThrowsAsync<BootException>(() =>
            new SrvDiscovery(new("nowhere.test", ""), self, new([dns.EndPoint])).FindAsync(Token)
        );
        Assert.Matches(
            @"^error querying DNS SRV records: .*_etcd-server-ssl\._tcp\.nowhere\.test"
                + @" .*_etcd-server\._tcp\.nowhere\.test .*--discovery-srv$",
            noRecords.Message
        );
    }

    /// <summary>
    /// The error must report the name server failure. The configured name may be correct, even though the fallback
    /// lookups in the search domains from /etc/resolv.conf found no records.
    /// </summary>
    [Fact]
    public async Task The_error_names_the_failed_name_server_when_no_SRV_records_are_found()
    {
        using var dns = new FakeDnsServer([]);
        var self = new InitialMember("one", ["http://127.0.0.1:2380"]);
        var records = new SrvResolver([dns.EndPoint], "test");
        var failure = await Assert.ThrowsAsync<BootException>(() =>
            new SrvDiscovery(new($"example.{FakeDnsServer.FailingDomain}", ""), self, records).FindAsync(Token)
        );
        Assert.Contains("--discovery-srv", failure.Message, StringComparison.Ordinal);
        Assert.Contains(
            $"_etcd-server-ssl._tcp.example.{FakeDnsServer.FailingDomain}: {dns.EndPoint}: ",
            failure.Message,
            StringComparison.Ordinal
        );
        Assert.EndsWith("error 2", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_malformed_DNS_response_produces_a_single_line_error()
    {
        byte[] truncatedLabel = [9];
        var error = await Assert.ThrowsAsync<IOException>(() => FindWithTargetAsync(truncatedLabel));
        Assert.Matches(@"\Alooking up a\.b: \S+: the response is malformed\z", error.Message);
    }

    [Fact]
    public async Task An_SRV_record_whose_target_is_a_pointer_to_itself_is_ignored() =>
        Assert.Empty(await FindWithTargetAsync([0xC0, 39]));

    /// <summary>Looks up a name on a server that responds with one SRV record.</summary>
    /// <param name="target">The encoded name in the record.</param>
    static async Task<SrvTarget[]> FindWithTargetAsync(byte[] target)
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
        return [.. await lookup];
    }

    /// <summary>
    /// As in etcd, a member that joins a running cluster can find its peers through SRV records. A discovery token
    /// lists only the initial members.
    /// </summary>
    [Theory]
    [InlineData("store: error querying DNS SRV records: ", "--discovery-srv=nowhere.invalid")]
    [InlineData(
        "store: --discovery-token can only bootstrap",
        "--discovery-endpoints=http://127.0.0.1:1",
        "--discovery-token=t"
    )]
    public async Task Joining_an_existing_cluster_can_use_SRV_records_but_not_a_discovery_token(
        string expected,
        params string[] flags
    )
    {
        var (code, error) = await FailAsync([
            $"--listen-peer-urls=http://127.0.0.1:{Ports.Allocate()}",
            "--initial-cluster-state=existing",
            .. flags,
        ]);
        Assert.Equal(1, code);
        Assert.StartsWith(expected, error, StringComparison.Ordinal);
    }

    /// <summary>
    /// Runs a member that is expected to fail at startup, and returns its exit code and standard error.
    /// </summary>
    static async Task<(int Code, string Error)> FailAsync(params string[] flags)
    {
        var directory = Directory.CreateTempSubdirectory("store-discovery-").FullName;
        var (code, _, error) = await Commands.RunAsync(
            Binaries.Store,
            [
                $"--data-dir={directory}",
                "--log-level=error",
                $"--listen-client-urls=http://127.0.0.1:{Ports.Allocate()}",
                "--advertise-client-urls=http://127.0.0.1:1",
                .. flags,
            ],
            null,
            Token
        );
        Directory.Delete(directory, recursive: true);
        return (code, error);
    }

    [Theory]
    [InlineData(
        "multiple discovery or bootstrap flags are set. Choose one of \"initial-cluster\", \"discovery\","
            + " \"discovery-endpoints\" or \"discovery-srv\"",
        "--discovery-srv=x",
        "--initial-cluster=default=http://localhost:2380"
    )]
    [InlineData("--discovery-endpoints requires --discovery-token", "--discovery-endpoints=http://127.0.0.1:1")]
    [InlineData("--discovery-token requires --discovery-endpoints", "--discovery-token=t")]
    [InlineData(
        "--discovery-cert and --discovery-key must be specified together",
        "--discovery-endpoints=http://127.0.0.1:1",
        "--discovery-token=t",
        "--discovery-cert=c.crt"
    )]
    public void Inconsistent_discovery_flags_are_rejected(string expected, params string[] arguments) =>
        Assert.Equal(expected, Assert.IsType<CommandLine.Invalid>(CommandLine.Parse(arguments, _ => null)).Message);
}
