using System.Net;
using System.Net.Sockets;
using System.Text;
using Operator.Cli.Tunnel;
using Xunit;

namespace Operator.Tests;

public sealed class ConsoleProxyTests
{
    static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("Sec-Fetch-Site", "same-origin", true)]
    [InlineData("Sec-Fetch-Site", "same-site", false)]
    [InlineData("Sec-Fetch-Site", "cross-site", false)]
    [InlineData("Origin", "http://127.0.0.1:1", false)]
    [InlineData("Origin", "null", false)]
    [InlineData("Host", "rebound.example", false)]
    public async Task Only_the_consoles_own_page_reaches_the_member(string header, string value, bool isForwarded)
    {
        using var proxy = Serve();
        using var browser = new HttpClient();
        Assert.Equal("member", await browser.GetStringAsync(proxy.Link, Stop));
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(new Uri(proxy.Link), "/v3/kv/range"));
        request.Headers.Add(header, value);
        using var response = await browser.SendAsync(request, Stop);
        Assert.Equal(isForwarded, await response.Content.ReadAsStringAsync(Stop) == "member");
    }

    [Fact]
    public async Task The_link_admits_one_browser()
    {
        using var proxy = Serve();
        using HttpClient first = new(),
            second = new();
        Assert.Equal(HttpStatusCode.Forbidden, (await second.GetAsync(proxy.Link.Split('?')[0], Stop)).StatusCode);
        Assert.Equal("member", await first.GetStringAsync(proxy.Link, Stop));
        Assert.Equal(HttpStatusCode.Forbidden, (await second.GetAsync(proxy.Link, Stop)).StatusCode);
        Assert.Equal("member", await first.GetStringAsync(proxy.Link, Stop));
    }

    [Fact]
    public async Task A_page_cannot_reach_other_origins_whatever_policy_the_member_sends()
    {
        using var proxy = Serve();
        using var browser = new HttpClient();
        using var response = await browser.GetAsync(proxy.Link, Stop);
        var policy = Assert.Single(response.Headers.GetValues("Content-Security-Policy"));
        Assert.StartsWith("default-src 'none';", policy, StringComparison.Ordinal);
    }

    static ConsoleProxy Serve()
    {
        var proxy = new ConsoleProxy(ConnectAsync);
        _ = proxy.ServeAsync(Stop);
        return proxy;
    }

    /// <summary>A connection to a server that responds to every GET.</summary>
    static async Task<Stream> ConnectAsync(CancellationToken cancellation)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var client = new TcpClient();
        await client.ConnectAsync((IPEndPoint)listener.LocalEndpoint, cancellation);
        _ = RespondAsync(await listener.AcceptTcpClientAsync(cancellation));
        return client.GetStream();

        async Task RespondAsync(TcpClient server)
        {
            using var reader = new StreamReader(server.GetStream());
            while (await reader.ReadLineAsync(cancellation) is { } line)
            {
                if (line.Length == 0)
                    await server.Client.SendAsync(
                        Encoding.ASCII.GetBytes("HTTP/1.1 200 OK\r\nContent-Length: 6\r\n\r\nmember"),
                        cancellation
                    );
            }
        }
    }
}
