using System.Net;
using System.Net.Sockets;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Tests listeners other than a single TCP port, and output locations other than the data directory.</summary>
[Tier2]
public sealed class ListeningTests : IDisposable
{
    readonly string directory = Directory.CreateTempSubdirectory("store-listening-").FullName;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_member_listens_on_a_Unix_socket_even_if_a_killed_process_left_the_socket_file_behind()
    {
        var file = Path.Combine(directory, "store.sock");
        string[] flags = [$"--listen-client-urls=unix://{file}", $"--advertise-client-urls=unix://{file}"];
        await (await MemberProcess.StartSingleAsync(flags)).DisposeAsync();
        Assert.True(File.Exists(file));
        Assert.Contains("Connection refused", RunClient().Error, StringComparison.Ordinal);
        await using var store = await MemberProcess.StartSingleAsync(flags);
        RunClient().Succeeded();
        ShellResult RunClient() => Shell.Run(Binaries.Store, "upgrade", "check", $"--endpoints=unix://{file}");
        using var http = new HttpClient(
            new SocketsHttpHandler
            {
                ConnectCallback = async (_, cancellationToken) =>
                {
                    var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                    await socket.ConnectAsync(new UnixDomainSocketEndPoint(file), cancellationToken);
                    return new NetworkStream(socket, ownsSocket: true);
                },
            }
        );
        Assert.Contains(
            "\"health\":\"true\"",
            await http.GetStringAsync("http://localhost/health", Token),
            StringComparison.Ordinal
        );

        var (code, _, error) = await Commands.RunAsync(
            Binaries.Store,
            [$"--data-dir={directory}/other", "--log-level=error", .. flags],
            null,
            Token
        );
        Assert.Equal(2, code);
        var line = Assert.Single(error.TrimEnd().Split('\n'));
        Assert.StartsWith($"store: listen unix {file}: bind: address already in use", line, StringComparison.Ordinal);
        Assert.Contains("--listen-client-urls", line, StringComparison.Ordinal);
    }

    /// <summary>The operator sets these flags on every member, regardless of the IP family of the cluster.</summary>
    [Fact]
    public async Task A_member_that_listens_on_the_IPv4_wildcard_address_also_accepts_IPv6_connections()
    {
        Prerequisite.RequireTier2("IPv6");
        var (client, peer, metrics) = (Ports.Allocate(), Ports.Allocate(), Ports.Allocate());
        await using var store = await MemberProcess.StartSingleAsync(
            $"--listen-client-urls=http://0.0.0.0:{client}",
            $"--listen-peer-urls=http://0.0.0.0:{peer}",
            $"--listen-metrics-urls=http://0.0.0.0:{metrics}"
        );
        using var http = new HttpClient();
        foreach (var host in new[] { "[::1]", "127.0.0.1" })
        foreach (var path in new[] { $"{client}/version", $"{peer}/version", $"{metrics}/health" })
            Assert.NotEmpty(await http.GetStringAsync($"http://{host}:{path}", Token));
    }

    /// <summary>
    /// Without keepalives, a NAT gateway on the path drops an idle watch connection, and the client waits forever.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task TCP_keepalive_probes_start_after_a_connection_is_idle_for_30_seconds(bool reusePort)
    {
        var (peer, metrics) = (Ports.Allocate(), Ports.Allocate());
        await using var store = await MemberProcess.StartSingleAsync(
            $"--socket-reuse-port={reusePort}",
            $"--listen-peer-urls=http://127.0.0.1:{peer}",
            $"--listen-metrics-urls=http://127.0.0.1:{metrics}"
        );
        foreach (var port in new[] { store.ClientPort, peer, metrics })
        {
            using var client = new TcpClient();
            await client.ConnectAsync(IPAddress.Loopback, port, Token);
            var from = ((IPEndPoint)client.Client.LocalEndPoint!).Port;
            var accepted = (
                await Wait.ForAsync(() => Task.FromResult(Established(port, from)), row => row is not null)
            )!;
            // The field contains the timer type (2 is keepalive) and the time until it expires, in hundredths of a
            // second.
            Assert.Matches("^02:00000[0-9A-B]..$", accepted[5]);
        }

        static string[]? Established(int port, int from) =>
            File.ReadLines("/proc/net/tcp")
                .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
                .FirstOrDefault(fields =>
                    fields[1].EndsWith($":{port:X4}", StringComparison.Ordinal)
                    && fields[2].EndsWith($":{from:X4}", StringComparison.Ordinal)
                    && fields[3] == "01"
                );
    }

