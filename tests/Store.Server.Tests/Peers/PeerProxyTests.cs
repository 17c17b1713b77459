using System.Diagnostics;
using System.Net.Sockets;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Store.Net.Dialing;
using Store.Node.Peers;
using Store.Protocol.Etcdserverpb;
using Store.Tls;
using Xunit;
using static Store.Server.Tests.NodeCluster;

namespace Store.Server.Tests;

/// <summary>Tests peer connections through real HTTP proxies.</summary>
[Tier2]
public sealed class PeerProxyTests : IDisposable
{
    const string PassUpgrades = """
        proxy_http_version 1.1;
        proxy_set_header Upgrade $http_upgrade;
        proxy_set_header Connection upgrade;
        """;

    readonly string directory = Directory.CreateTempSubdirectory("proxy-").FullName;
    Process? proxy;

    [Fact]
    public async Task A_cluster_bootstraps_behind_a_reverse_proxy()
    {
        await using var cluster = await StartBehindNginxAsync(PassUpgrades);
        foreach (var member in cluster.Members)
        {
            await member.WaitUntilReadyAsync(Cancellation, TimeSpan.FromSeconds(40));
            var put = new PutRequest { Key = ByteString.CopyFrom(1), Value = ByteString.CopyFrom(new byte[1 << 20]) };
            await new KV.KVClient(member.Channel).PutAsync(put, cancellationToken: Cancellation);
        }
    }

    [Fact]
    public async Task A_proxy_that_does_not_pass_WebSocket_upgrades_is_reported_in_the_log()
    {
        await using var cluster = await StartBehindNginxAsync("");
        var expected = $"{cluster[1].PeerUrl} responded with status 426";
        await Wait.UntilAsync(
            () => cluster[0].Log().Contains(expected, StringComparison.Ordinal),
            description: expected
        );
        Assert.Contains("WebSocket upgrades", cluster[0].Log(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_peer_is_dialed_through_the_forward_proxy_configured_in_the_environment()
    {
        var port = Ports.Allocate();
        await StartAsync("tinyproxy", ["-d", "-c"], $"Port {port}\nListen 127.0.0.1\nBasicAuth user secret\n", port);
        await using var cluster = await NodeCluster.StartAsync(2);
        var self = cluster[0].Identity;
        // Loopback addresses are never proxied, so use 0.0.0.0, which reaches the same host.
        var url = cluster.Url(0).Replace("127.0.0.1", "0.0.0.0", StringComparison.Ordinal);

        var (stream, response) = await DialAsync($"http://user:secret@127.0.0.1:{port}");
        await using var connection = stream;
        Assert.Equal(HandshakeResult.Accepted, response.Result);
        var denied = await Assert.ThrowsAsync<IOException>(() => DialAsync($"127.0.0.1:{port}"));
        Assert.Contains("user and password in the URL in HTTP_PROXY", denied.Message, StringComparison.Ordinal);

        Task<DialResult> DialAsync(string variable)
        {
            var proxies = ProxyRules.Read(name => name == "http_proxy" ? variable : null);
            var tls = new HttpDialer(null, from: null, NullLogger.Instance) { Proxies = proxies };
            return new PeerDialer(self.ClusterId, cluster[1].Identity.MemberId, [], tls).DialAsync(
                url,
                self.MemberId,
                PeerChannel.Requests,
                Cancellation
            );
        }
    }

    async Task<LoopbackCluster> StartBehindNginxAsync(string settings)
    {
        var cluster = LoopbackCluster.Create(Product.Store, 2);
        var backendUrls = cluster.Members.ToDictionary(member => member, _ => $"http://127.0.0.1:{Ports.Allocate()}");
        var servers = backendUrls.Select(each =>
            $"server {{ listen 127.0.0.1:{each.Key.PeerPort}; location / {{ proxy_pass {each.Value}; {settings} }} }}"
        );
        string[] temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
        var configuration = $$"""
            daemon off; master_process off; pid {{directory}}/pid; events {}
            http {
              access_log off;
              {{string.Concat(temporary.Select(kind => $"{kind}_temp_path {directory};"))}}
              {{string.Concat(servers)}}
            }
            """;
        var program = File.Exists("/usr/sbin/nginx") ? "/usr/sbin/nginx" : "nginx";
        await StartAsync(program, ["-e", $"{directory}/log", "-c"], configuration, cluster[0].PeerPort);
        foreach (var (member, url) in backendUrls)
            member.Start($"--listen-peer-urls={url}");
        return cluster;
    }

    async Task StartAsync(string program, string[] arguments, string configuration, int port)
    {
        var file = Path.Combine(directory, "configuration");
        await File.WriteAllTextAsync(file, configuration, Cancellation);
        proxy = Shell.Start(new(program, [.. arguments, file]) { RedirectStandardOutput = true });
        await Wait.UntilAsync(() => IsListening(port), description: $"{program} is listening");
    }

    static bool IsListening(int port)
    {
        try
        {
            using var client = new TcpClient("127.0.0.1", port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    public void Dispose()
    {
        proxy?.Kill();
        proxy?.WaitForExit();
        proxy?.Dispose();
        Directory.Delete(directory, recursive: true);
    }
}
