using System.Net;
using LocalCluster;
using Store.Net.Certificates;
using Xunit;

namespace Store.Server.Tests;

public sealed class PeerAddressValidatorTests : IDisposable
{
    readonly TestAuthority authority = new("authority");

    /// <summary>As the command openssl makes them for outgoing connections (--peer-client-cert-file).</summary>
    [Fact]
    public async Task A_certificate_that_names_nobody_is_good_from_everywhere()
    {
        using var nameless = authority.SignClient("peer");
        using var elsewhere = authority.Sign("peer", null, "192.0.2.1");
        var options = new TlsOptions { FlagPrefix = "peer-", DialCertFile = "given" };
        var from = IPAddress.Parse("192.0.2.9");
        Assert.Null(await PeerAddressValidator.ValidateAsync(nameless, from, options, Cancellation));
        Assert.Contains(
            "(192.0.2.1) is 192.0.2.9; let members come from there with --peer-skip-client-san-verification",
            await PeerAddressValidator.ValidateAsync(elsewhere, from, options, Cancellation),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData(true, "s1.example.com", "S1.example.com")]
    [InlineData(false, "s1.example.com", "s2.example.com")]
    [InlineData(true, "*.example.com", "s2.example.com")]
    [InlineData(false, "*.example.com", "example.com")]
    [InlineData(false, "*.example.com", "s2.badexample.com")]
    public void An_address_may_have_the_name_in_the_certificate(bool expected, string host, string name) =>
        Assert.Equal(expected, PeerAddressValidator.Names(host, name));

    public void Dispose() => authority.Dispose();

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;
}
