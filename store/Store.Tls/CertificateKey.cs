using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;

namespace Store.Tls;

/// <summary>Checks the type and the size of a certificate's public key.</summary>
static class CertificateKey
{
    public const string Rsa = "1.2.840.113549.1.1.1",
        EllipticCurve = "1.2.840.10045.2.1",
        Ed25519 = "1.3.101.112";

    /// <summary>The smallest RSA key that etcd accepts from the remote side.</summary>
    public const int MinRemoteRsaBits = 1024;

    /// <summary>The smallest RSA key that OpenSSL presents at its default security level.</summary>
    public const int MinLocalRsaBits = 2048;

    /// <summary>The upper limits for RSA, which bound the time that a signature takes to verify.</summary>
    const int MaxRsaBits = 16384,
        MaxRsaExponent = int.MaxValue;

    /// <summary>P-256, P-384 and P-521.</summary>
    static readonly string[] Curves = ["1.2.840.10045.3.1.7", "1.3.132.0.34", "1.3.132.0.35"];

    /// <summary>Describes an unacceptable key, or returns <c>null</c>.</summary>
    public static string? FindProblem(X509Certificate2 certificate, int minRsaBits) =>
        certificate.GetKeyAlgorithm() switch
        {
            Rsa => FindRsaProblem(certificate, minRsaBits),
            EllipticCurve when !Curves.Contains(CurveOf(certificate), StringComparer.Ordinal) =>
                "has a key on an unsupported elliptic curve; use P-256, P-384 or P-521",
            EllipticCurve or Ed25519 => null,
            var other => $"has a key of the unsupported type {other}; use an ECDSA or RSA key",
        };

    static string? FindRsaProblem(X509Certificate2 certificate, int minBits)
    {
        var key = new AsnReader(certificate.GetPublicKey(), AsnEncodingRules.BER).ReadSequence();
        var bits = key.ReadInteger().GetBitLength();
        if (bits < minBits || bits > MaxRsaBits)
            return $"has an RSA key of {bits} bits; use {MinLocalRsaBits} to 8192 bits";
        var exponent = key.ReadInteger();
        return exponent < 3 || exponent > MaxRsaExponent ? "has an RSA key with an invalid exponent; use 65537" : null;
    }

    /// <summary>Returns the OID of a named curve, or an empty string for explicit parameters.</summary>
    static string CurveOf(X509Certificate2 certificate)
    {
        var parameters = new AsnReader(certificate.GetKeyAlgorithmParameters(), AsnEncodingRules.DER);
        return parameters.PeekTag() == Asn1Tag.ObjectIdentifier ? parameters.ReadObjectIdentifier() : "";
    }
}
