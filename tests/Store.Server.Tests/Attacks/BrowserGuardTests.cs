using Microsoft.AspNetCore.Http;
using Store.Rpc.Http;
using Xunit;

namespace Store.Server.Tests;

public sealed class BrowserGuardTests
{
    /// <param name="site">Sec-Fetch-Site: browsers send it to https and to localhost.</param>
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
    public void A_page_of_another_site_is_kept_out_whatever_name_leads_it_here(
        string host,
        string site,
        string origin,
        bool passes
    ) => Assert.Equal(passes, Refusal(new(), host, site, origin) is null);

    [Fact]
    public void Who_is_named_in_a_flag_may_come()
    {
        var origins = new HttpOptions { Origins = ["http://shop.example"], OriginsAreGiven = true };
        Assert.Null(Refusal(origins, "localhost", "cross-site", "http://shop.example"));
        Assert.NotNull(Refusal(origins, "localhost", "cross-site", "http://evil.example"));
        Assert.Null(Refusal(new() { OriginsAreGiven = true }, "localhost", "cross-site", "http://evil.example"));
        Assert.Null(Refusal(new() { HostsAreGiven = true }, "db.example", "same-origin", "http://db.example"));
    }

    static string? Refusal(HttpOptions options, string host, string site, string origin)
    {
        var http = new DefaultHttpContext();
        http.Request.Host = new(host);
        if (site.Length > 0)
            http.Request.Headers["Sec-Fetch-Site"] = site;
        if (origin.Length > 0)
            http.Request.Headers.Origin = origin;
        return new CrossSiteGuard(options, [new("http://store.example:2379")]).Refusal(http);
    }
}
