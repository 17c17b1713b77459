using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using k8s.Models;
using Store.Tls;

namespace Operator.Core.Tls;

/// <summary>One certificate in a trust bundle.</summary>
/// <param name="KeyId">
/// The hash of the public key. It is computed, because a certificate can have any subject key identifier, or none.
/// </param>
public sealed record TrustedCA(string Pem, string KeyId, string Subject, DateTime NotAfter)
{
    /// <summary>Caches the parsed bundles for as long as their byte arrays live.</summary>
    static readonly ConditionalWeakTable<byte[], IReadOnlyList<TrustedCA>> Parsed = [];

    /// <summary>Returns whether both are the same CA, which may have been reissued with its old key and name.</summary>
    public bool IsSame(TrustedCA? other) => KeyId == other?.KeyId && Subject == other.Subject;

    /// <summary>Returns the CAs in a Secret's ca.crt, or none if the entry is missing or malformed.</summary>
    public static IReadOnlyList<TrustedCA> In(V1Secret? secret) =>
        secret?.Data is { } data && data.TryGetValue(CertificateSecret.CAEntry, out var pem) && pem is not null
            ? In(pem)
            : [];

    /// <summary>Returns the CAs in a PEM file, or none if the file is malformed.</summary>
    public static IReadOnlyList<TrustedCA> In(byte[] pem) => Parsed.GetValue(pem, Parse);

    /// <summary>Returns a PEM file whose content does not depend on the order or repetition of the CAs.</summary>
    public static string Join(IEnumerable<TrustedCA> cas) =>
        string.Concat(cas.Select(ca => ca.Pem).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal));

    public static TrustedCA From(X509Certificate2 certificate) =>
        new(
            certificate.ExportCertificatePem() + "\n",
            Convert.ToHexStringLower(
                new X509SubjectKeyIdentifierExtension(certificate.PublicKey, critical: false)
                    .SubjectKeyIdentifierBytes
                    .Span
            ),
            certificate.Subject,
            certificate.NotAfter.ToUniversalTime()
        );

    static IReadOnlyList<TrustedCA> Parse(byte[] pem)
    {
        X509Certificate2Collection certificates = [];
        try
        {
            certificates = new PemFile(CertificateSecret.CAEntry, pem).Certificates();
            return [.. certificates.Select(From)];
        }
        catch (Exception failure) when (failure is PemException or CryptographicException)
        {
            return [];
        }
        finally
        {
            foreach (var certificate in certificates)
                certificate.Dispose();
        }
    }
}
