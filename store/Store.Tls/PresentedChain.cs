using System.Security.Cryptography.X509Certificates;

namespace Store.Tls;

/// <summary>
/// Finds the certificate files that load, but with which every handshake would fail without naming the cause. SslStream
/// does not send a file as it is, but the chain that OpenSSL builds from it, and only if OpenSSL considers it secure.
/// </summary>
public static class PresentedChain
{
    /// <summary>Describes why the remote side would not receive a usable chain, or returns <c>null</c>.</summary>
    /// <param name="file">A certificate, followed by the CAs that accompany it.</param>
    public static string? FindProblem(X509Certificate2Collection file)
    {
        var certificate = file[0];
        using var ecdsa = certificate.GetECDsaPublicKey();
        if (certificate.GetKeyAlgorithm() == CertificateKey.EllipticCurve && ecdsa is null)
            return "the key usage of the certificate lacks digitalSignature; reissue it with that usage";
        var intermediates = file.Skip(1).Where(ca => !IsSelfIssued(ca)).ToList();
        while (true)
        {
            if (FindWeakness(certificate) is { } weakness)
                return $"the certificate of \"{certificate.Subject}\" {weakness}";
            var issuers = intermediates.FindAll(ca => HasIssued(ca, certificate));
            if (issuers.Count == 0)
                return null;
            if (issuers.Find(ca => IsRecognizedAsIssuer(ca, certificate)) is not { } issuer)
                return $"the intermediate CA \"{issuers[0].Subject}\" cannot be sent, because the certificate of"
                    + $" \"{certificate.Subject}\" has the same subject, or names another serial number or key"
                    + " identifier for its issuer; reissue that certificate, or move the intermediate CA from this file"
                    + " to the trusted CAs of the remote side";
            intermediates.Remove(issuer);
            certificate = issuer;
        }
    }

    internal static bool IsRoot(X509Certificate2 certificate) => HasIssued(certificate, certificate);

    static string? FindWeakness(X509Certificate2 certificate) =>
        CertificateKey.FindProblem(certificate, CertificateKey.MinLocalRsaBits)
        ?? (IsSelfIssued(certificate) ? null : CertificateSignature.FindProblem(certificate));

    /// <summary>
    /// OpenSSL requires the authority key identifier to match. It takes a certificate with its issuer's subject for a
    /// root, unless the key identifiers show otherwise.
    /// </summary>
    static bool IsRecognizedAsIssuer(X509Certificate2 ca, X509Certificate2 certificate)
    {
        var named = certificate.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().FirstOrDefault();
        if (named?.SerialNumber is { } serial && !serial.Span.SequenceEqual(ca.SerialNumberBytes.Span))
            return false;
        if (named?.KeyIdentifier is not { } id)
            return !IsSelfIssued(certificate);
        return !HasOtherKeyId(ca, id) && (!IsSelfIssued(certificate) || HasOtherKeyId(certificate, id));
    }

    static bool HasOtherKeyId(X509Certificate2 certificate, ReadOnlyMemory<byte> id) =>
        certificate
            .Extensions.OfType<X509SubjectKeyIdentifierExtension>()
            .Any(own => !own.SubjectKeyIdentifierBytes.Span.SequenceEqual(id.Span));

    static bool HasIssued(X509Certificate2 ca, X509Certificate2 certificate) =>
        ca.SubjectName.RawData.AsSpan().SequenceEqual(certificate.IssuerName.RawData)
        && CertificateKey.FindProblem(ca, CertificateKey.MinRemoteRsaBits) is null
        && CertificateSignature.IsSignedBy(ca, certificate);

    static bool IsSelfIssued(X509Certificate2 certificate) =>
        certificate.SubjectName.RawData.AsSpan().SequenceEqual(certificate.IssuerName.RawData);
}
