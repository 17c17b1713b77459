using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Store.Tls;

/// <summary>
/// Verifies the signature of a certificate whose subject and issuer have the same name. OpenSSL skips the signature
/// check for such certificates.
/// </summary>
static class CertificateSignature
{
    const string RsaPrefix = "1.2.840.113549.1.1.",
        EcdsaPrefix = "1.2.840.10045.4.3.";

    /// <summary>
    /// Returns whether <paramref name="ca"/> signed <paramref name="certificate"/>. Returns <c>false</c> for
    /// obsolete algorithms (SHA-1 and older).
    /// </summary>
    public static bool IsSignedBy(X509Certificate2 ca, X509Certificate2 certificate)
    {
        var parts = new AsnReader(certificate.RawDataMemory, AsnEncodingRules.DER).ReadSequence();
        var signed = parts.ReadEncodedValue().Span;
        var algorithm = parts.ReadSequence().ReadObjectIdentifier();
        var signature = parts.ReadBitString(out _);
        if (HashOf(algorithm) is not { } hash)
            return false;
        if (algorithm.StartsWith(RsaPrefix, StringComparison.Ordinal))
        {
            using var rsa = ca.GetRSAPublicKey();
            return rsa is not null && rsa.VerifyData(signed, signature, hash, RSASignaturePadding.Pkcs1);
        }

        using var ecdsa = ca.GetECDsaPublicKey();
        return ecdsa is not null && ecdsa.VerifyData(signed, signature, hash, DSASignatureFormat.Rfc3279DerSequence);
    }

    static HashAlgorithmName? HashOf(string algorithm) =>
        algorithm switch
        {
            RsaPrefix + "11" or EcdsaPrefix + "2" => HashAlgorithmName.SHA256,
            RsaPrefix + "12" or EcdsaPrefix + "3" => HashAlgorithmName.SHA384,
            RsaPrefix + "13" or EcdsaPrefix + "4" => HashAlgorithmName.SHA512,
            _ => null,
        };
}
