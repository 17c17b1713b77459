using System.Net;
using Store.Net.Certificates;
using Xunit;

namespace Store.Server.Tests;

public sealed class PeerAddressValidatorTests : IDisposable
{
    readonly TestCA ca = new("test-ca");

    /// <summary>
    /// Certificates for outbound connections (--peer-client-cert-file) can lack SANs when they are created with the
    /// openssl command.
    /// </summary>
    [Fact]
    public async Task A_certificate_without_SANs_is_accepted_from_any_address()
    {
        using var withoutSans = ca.SignClient("peer");
        using var otherAddress = ca.Sign("peer", null, "192.0.2.1");
        var options = new TlsOptions { FlagPrefix = "peer-", DialCertFile = "given" };
        var from = IPAddress.Parse("192.0.2.9");
        Assert.Null(await PeerAddressValidator.ValidateAsync(withoutSans, from, options, Cancellation));
        Assert.Matches(
            @"192\.0\.2\.1.*192\.0\.2\.9.*--peer-skip-client-san-verification",
            await PeerAddressValidator.ValidateAsync(otherAddress, from, options, Cancellation)
        );
    }

    [Theory]
    [InlineData(true, "s1.example.com", "S1.example.com")]
    [InlineData(false, "s1.example.com", "s2.example.com")]
    [InlineData(true, "*.example.com", "s2.example.com")]
    [InlineData(false, "*.example.com", "example.com")]
    [InlineData(false, "*.example.com", "s2.badexample.com")]
    public void Host_names_are_matched_case_insensitively_and_with_wildcards(bool expected, string host, string name) =>
        Assert.Equal(expected, PeerAddressValidator.MatchesName(host, name));

    public void Dispose() => ca.Dispose();

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;
}
