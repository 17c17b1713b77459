using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Store.Tls;

/// <summary>Verifies the signature of a certificate, with the algorithms that etcd accepts.</summary>
static class CertificateSignature
{
    const string RsaPrefix = "1.2.840.113549.1.1.",
        RsaPss = RsaPrefix + "10",
        EcdsaPrefix = "1.2.840.10045.4.3.",
        HashPrefix = "2.16.840.1.101.3.4.2.";

    /// <summary>Describes an unacceptable signature algorithm, such as SHA-1, or returns <c>null</c>.</summary>
    public static string? FindProblem(X509Certificate2 certificate)
    {
        var algorithm = certificate.SignatureAlgorithm;
        return algorithm.Value == CertificateKey.Ed25519 || HashOf(certificate) is not null
            ? null
            : $"is signed with {algorithm.FriendlyName ?? algorithm.Value}, which is insecure or unsupported; reissue"
                + " it with SHA-256";
    }

    /// <summary>Returns whether the key of <paramref name="ca"/> signed <paramref name="certificate"/>.</summary>
    public static bool IsSignedBy(X509Certificate2 ca, X509Certificate2 certificate)
    {
        var algorithm = certificate.SignatureAlgorithm.Value!;
        if (algorithm == CertificateKey.Ed25519)
            return ca.GetKeyAlgorithm() == CertificateKey.Ed25519 && PlatformVerifies(ca, certificate);
        if (HashOf(certificate) is not { } hash)
            return false;
        var parts = PartsOf(certificate);
        var content = parts.ReadEncodedValue();
        // The signature does not cover the outer copy of the algorithm (RFC 5280 §4.1.1.2).
        if (!parts.ReadEncodedValue().Span.SequenceEqual(SignedAlgorithmOf(content).Span))
            return false;
        var signed = content.Span;
        var signature = parts.ReadBitString(out _);
        if (algorithm.StartsWith(RsaPrefix, StringComparison.Ordinal))
        {
            using var rsa = ca.PublicKey.GetRSAPublicKey();
            var padding = algorithm == RsaPss ? RSASignaturePadding.Pss : RSASignaturePadding.Pkcs1;
            return rsa is not null && rsa.VerifyData(signed, signature, hash, padding);
        }

        using var ecdsa = ca.PublicKey.GetECDsaPublicKey();
        return ecdsa is not null && ecdsa.VerifyData(signed, signature, hash, DSASignatureFormat.Rfc3279DerSequence);
    }

    /// <summary>Verifies a signature as the first link of a chain, because .NET has no other API for Ed25519.</summary>
    static bool PlatformVerifies(X509Certificate2 ca, X509Certificate2 certificate)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy = ChainValidator.Policy([ca]);
        chain.Build(certificate);
        return chain.ChainElements is [var signed, var signer, ..]
            && signer.Certificate.RawDataMemory.Span.SequenceEqual(ca.RawDataMemory.Span)
            && !signed.ChainElementStatus.Any(status => status.Status.HasFlag(X509ChainStatusFlags.NotSignatureValid));
    }

    static HashAlgorithmName? HashOf(X509Certificate2 certificate)
    {
        var algorithm = certificate.SignatureAlgorithm.Value;
        return (algorithm == RsaPss ? PssHashOf(certificate) : algorithm) switch
        {
            RsaPrefix + "11" or EcdsaPrefix + "2" or HashPrefix + "1" => HashAlgorithmName.SHA256,
            RsaPrefix + "12" or EcdsaPrefix + "3" or HashPrefix + "2" => HashAlgorithmName.SHA384,
            RsaPrefix + "13" or EcdsaPrefix + "4" or HashPrefix + "3" => HashAlgorithmName.SHA512,
            _ => null,
        };
    }

    /// <summary>Returns the hash in the RSASSA-PSS parameters (RFC 4055 §3.1), or <c>null</c> for SHA-1.</summary>
    static string? PssHashOf(X509Certificate2 certificate)
    {
        var parts = PartsOf(certificate);
        parts.ReadEncodedValue();
        var algorithm = parts.ReadSequence();
        algorithm.ReadObjectIdentifier();
        var parameters = algorithm.ReadSequence();
        var hash = new Asn1Tag(TagClass.ContextSpecific, 0);
        return parameters.HasData && parameters.PeekTag().HasSameClassAndValue(hash)
            ? parameters.ReadSequence(hash).ReadSequence().ReadObjectIdentifier()
            : null;
    }

    static ReadOnlyMemory<byte> SignedAlgorithmOf(ReadOnlyMemory<byte> content)
    {
        var fields = new AsnReader(content, AsnEncodingRules.DER).ReadSequence();
        if (fields.PeekTag().TagClass == TagClass.ContextSpecific)
            fields.ReadEncodedValue(); // version
        fields.ReadEncodedValue(); // serialNumber
        return fields.ReadEncodedValue();
    }

    /// <summary>Returns a reader for the signed content, the algorithm and the signature.</summary>
    static AsnReader PartsOf(X509Certificate2 certificate) =>
        new AsnReader(certificate.RawDataMemory, AsnEncodingRules.DER).ReadSequence();
}