    [Fact]
    public async Task Members_on_one_machine_communicate_over_Unix_sockets()
    {
        await using var cluster = LoopbackCluster.Create(Product.Store, 3);
        string UrlOf(MemberProcess member) => $"unix://{directory}/{member.Name}.sock";
        var all = string.Join(',', cluster.Members.Select(member => $"{member.Name}={UrlOf(member)}"));
        foreach (var member in cluster.Members)
            member.Start(Flags(member));
        await cluster.WaitUntilReadyAsync(Token);
        // The killed member leaves its socket file behind.
        cluster[2].Kill();
        cluster[2].Start(Flags(cluster[2]));
        await cluster[2].WaitUntilReadyAsync(Token);
        var members = await new Cluster.ClusterClient(cluster[2].Channel).MemberListAsync(
            new(),
            cancellationToken: Token
        );
        Assert.Equal(
            cluster.Members.Select(UrlOf).Order(StringComparer.Ordinal),
            members.Members.SelectMany(member => member.PeerURLs).Order(StringComparer.Ordinal)
        );

        string[] Flags(MemberProcess member) =>
            [
                $"--listen-peer-urls={UrlOf(member)}",
                $"--initial-advertise-peer-urls={UrlOf(member)}",
                $"--initial-cluster={all}",
            ];
    }

    [Fact]
    public async Task HTTP_and_gRPC_use_separate_ports_when_client_HTTP_URLs_are_set()
    {
        var plain = $"http://127.0.0.1:{Ports.Allocate()}";
        await using var store = await MemberProcess.StartSingleAsync($"--listen-client-http-urls={plain}");
        using var http = new HttpClient();
        Assert.Contains(
            "\"etcdserver\"",
            await http.GetStringAsync(plain + "/version", Token),
            StringComparison.Ordinal
        );
        Assert.Equal(HttpStatusCode.NotFound, (await http.GetAsync(store.ClientUrl + "/version", Token)).StatusCode);
        Assert.Equal("", await StatusAsync(store.ClientUrl));
        Assert.Matches("^gRPC .*--listen-client-http-urls", await StatusAsync(plain));

        static async Task<string> StatusAsync(string url)
        {
            using var channel = Grpc.Net.Client.GrpcChannel.ForAddress(url);
            try
            {
                await new Protocol.Etcdserverpb.Maintenance.MaintenanceClient(channel).StatusAsync(
                    new(),
                    cancellationToken: Token
                );
                return "";
            }
            catch (Grpc.Core.RpcException exception)
            {
                return exception.Status.Detail;
            }
        }
    }

    [Fact]
    public async Task The_WAL_directory_and_the_log_file_are_written_to_the_configured_paths()
    {
        var (wal, log) = (Path.Combine(directory, "wal"), Path.Combine(directory, "lines", "store.log"));
        await using var store = await MemberProcess.StartSingleAsync(
            $"--wal-dir={wal}",
            $"--log-outputs=stderr,{log}",
            "--enable-log-rotation"
        );
        Assert.NotEmpty(Directory.GetFiles(wal, "*.wal"));
        Assert.False(Directory.Exists(Path.Combine(store.DataDirectory, "member", "wal")));

        // Read the file after the process exits, because each line, including the readiness line that the test waits
        // for, is written to stderr before it is written to the file.
        Assert.Equal(0, await store.StopAsync());
        Assert.Contains("ready to serve client requests", File.ReadAllText(log), StringComparison.Ordinal);
        var (code, _, error) = await Commands.RunAsync(
            Binaries.Store,
            [$"--name=one", $"--data-dir={store.DataDirectory}", "--log-level=error"],
            null,
            Token
        );
        Assert.Equal(2, code);
        Assert.Contains($"--wal-dir {wal}", error, StringComparison.Ordinal);
    }

    public void Dispose() => Directory.Delete(directory, recursive: true);
}
