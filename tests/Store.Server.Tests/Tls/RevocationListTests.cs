using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Store.Net.Certificates;
using Xunit;

namespace Store.Server.Tests;

public sealed class RevocationListTests : IDisposable
{
    readonly ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);

    [Theory]
    [InlineData("CN=ca, O=example, DC=com", true)]
    [InlineData("DC=com, O=example, CN=ca", true)]
    [InlineData("CN=ca, O=example", true)]
    [InlineData("CN=other, O=example, DC=com", false)]
    public void A_list_applies_to_the_CA_with_its_common_name(string issuer, bool isRevoked)
    {
        using var certificate = Issue(new("CN=client"), new("CN=ca, O=example, DC=com"));

        Assert.Equal(isRevoked, Revoke(certificate, new(issuer)).Contains(certificate));
    }

    [Fact]
    public void A_printable_common_name_may_contain_an_asterisk_or_an_ampersand()
    {
        var name = new X500DistinguishedName([.. Convert.FromHexString("3010310E300C06035504031305"), .. "*.a&b"u8]);
        using var certificate = Issue(name, name);

        Assert.Equal("*.a&b", ClientCertificateName.Parse(certificate).CommonName);
        Assert.True(Revoke(certificate, new("CN=*.a&b")).Contains(certificate));
    }

    public void Dispose() => key.Dispose();

    X509Certificate2 Issue(X500DistinguishedName subject, X500DistinguishedName issuer) =>
        new CertificateRequest(subject, key, HashAlgorithmName.SHA256).Create(
            issuer,
            X509SignatureGenerator.CreateForECDsa(key),
            DateTimeOffset.UtcNow,
            DateTimeOffset.UtcNow.AddDays(1),
            [7]
        );

    RevocationList Revoke(X509Certificate2 certificate, X500DistinguishedName issuer)
    {
        var list = new CertificateRevocationListBuilder();
        list.AddEntry(certificate);
        return RevocationList.Parse(
            list.Build(
                issuer,
                X509SignatureGenerator.CreateForECDsa(key),
                crlNumber: 1,
                DateTimeOffset.UtcNow.AddDays(1),
                HashAlgorithmName.SHA256,
                X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier([1])
            )
        );
    }
}
