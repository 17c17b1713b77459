using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Store.Net.Dialing;
using Store.Tls;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Tests which connections use a forward proxy, and how its failures are reported.</summary>
public sealed class ProxyRulesTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("http://10.1.2.3:2380", "", true)]
    [InlineData("https://10.1.2.3:2380", "", false)]
    [InlineData("http://127.0.0.2:2380", "", false)]
    [InlineData("http://localhost:2380", "", false)]
    [InlineData("http://[::1]:2380", "", false)]
    [InlineData("http://10.1.2.3:2380", "*", false)]
    [InlineData("http://10.1.2.3:2380", "a.example, 10.0.0.0/8", false)]
    [InlineData("http://10.1.2.3:2380", "10.96.0.1/8", false)]
    [InlineData("http://10.1.2.3:2380", "10.1.2.3", false)]
    [InlineData("http://10.1.2.3:2380", "10.1.2.3:2380", false)]
    [InlineData("http://10.1.2.3:2380", "10.1.2.3:2379,10.2.0.0/16", true)]
    [InlineData("http://[2001:db8::1]:2380", "2001:db8::/32", false)]
    [InlineData("http://[2001:db8::1]:2380", "[2001:db8::1]:2380", false)]
    [InlineData("http://m1.peers.example:2380", "example", false)]
    [InlineData("http://m1.peers.example:2380", ".peers.example", false)]
    [InlineData("http://m1.peers.example:2380", "*.PEERS.example:2380", false)]
    [InlineData("http://m1.peers.example:2380", "peers.example:2379,*peers.example", true)]
    [InlineData("http://peers.example:2380", ".peers.example,eers.example", true)]
    public void NO_PROXY_has_the_same_semantics_as_in_etcd(string url, string noProxy, bool isProxied)
    {
        var proxies = Rules(("HTTP_PROXY", "proxy.example:3128"), ("NO_PROXY", noProxy));
        Assert.Equal(isProxied, !proxies.IsBypassed(new(url)));
    }

    [Fact]
    public void A_link_local_address_is_never_proxied() =>
        Assert.True(Rules(("HTTP_PROXY", "proxy.example")).IsBypassed(new("http://169.254.1.1")));

    [Theory]
    [InlineData("orders-1-0.orders-peers.shop.svc", false)]
    [InlineData("orders-1-0.orders-peers.shop.svc.cluster.local", false)]
    [InlineData("peer.example", true)]
    public async Task The_usual_NO_PROXY_of_a_pod_lets_members_reach_each_other(string host, bool isProxied)
    {
        await using var proxy = new CannedServer("403 Forbidden");
        await using var peer = new CannedServer("200 OK");
        var proxies = Rules(("HTTP_PROXY", proxy.Url), ("NO_PROXY", "10.0.0.0/8,.cluster.local"));
        var url = new Uri($"http://{host}:2380");
        var handler = new HttpDialer(null, from: null, NullLogger.Instance) { Proxies = proxies }.CreateHandler(url);
        // This replaces the cluster's DNS.
        handler.ConnectCallback = (context, token) =>
        {
            var server = context.DnsEndPoint.Host == host ? peer : proxy;
            return SocketDialer.ConnectAsync(IPEndPoint.Parse(server.Authority), source: null, token);
        };
        using var http = new HttpClient(handler);

        using var response = await http.GetAsync(url, Token);

        Assert.Equal(isProxied ? HttpStatusCode.Forbidden : HttpStatusCode.OK, response.StatusCode);
    }

    [Theory]
    [InlineData("https", "403 Forbidden", "403; allow bucket.example:443 on the proxy")]
    [InlineData("http", "503 Unavailable\nContent-Type: text/html", "503; allow bucket.example:80 on the proxy")]
    [InlineData("https", "407 Login", "407; put a valid user and password in the URL in HTTPS_PROXY")]
    [InlineData("http", "407 Login", "407; put a valid user and password in the URL in HTTP_PROXY")]
    public async Task A_rejection_names_the_proxy_and_the_remedy_but_no_password(
        string scheme,
        string response,
        string expected
    )
    {
        await using var proxy = new CannedServer(response);
        using var http = Through($"http://user:secret@{proxy.Authority}");
        var failure = await Assert.ThrowsAsync<HttpRequestException>(() =>
            http.GetAsync(new Uri($"{scheme}://bucket.example"), Token)
        );
        Assert.Equal(
            $"cannot connect through the proxy {proxy.Authority}: it responded with status {expected}, or add"
                + " bucket.example to NO_PROXY",
            failure.GetBaseException().Message
        );
    }

    [Fact]
    public async Task A_proxy_that_is_down_is_not_mistaken_for_the_server()
    {
        var proxy = $"127.0.0.1:{Ports.Allocate()}";
        using var http = Through(proxy);
        var failure = await Assert.ThrowsAsync<HttpRequestException>(() =>
            http.GetAsync(new Uri("https://bucket.example"), Token)
        );
        Assert.Matches($"through the proxy {proxy}: Connection refused; correct HTTPS_PROXY", failure.Message);
    }

    [Fact]
    public async Task The_proxy_receives_its_password_and_the_servers_own_error_is_returned()
    {
        await using var proxy = new CannedServer("407 Login\nProxy-Authenticate: Basic", "403 Forbidden");
        using var http = Through($"http://user:p%40ss@{proxy.Authority}");
        using var response = await http.GetAsync(new Uri("http://bucket.example"), Token);
        Assert.Equal(HttpStatusCode.Forbidden, response.StatusCode);
        Assert.Contains(Convert.ToBase64String("user:p@ss"u8), proxy.Requests.Last(), StringComparison.Ordinal);
    }

    [Theory]
    [Tier2]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_command_reaches_a_bucket_through_the_proxy_unless_it_is_local(bool isLocal)
    {
        await using var proxy = new CannedServer("403 Forbidden");
        await using var bucket = new CannedServer("403 Forbidden");
        var environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["HTTP_PROXY"] = proxy.Url,
            ["HTTPS_PROXY"] = proxy.Url,
            ["NO_PROXY"] = "10.0.0.0/8",
            ["AWS_ACCESS_KEY_ID"] = "test",
            ["AWS_SECRET_ACCESS_KEY"] = "test",
            ["AWS_EC2_METADATA_DISABLED"] = "true",
        };
        // .NET prefers the lowercase names, which the machine may have set.
        foreach (var name in new[] { "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY" })
            environment[name.ToLowerInvariant()] = environment[name];
        var endpoint = isLocal ? bucket.Url : "https://bucket.example";

        var result = await Shell.RunAsync(
            Binaries.Store,
            ["backup", "list", "--location=s3://backups", "--s3-path-style", $"--s3-endpoint={endpoint}"],
            environment,
            Wait.DefaultTimeout,
            cancellationToken: Token
        );

        Assert.Equal((isLocal, !isLocal), (proxy.Requests.IsEmpty, bucket.Requests.IsEmpty));
        Assert.Equal(!isLocal, result.Error.Contains($"the proxy {proxy.Authority}", StringComparison.Ordinal));
    }

    static HttpClient Through(string proxy)
    {
        var proxies = Rules(("HTTP_PROXY", proxy), ("https_proxy", proxy));
        return new(new ProxyErrorHandler(proxies) { InnerHandler = new SocketsHttpHandler { Proxy = proxies } });
    }

    static ProxyRules Rules(params (string Name, string Value)[] variables) =>
        ProxyRules.Read(name => variables.FirstOrDefault(variable => variable.Name == name).Value);
}
