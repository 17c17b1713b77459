using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Testing;

/// <summary>A certificate authority for tests that signs certificates and revocation lists.</summary>
/// <param name="issuer">The CA that signs this one, or <c>null</c> for a root CA.</param>
public sealed class TestCA(string name, TestCA? issuer = null) : IDisposable
{
    readonly ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    readonly CertificateRevocationListBuilder revocations = new();
    X509Certificate2? caCertificate;
    int crlNumber;

    public X509Certificate2 Certificate => caCertificate ??= CreateCertificate();

    public string Pem => Certificate.ExportCertificatePem() + "\n";

    X509Certificate2 CreateCertificate()
    {
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(
            new X509BasicConstraintsExtension(
                certificateAuthority: true,
                hasPathLengthConstraint: false,
                0,
                critical: true
            )
        );
        request.CertificateExtensions.Add(
            new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, critical: true)
        );
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        if (issuer?.Certificate is not { } parent)
            return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-2), DateTimeOffset.UtcNow.AddDays(30));
        var (from, until) = (new DateTimeOffset(parent.NotBefore), new DateTimeOffset(parent.NotAfter));
        using var signed = request.Create(parent, from, until, RandomNumberGenerator.GetBytes(8));
        return signed.CopyWithPrivateKey(key);
    }

    /// <summary>
    /// Issues a certificate for both server and client authentication, and returns it with its private key. The
    /// certificate is valid for the names in <paramref name="hosts"/>, or for 127.0.0.1 and localhost if no names are
    /// given.
    /// </summary>
    public X509Certificate2 Sign(string commonName, TimeSpan? validFor = null, params string[] hosts)
    {
        var names = new SubjectAlternativeNameBuilder();
        foreach (var host in hosts.Length > 0 ? hosts : ["127.0.0.1", "localhost"])
        {
            if (IPAddress.TryParse(host, out var address))
                names.AddIpAddress(address);
            else
                names.AddDnsName(host);
        }

        return Issue(commonName, validFor, [new("1.3.6.1.5.5.7.3.1"), new("1.3.6.1.5.5.7.3.2")], names.Build());
    }

    /// <summary>Issues a client-only certificate without subject alternative names.</summary>
    public X509Certificate2 SignClient(string commonName) => Issue(commonName, null, [new("1.3.6.1.5.5.7.3.2")]);

    X509Certificate2 Issue(string commonName, TimeSpan? validFor, OidCollection purposes, X509Extension? names = null)
    {
        using var pair = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={commonName}", pair, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(purposes, critical: false));
        if (names is not null)
            request.CertificateExtensions.Add(names);
        var start = DateTimeOffset.UtcNow.AddDays(-1);
        using var signed = request.Create(
            Certificate,
            start,
            validFor is { } time ? DateTimeOffset.UtcNow + time : start.AddDays(10),
            RandomNumberGenerator.GetBytes(8)
        );
        return signed.CopyWithPrivateKey(pair);
    }

    public string Revoke(params X509Certificate2[] certificates)
    {
        foreach (var certificate in certificates)
            revocations.AddEntry(certificate);
        var list = revocations.Build(
            Certificate,
            ++crlNumber,
            DateTimeOffset.UtcNow.AddDays(1),
            HashAlgorithmName.SHA256,
            thisUpdate: DateTimeOffset.UtcNow.AddHours(-1)
        );
        return PemEncoding.WriteString("X509 CRL", list) + "\n";
    }

    public void Dispose()
    {
        caCertificate?.Dispose();
        key.Dispose();
    }
}
