using System.Net;
using System.Net.Sockets;
using LocalCluster;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Where a member may listen besides one TCP port, and write besides one folder.</summary>
public sealed class ListeningTests : IDisposable
{
    readonly string folder = Directory.CreateTempSubdirectory("store-listening-").FullName;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Clients_come_over_a_unix_socket_also_when_a_killed_process_has_left_its_file()
    {
        var file = Path.Combine(folder, "store.sock");
        string[] flags = [$"--listen-client-urls=unix://{file}", $"--advertise-client-urls=unix://{file}"];
        await (await StoreUnderTest.StartAsync(Token, flags)).DisposeAsync();
        Assert.True(File.Exists(file));
        await using var store = await StoreUnderTest.StartAsync(Token, flags);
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

        var (code, _, error) = await StoreUnderTest.RunAsync(
            StoreUnderTest.Executable,
            [$"--data-dir={folder}/other", "--log-level=error", .. flags],
            null,
            Token
        );
        Assert.Equal(
            (
                2,
                $"store: listen unix {file}: bind: address already in use; stop the process that holds it or"
                    + " change --listen-client-urls\n"
            ),
            (code, error)
        );
    }

    /// <summary>The operator gives every member these flags, wherever it runs.</summary>
    [Fact]
    public async Task A_pod_has_IPv6_alone_and_listens_there_as_on_IPv4()
    {
        Assert.SkipUnless(Socket.OSSupportsIPv6, "this machine has no IPv6");
        var (client, peer, metrics) = (Ports.Take(), Ports.Take(), Ports.Take());
        await using var store = await StoreUnderTest.StartAsync(
            Token,
            $"--listen-client-urls=http://0.0.0.0:{client}",
            $"--listen-peer-urls=http://0.0.0.0:{peer}",
            $"--listen-metrics-urls=http://0.0.0.0:{metrics}"
        );
        using var http = new HttpClient();
        foreach (var host in new[] { "[::1]", "127.0.0.1" })
        foreach (var path in new[] { $"{client}/version", $"{peer}/version", $"{metrics}/health" })
            Assert.NotEmpty(await http.GetStringAsync($"http://{host}:{path}", Token));
    }

    /// <summary>Else a gateway on the way forgets a watch that is silent, and its client waits for ever.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task TCP_looks_after_connections_that_are_silent_for_half_a_minute(bool sharesPorts)
    {
        var (peer, metrics) = (Ports.Take(), Ports.Take());
        await using var store = await StoreUnderTest.StartAsync(
            Token,
            $"--socket-reuse-port={sharesPorts}",
            $"--listen-peer-urls=http://127.0.0.1:{peer}",
            $"--listen-metrics-urls=http://127.0.0.1:{metrics}"
        );
        foreach (var port in new[] { store.ClientPort, peer, metrics })
        {
            using var client = new TcpClient();
            await client.ConnectAsync(IPAddress.Loopback, port, Token);
            var from = ((IPEndPoint)client.Client.LocalEndPoint!).Port;
            string[]? accepted;
            while ((accepted = Established(port, from)) is null)
                await Task.Delay(10, Token);
            // The timer that keeps alive (2), and when it is due in hundredths of a second.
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
    public async Task Members_of_one_machine_speak_over_files()
    {
        await using var cluster = LoopbackCluster.Create(Product.Store, 3);
        string UrlOf(MemberProcess member) => $"unix://{folder}/{member.Name}.sock";
        var all = string.Join(',', cluster.Members.Select(member => $"{member.Name}={UrlOf(member)}"));
        foreach (var member in cluster.Members)
            member.Start(Flags(member));
        await cluster.WaitUntilReadyAsync(Token);
        // A killed one has left its file.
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
    public async Task Plain_HTTP_and_gRPC_have_ports_of_their_own_when_told_so()
    {
        var plain = $"http://127.0.0.1:{Ports.Take()}";
        await using var store = await StoreUnderTest.StartAsync(Token, $"--listen-client-http-urls={plain}");
        using var http = new HttpClient();
        Assert.Contains(
            "\"etcdserver\"",
            await http.GetStringAsync(plain + "/version", Token),
            StringComparison.Ordinal
        );
        Assert.Equal(HttpStatusCode.NotFound, (await http.GetAsync(store.Url + "/version", Token)).StatusCode);
        Assert.Equal("", await StatusAsync(store.Url));
        Assert.StartsWith(
            "no gRPC is served at --listen-client-http-urls",
            await StatusAsync(plain),
            StringComparison.Ordinal
        );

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
    public async Task The_log_lies_in_its_own_folder_and_lines_in_their_own_file()
    {
        var (wal, log) = (Path.Combine(folder, "wal"), Path.Combine(folder, "lines", "store.log"));
        await using var store = await StoreUnderTest.StartAsync(
            Token,
            $"--wal-dir={wal}",
            $"--log-outputs=stderr,{log}",
            "--enable-log-rotation"
        );
        Assert.NotEmpty(Directory.GetFiles(wal, "*.wal"));
        Assert.False(Directory.Exists(Path.Combine(store.Folder, "member", "wal")));

        // Read once the process has ended: a line, the one the test waits for too, goes to stderr before it goes to the
        // file.
        Assert.Equal(0, await store.StopAsync(Token));
        Assert.Contains("ready to serve client requests", File.ReadAllText(log), StringComparison.Ordinal);
        var (code, _, error) = await StoreUnderTest.RunAsync(
            StoreUnderTest.Executable,
            [$"--name=one", $"--data-dir={store.Folder}", "--log-level=error"],
            null,
            Token
        );
        Assert.Equal(2, code);
        Assert.Contains($"start the member with --wal-dir {wal}", error, StringComparison.Ordinal);
    }

    public void Dispose() => Directory.Delete(folder, recursive: true);
}
