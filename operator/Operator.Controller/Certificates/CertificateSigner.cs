using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Operator.Core.Tls;
using Store.Tls;

namespace Operator.Controller.Certificates;

/// <summary>
/// Generates P-256 keys and signs certificates. The planner in Operator.Core decides what to sign and when.
/// </summary>
static class CertificateSigner
{
    const string ServerPurpose = "1.3.6.1.5.5.7.3.1",
        ClientPurpose = "1.3.6.1.5.5.7.3.2";

    /// <summary>The 64 characters that RFC 5280 allows in a common name, less the random suffix.</summary>
    const int MaxCANameLength = 55;

    /// <summary>Creates a self-signed CA that can sign only leaf certificates.</summary>
    public static Certificate CreateCA(string name, TimeSpan validity, DateTime now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        // During a CA rotation, a cluster trusts two CAs. The random suffix lets administrators distinguish them.
        var suffix = RandomNumberGenerator.GetHexString(8, lowercase: true);
        var request = new CertificateRequest(
            $"CN={name[..Math.Min(name.Length, MaxCANameLength)]} {suffix}",
            key,
            HashAlgorithmName.SHA256
        );
        var extensions = request.CertificateExtensions;
        extensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority(pathLengthConstraint: 0));
        extensions.Add(
            new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, critical: true)
        );
        extensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        using var signed = request.CreateSelfSigned(
            new DateTimeOffset(now - Certificate.Skew),
            new DateTimeOffset(now + validity)
        );
        return Certificate.Read(signed, signed.ExportCertificatePem() + "\n", key.ExportPkcs8PrivateKeyPem() + "\n");
    }

    /// <summary>
    /// Creates a leaf certificate and its key. It is valid for both server and client authentication, because peers act
    /// in both roles, and it expires no later than its CA.
    /// </summary>
    public static (string Pem, string KeyPem) CreateLeaf(
        Certificate ca,
        string commonName,
        IReadOnlyList<string> names,
        TimeSpan validity,
        DateTime now
    )
    {
        using var signer = PemFile.FromText("the CA", ca.Pem).Leaf(PemFile.FromText("the CA's key", ca.KeyPem!));
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={commonName}", key, HashAlgorithmName.SHA256);
        var extensions = request.CertificateExtensions;
        extensions.Add(X509BasicConstraintsExtension.CreateForEndEntity(critical: true));
        extensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true));
        extensions.Add(new X509EnhancedKeyUsageExtension([new(ServerPurpose), new(ClientPurpose)], critical: false));
        extensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        extensions.Add(
            X509AuthorityKeyIdentifierExtension.CreateFromCertificate(
                signer,
                includeKeyIdentifier: true,
                includeIssuerAndSerial: false
            )
        );
        if (names.Count > 0)
            extensions.Add(Names(names));
        var from = new[] { now - Certificate.Skew, ca.NotBefore }.Max();
        var until = new[] { now + validity, ca.NotAfter }.Min();
        using var signed = request.Create(signer, new DateTimeOffset(from), new DateTimeOffset(until), Serial());
        return (signed.ExportCertificatePem() + "\n", key.ExportPkcs8PrivateKeyPem() + "\n");
    }

    /// <summary>Returns a random positive 16-byte serial number (RFC 5280, section 4.1.2.2).</summary>
    static byte[] Serial()
    {
        var serial = RandomNumberGenerator.GetBytes(16);
        serial[0] = (byte)(serial[0] & 0x7f | 0x40);
        return serial;
    }

    static X509Extension Names(IReadOnlyList<string> names)
    {
        var builder = new SubjectAlternativeNameBuilder();
        foreach (var name in names)
        {
            if (IPAddress.TryParse(name, out var address))
                builder.AddIpAddress(address);
            else
                builder.AddDnsName(name);
        }

        return builder.Build();
    }
}
