using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Store.Config;
using Store.Net.Dialing;
using Xunit;

namespace Store.Server.Tests;

[Tier2]
public sealed class NetworkFlagTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>
    /// Follows etcd's rule, which skips host names, loopback addresses and unspecified addresses. IPv4 precedes IPv6
    /// because the URLs are sorted.
    /// </summary>
    [Theory]
    [InlineData("https://192.168.100.110:2380", "192.168.100.110")]
    [InlineData("https://host.example:2380,https://192.168.100.110:2380", "192.168.100.110")]
    [InlineData("https://[2001:db8::7334]:2380,https://192.168.100.110:2380", "192.168.100.110")]
    [InlineData("https://host.example:2380,https://[2001:db8::7334]:2380", "2001:db8::7334")]
    [InlineData("http://localhost:2380", null)]
    [InlineData("http://127.0.0.1:2380", null)]
    [InlineData("http://[::1]:2380", null)]
    [InlineData("http://0.0.0.0:2380", null)]
    [InlineData("http://[::]:2380", null)]
    public void The_local_address_is_the_first_routable_IP_address_in_the_advertised_peer_URLs(
        string advertised,
        string? expected
    )
    {
        foreach (
            var flag in (string[])
                [
                    "--set-member-localaddr",
                    "--experimental-set-member-localaddr",
                    "--feature-gates=SetMemberLocalAddr=true",
                ]
        )
            Assert.Equal(expected, LocalAddress(flag)?.ToString());
        Assert.Null(LocalAddress("--set-member-localaddr=false"));

        IPAddress? LocalAddress(string flag) =>
            Assert
                .IsType<CommandLine.Serve>(
                    CommandLine.Parse(
                        [
                            flag,
                            $"--initial-advertise-peer-urls={advertised}",
                            "--peer-auto-tls",
                            "--initial-cluster="
                                + string.Join(',', advertised.Split(',').Select(url => "default=" + url)),
                        ],
                        _ => null
                    )
                )
                .Options.PeerLocalAddress;
    }

    /// <summary>
    /// As in etcd, the host address is used when the member listens on 0.0.0.0 and advertises the default URL. It does
    /// not matter whether the default URL was specified explicitly.
    /// </summary>
    [Theory]
    [InlineData(true, "http://0.0.0.0:7", "http://localhost:2379")]
    [InlineData(false, "http://0.0.0.0:7", "http://127.0.0.1:2379")]
    [InlineData(false, "http://127.0.0.1:7", "http://localhost:2379")]
    public void A_member_that_listens_on_all_interfaces_advertises_its_host_address_instead_of_localhost(
        bool expected,
        string listening,
        string advertised
    )
    {
        var options = Assert
            .IsType<CommandLine.Serve>(
                CommandLine.Parse(
                    [
                        $"--listen-client-urls={listening}",
                        $"--advertise-client-urls={advertised}",
                        $"--listen-peer-urls={listening}",
                        $"--initial-advertise-peer-urls={advertised.Replace("2379", "2380", StringComparison.Ordinal)}",
                    ],
                    _ => null
                )
            )
            .Options;
        // A machine without a default route has no default host address.
        var host = expected ? DefaultHost.Find() : null;
        Assert.Equal(host, options.DefaultHost);
        Assert.Equal([host is null ? advertised : $"http://{host}:7"], options.AdvertiseClientUrls);
        if (host is not null)
            Assert.Equal([$"http://{host}:7"], options.InitialCluster[0].PeerUrls);
    }

    [Fact]
    public async Task Peer_connections_originate_from_the_configured_local_address()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var dialing = new HttpDialer(null, IPAddress.Parse("127.0.0.2"), NullLogger.Instance);
        var url = new Uri($"http://{listener.LocalEndpoint}");
        using var client = new HttpClient(dialing.CreateHandler(url));
        _ = client.GetAsync(url, Token);
        using var accepted = await listener.AcceptSocketAsync(Token);
        Assert.Equal("127.0.0.2", ((IPEndPoint)accepted.RemoteEndPoint!).Address.ToString());
    }

    [Fact]
    public async Task A_local_address_that_does_not_belong_to_this_machine_is_rejected()
    {
        const string url = "http://192.0.2.7:2380";
        var (code, _, error) = await Commands.RunAsync(
            Binaries.Store,
            [
                "--set-member-localaddr",
                $"--initial-advertise-peer-urls={url}",
                $"--initial-cluster=default={url}",
                "--log-level=error",
                $"--data-dir={Path.Combine(Path.GetTempPath(), Path.GetRandomFileName())}",
                $"--listen-client-urls=http://127.0.0.1:{Ports.Allocate()}",
                "--advertise-client-urls=http://127.0.0.1:1",
            ],
            null,
            Token
        );
        Assert.Equal(2, code);
        var line = Assert.Single(error.TrimEnd().Split('\n'));
        Assert.StartsWith("store: --set-member-localaddr: 192.0.2.7", line, StringComparison.Ordinal);
        Assert.Contains("--initial-advertise-peer-urls", line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Two_processes_can_share_ports_with_socket_reuse_port_and_a_third_without_it_fails()
    {
        var (url, peer) = ($"http://127.0.0.1:{Ports.Allocate()}", $"http://127.0.0.1:{Ports.Allocate()}");
        string[] ports =
        [
            $"--listen-client-urls={url}",
            $"--advertise-client-urls={url}",
            $"--listen-peer-urls={peer}",
            $"--initial-advertise-peer-urls={peer}",
        ];
        await using var one = await MemberProcess.StartSingleAsync([.. ports, "--socket-reuse-port"]);
        await using (await MemberProcess.StartSingleAsync([.. ports, "--socket-reuse-port"]))
        {
            // Either process may serve each request.
            for (var n = 0; n < 8; n++)
            {
                using var http = new HttpClient();
                Assert.Contains(
                    "\"health\":\"true\"",
                    await http.GetStringAsync(url + "/health", Token),
                    StringComparison.Ordinal
                );
            }
        }

        var (code, _, error) = await Commands.RunAsync(
            Binaries.Store,
            [.. ports, $"--data-dir={one.DataDirectory}-alone", "--log-level=error"],
            null,
            Token
        );
        Assert.Equal(2, code);
        var line = Assert.Single(error.TrimEnd().Split('\n'));
        Assert.StartsWith(
            $"store: listen tcp {url["http://".Length..]}: bind: address already in use",
            line,
            StringComparison.Ordinal
        );
        Assert.Contains("--listen-client-urls", line, StringComparison.Ordinal);
    }
}
