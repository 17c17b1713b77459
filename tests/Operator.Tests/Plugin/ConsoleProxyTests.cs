using System.Net;
using System.Net.Sockets;
using System.Text;
using Operator.Cli.Tunnel;
using Xunit;

namespace Operator.Tests;

public sealed class ConsoleProxyTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("Sec-Fetch-Site", "same-origin", true)]
    [InlineData("Sec-Fetch-Site", "same-site", false)]
    [InlineData("Sec-Fetch-Site", "cross-site", false)]
    [InlineData("Origin", "http://127.0.0.1:1", false)]
    [InlineData("Origin", "null", false)]
    [InlineData("Host", "rebound.example", false)]
    public async Task Only_same_origin_requests_from_the_console_are_forwarded_to_the_member(
        string header,
        string value,
        bool isForwarded
    )
    {
        using var proxy = Serve();
        using var browser = new HttpClient();
        Assert.Equal("member", await browser.GetStringAsync(proxy.Link, Cancellation));
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(new Uri(proxy.Link), "/v3/kv/range"));
        request.Headers.Add(header, value);
        using var response = await browser.SendAsync(request, Cancellation);
        Assert.Equal(isForwarded, await response.Content.ReadAsStringAsync(Cancellation) == "member");
    }

    [Fact]
    public async Task The_console_link_works_for_only_one_browser()
    {
        using var proxy = Serve();
        using HttpClient first = new(),
            second = new();
        Assert.Equal(
            HttpStatusCode.Forbidden,
            (await second.GetAsync(proxy.Link.Split('?')[0], Cancellation)).StatusCode
        );
        Assert.Equal("member", await first.GetStringAsync(proxy.Link, Cancellation));
        Assert.Equal(HttpStatusCode.Forbidden, (await second.GetAsync(proxy.Link, Cancellation)).StatusCode);
        Assert.Equal("member", await first.GetStringAsync(proxy.Link, Cancellation));
    }

    [Fact]
    public async Task The_proxy_sets_a_Content_Security_Policy_that_blocks_other_origins()
    {
        using var proxy = Serve();
        using var browser = new HttpClient();
        using var response = await browser.GetAsync(proxy.Link, Cancellation);
        var policy = Assert.Single(response.Headers.GetValues("Content-Security-Policy"));
        Assert.StartsWith("default-src 'none';", policy, StringComparison.Ordinal);
    }

    static ConsoleProxy Serve()
    {
        var proxy = new ConsoleProxy(ConnectAsync);
        _ = proxy.ServeAsync(Cancellation);
        return proxy;
    }

    /// <summary>Opens a connection to a server that responds to every GET request.</summary>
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
