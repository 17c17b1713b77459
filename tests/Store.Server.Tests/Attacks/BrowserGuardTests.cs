using Microsoft.AspNetCore.Http;
using Store.Rpc.Http;
using Xunit;

namespace Store.Server.Tests;

public sealed class BrowserGuardTests
{
    /// <param name="site">The Sec-Fetch-Site header, which browsers send to HTTPS origins and to localhost.</param>
    [Theory]
    [InlineData("localhost:2379", "", "", true)]
    [InlineData("anything.example:2379", "", "", true)]
    [InlineData("localhost:2379", "same-origin", "http://localhost:2379", true)]
    [InlineData("localhost:2379", "none", "", true)]
    [InlineData("10.0.0.7:2379", "", "http://10.0.0.7:2379", true)]
    [InlineData("[::1]:2379", "same-origin", "", true)]
    [InlineData("store.example:2379", "", "http://store.example:8080", false)]
    [InlineData("localhost:2379", "cross-site", "http://evil.example", false)]
    [InlineData("localhost:2379", "cross-site", "", false)]
    [InlineData("localhost:2379", "same-site", "http://localhost:3000", false)]
    [InlineData("10.0.0.7:2379", "", "http://evil.example", false)]
    [InlineData("10.0.0.7:2379", "", "null", false)]
    [InlineData("evil.example:2379", "same-origin", "http://evil.example:2379", false)]
    public void Cross_site_browser_requests_are_rejected_regardless_of_the_host_name(
        string host,
        string site,
        string origin,
        bool passes
    ) => Assert.Equal(passes, Rejection(new(), host, site, origin) is null);

    [Fact]
    public void Origins_and_hosts_that_are_configured_explicitly_are_allowed()
    {
        var origins = new HttpOptions { Origins = ["http://shop.example"], HasExplicitOrigins = true };
        Assert.Null(Rejection(origins, "localhost", "cross-site", "http://shop.example"));
        Assert.NotNull(Rejection(origins, "localhost", "cross-site", "http://evil.example"));
        Assert.Null(Rejection(new() { HasExplicitOrigins = true }, "localhost", "cross-site", "http://evil.example"));
        Assert.Null(Rejection(new() { HasExplicitHosts = true }, "db.example", "same-origin", "http://db.example"));
    }

    static string? Rejection(HttpOptions options, string host, string site, string origin)
    {
        var http = new DefaultHttpContext();
        http.Request.Host = new(host);
        if (site.Length > 0)
            http.Request.Headers["Sec-Fetch-Site"] = site;
        if (origin.Length > 0)
            http.Request.Headers.Origin = origin;
        return new CrossSiteGuard(options, [new("http://store.example:2379")]).GetRejectionReason(http);
    }
}
