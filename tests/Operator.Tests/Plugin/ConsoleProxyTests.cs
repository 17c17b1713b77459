using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using Operator.Cli.Tunnel;
using Store.WebConsole;
using Xunit;

namespace Operator.Tests;

public sealed class ConsoleProxyTests : IDisposable
{
    GatewayForwarder? member;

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
        await using var proxy = await ServeAsync();
        using var browser = new HttpClient();
        Assert.True(await OpenAsync(browser, proxy));
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(proxy.Link, "/v3/kv/range"));
        request.Headers.Add(header, value);
        using var response = await browser.SendAsync(request, Cancellation);
        Assert.Equal(isForwarded, await response.Content.ReadAsStringAsync(Cancellation) == "member");
    }

    [Fact]
    public async Task The_console_link_works_for_only_one_browser()
    {
        await using var proxy = await ServeAsync();
        using HttpClient first = new(),
            second = new();
        var data = new Uri(proxy.Link, "/v3/kv/range");
        Assert.Equal(HttpStatusCode.Forbidden, (await first.GetAsync(data, Cancellation)).StatusCode);
        Assert.True(await OpenAsync(first, proxy));
        Assert.False(await OpenAsync(second, proxy));
        Assert.Equal(HttpStatusCode.Forbidden, (await second.GetAsync(data, Cancellation)).StatusCode);
        Assert.Equal("member", await first.GetStringAsync(data, Cancellation));
    }

    [Fact]
    [Tier2]
    public async Task Every_request_on_a_reused_connection_gets_its_own_response()
    {
        await using var proxy = await ServeAsync();
        using var browser = new HttpClient();
        var data = new Uri(proxy.Link, "/v3/kv/range");
        await Parallel.ForAsync(
            0,
            2_000,
            new ParallelOptions { MaxDegreeOfParallelism = 8, CancellationToken = Cancellation },
            async (_, cancellation) =>
            {
                using var response = await browser.PostAsync(data, null, cancellation);
                Assert.Equal(HttpStatusCode.Forbidden, response.StatusCode);
            }
        );
    }

    [Fact]
    public async Task The_proxy_authenticates_as_root_for_the_session_but_not_for_pages()
    {
        await using var proxy = await ServeAsync(rootPassword: "password");
        using var browser = new HttpClient();
        Assert.True(await OpenAsync(browser, proxy));
        Assert.Equal("root", await browser.GetStringAsync(new Uri(proxy.Link, "/metrics"), Cancellation));
        Assert.Equal("member", await browser.GetStringAsync(proxy.Link, Cancellation));
    }

    [Theory]
    [InlineData("/v3/auth/disable")]
    [InlineData("/v3/auth/user/add")]
    [InlineData("/v3/cluster/member/remove")]
    [InlineData("/v3/maintenance/snapshot")]
    [InlineData("/v3beta/kv/range")]
    [InlineData("/v3/kv/range/..%2F..%2Fauth/disable")]
    [InlineData("/console/..%2Fdebug%2Fvars")]
    [InlineData("/debug/vars")]
    public async Task A_path_that_the_console_does_not_use_never_reaches_the_member(string path)
    {
        var connections = 0;
        await using var proxy = await ServeAsync(
            cancellation =>
            {
                Interlocked.Increment(ref connections);
                return ConnectAsync(cancellation);
            },
            rootPassword: "password"
        );
        using var browser = new HttpClient();
        Assert.True(await OpenAsync(browser, proxy));
        var url = new Uri(proxy.Link, path);
        using var posted = await browser.PostAsync(url, content: null, Cancellation);
        using var fetched = await browser.GetAsync(url, Cancellation);
        Assert.Equal(HttpStatusCode.NotFound, posted.StatusCode);
        Assert.Equal(HttpStatusCode.NotFound, fetched.StatusCode);
        Assert.Equal(0, connections);
    }

    [Fact]
    public async Task The_proxy_sets_a_Content_Security_Policy_that_blocks_other_origins()
    {
        await using var proxy = await ServeAsync();
        using var browser = new HttpClient();
        using var response = await browser.GetAsync(proxy.Link, Cancellation);
        var policy = Assert.Single(response.Headers.GetValues("Content-Security-Policy"));
        Assert.StartsWith("default-src 'none';", policy, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_unreachable_member_is_reported_in_the_format_of_the_gateway()
    {
        await using var proxy = await ServeAsync(_ => throw new IOException("the tunnel is closed"));
        using var browser = new HttpClient();
        Assert.True(await OpenAsync(browser, proxy));
        using var response = await browser.PostAsync(new Uri(proxy.Link, "/v3/kv/range"), null, Cancellation);
        var error = JsonNode.Parse(await response.Content.ReadAsStringAsync(Cancellation))!;
        Assert.Equal((HttpStatusCode.ServiceUnavailable, 14), (response.StatusCode, (int)error["code"]!));
        Assert.Contains("the tunnel is closed", (string?)error["message"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_rejected_password_is_not_sent_again()
    {
        var logins = 0;
        await using var proxy = await ServeAsync(token => ConnectAsync(RejectLogin, token), rootPassword: "old");
        using var browser = new HttpClient();
        Assert.True(await OpenAsync(browser, proxy));

        for (var i = 0; i < 3; i++)
            Assert.Equal("member", await browser.GetStringAsync(new Uri(proxy.Link, "/v3/kv/range"), Cancellation));

        Assert.Equal(1, logins);

        (int, string) RejectLogin()
        {
            Interlocked.Increment(ref logins);
            return (400, """{"message":"etcdserver: authentication failed, invalid user ID or password"}""");
        }
    }

    [Theory]
    [InlineData("{", 1, HttpStatusCode.BadRequest)]
    [InlineData("[]", 1, HttpStatusCode.BadRequest)]
    [InlineData(" ", 2_000, HttpStatusCode.RequestEntityTooLarge)]
    public async Task An_invalid_request_for_a_session_does_not_use_up_the_link(
        string text,
        int repetitions,
        HttpStatusCode expected
    )
    {
        await using var proxy = await ServeAsync();
        using var browser = new HttpClient();
        using var body = new StringContent(string.Concat(Enumerable.Repeat(text, repetitions)));
        using var response = await browser.PostAsync(new Uri(proxy.Link, "/local/session"), body, Cancellation);
        Assert.Equal(expected, response.StatusCode);
        Assert.True(await OpenAsync(browser, proxy));
    }

    public void Dispose() => member?.Dispose();

    /// <summary>Exchanges the link's token for a session, as the page does.</summary>
    static async Task<bool> OpenAsync(HttpClient browser, ConsoleListener proxy)
    {
        using var body = new StringContent($$"""{"token":"{{proxy.Link.Query.Split('=')[1]}}"}""");
        using var response = await browser.PostAsync(new Uri(proxy.Link, "/local/session"), body, Cancellation);
        Assert.False(response.Headers.Contains("Set-Cookie"));
        var session = (string?)JsonNode.Parse(await response.Content.ReadAsStringAsync(Cancellation))!["session"];
        browser.DefaultRequestHeaders.Add("Console-Session", session ?? "");
        return session is not null;
    }

    Task<ConsoleListener> ServeAsync(Func<CancellationToken, Task<Stream>>? connect = null, string? rootPassword = null)
    {
        member = new(connect ?? ConnectAsync, rootPassword);
        return ConsoleListener.StartAsync(new("console", new(), member), Cancellation);
    }

    static Task<Stream> ConnectAsync(CancellationToken cancellation) =>
        ConnectAsync(() => (200, """{"token":"issued"}"""), cancellation);

    /// <summary>Opens a connection to a server that responds to logins, and reports a request's token.</summary>
    static async Task<Stream> ConnectAsync(Func<(int Status, string Body)> logIn, CancellationToken cancellation)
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
            var (status, body) = (200, "member");
            while (await reader.ReadLineAsync(cancellation) is { } line)
            {
                if (line.Contains("/v3/auth/authenticate", StringComparison.Ordinal))
                    (status, body) = logIn();
                if (line == "Authorization: issued")
                    body = "root";
                if (line.Length > 0)
                    continue;
                await server.Client.SendAsync(
                    Encoding.ASCII.GetBytes($"HTTP/1.1 {status} OK\r\nContent-Length: {body.Length}\r\n\r\n{body}"),
                    cancellation
                );
                (status, body) = (200, "member");
            }
        }
    }
}
