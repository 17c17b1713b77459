using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Store.Server.Tests;

/// <summary>
/// Specifies how a forged certificate identifies its issuer in the authority key identifier extension.
/// </summary>
public enum ForgedIssuer
{
    Unspecified,
    ByKey,
    ByNameAndSerial,
    ByOwnKey,
}

/// <summary>
/// Creates a forged CA and forged certificates that copy the real CA's name and use its serial number wherever
/// possible.
/// </summary>
sealed class Forger(X509Certificate2 real) : IDisposable
{
    readonly ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);

    public X509Certificate2 CreateCA()
    {
        var request = new CertificateRequest(real.SubjectName, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, false));
        return request.Create(
            real.SubjectName,
            X509SignatureGenerator.CreateForECDsa(key),
            DateTimeOffset.UtcNow.AddDays(-1),
            DateTimeOffset.UtcNow.AddDays(1),
            real.SerialNumberBytes.Span
        );
    }

    public X509Certificate2 Sign(string name, ForgedIssuer issuer)
    {
        using var pair = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", pair, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        if (CreateIssuerExtension(issuer) is { } extension)
            request.CertificateExtensions.Add(extension);
        using var signed = request.Create(
            real.SubjectName,
            X509SignatureGenerator.CreateForECDsa(key),
            DateTimeOffset.UtcNow.AddDays(-1),
            DateTimeOffset.UtcNow.AddDays(1),
            real.SerialNumberBytes.Span
        );
        return signed.CopyWithPrivateKey(pair);
    }

    X509AuthorityKeyIdentifierExtension? CreateIssuerExtension(ForgedIssuer issuer) =>
        issuer switch
        {
            ForgedIssuer.ByKey => X509AuthorityKeyIdentifierExtension.CreateFromCertificate(real, true, false),
            ForgedIssuer.ByNameAndSerial => X509AuthorityKeyIdentifierExtension.CreateFromCertificate(
                real,
                false,
                true
            ),
            ForgedIssuer.ByOwnKey => X509AuthorityKeyIdentifierExtension.CreateFromCertificate(CreateCA(), true, false),
            _ => null,
        };

    public void Dispose() => key.Dispose();
}
