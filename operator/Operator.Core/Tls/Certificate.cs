using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using k8s.Models;
using Operator.Core.Model;
using Store.Tls;

namespace Operator.Core.Tls;

/// <summary>A certificate and its private key as stored in a Secret, with the fields parsed from them.</summary>
/// <param name="Pem">The certificate, followed by any intermediate certificates.</param>
/// <param name="KeyPem">The private key, or <c>null</c> for a CA whose key is not available.</param>
/// <param name="Serial">The serial number in lowercase hexadecimal.</param>
/// <param name="KeyId">The subject key identifier, or an empty string if the certificate has none.</param>
/// <param name="IssuerKeyId">The authority key identifier, or an empty string if the certificate has none.</param>
/// <param name="Names">The DNS names and IP addresses, in order.</param>
public sealed record Certificate(
    string Pem,
    string? KeyPem,
    string Serial,
    DateTime NotBefore,
    DateTime NotAfter,
    string KeyId,
    string IssuerKeyId,
    IReadOnlyList<string> Names
)
{
    /// <summary>The common name of the subject, which is a client's user name.</summary>
    public string CommonName { get; init; } = "";

    /// <summary>
    /// The time at which the certificate is due for renewal, which is after two thirds of its lifetime. The remaining
    /// third leaves time to respond to a failed renewal, even over a weekend.
    /// </summary>
    public DateTime RenewAt => NotBefore + (NotAfter - NotBefore) * 2 / 3;

    /// <summary>How far new certificates are backdated, so that nodes whose clocks are behind accept them.</summary>
    public static readonly TimeSpan Skew = TimeSpan.FromMinutes(5);

    /// <summary>The time at which the operator issued the certificate, with a precision of one second.</summary>
    public DateTime IssuedAt => NotBefore + Skew;

    /// <summary>Omits the private key, so that it is never logged.</summary>
    public override string ToString() => $"certificate {Serial}";

    /// <summary>
    /// Caches parsed certificates, keyed by references to the byte arrays of the certificate and its private key. An
    /// entry lives as long as those arrays do. Parsing is slow, and a reconcile reads each certificate many times.
    /// </summary>
    static readonly ConditionalWeakTable<byte[], ConcurrentDictionary<byte[], Certificate?>> Parsed = [];

    /// <summary>
    /// Reads a certificate from a Secret. Returns <c>null</c> if the certificate is missing, the certificate or key
    /// cannot be parsed, or the key does not match the certificate.
    /// </summary>
    /// <param name="secret">The Secret, whose entries must not be modified in place.</param>
    /// <param name="certificateEntry">The name of the entry that contains the certificate.</param>
    /// <param name="keyEntry">
    /// The name of the entry that contains the private key, or <c>null</c> if the key is not needed.
    /// </param>
    public static Certificate? Read(V1Secret? secret, string certificateEntry, string? keyEntry)
    {
        if (secret?.Data is not { } data || !data.TryGetValue(certificateEntry, out var bytes) || bytes is null)
            return null;
        var key = keyEntry is not null && data.TryGetValue(keyEntry, out var found) ? found : null;
        return Parsed.GetOrCreateValue(bytes).GetOrAdd(key ?? [], _ => Parse(secret, certificateEntry, keyEntry));
    }

    static Certificate? Parse(V1Secret secret, string certificateEntry, string? keyEntry)
    {
        if (OwnedSecret.Text(secret, certificateEntry) is not { } pem)
            return null;
        var key = keyEntry is null ? null : OwnedSecret.Text(secret, keyEntry);
        try
        {
            using var certificate = PemFile
                .FromText(certificateEntry, pem)
                .Leaf(key is null ? null : PemFile.FromText(keyEntry!, key));
            return Read(certificate, pem, key);
        }
        catch (Exception failure) when (failure is PemException or CryptographicException or ArgumentException)
        {
            return null;
        }
    }

#pragma warning disable RS0030 // IPAddress is used only as a value here; no network I/O occurs.
    public static Certificate Read(X509Certificate2 certificate, string pem, string? key) =>
        new(
            pem,
            key,
            certificate.SerialNumber.ToLowerInvariant(),
            certificate.NotBefore.ToUniversalTime(),
            certificate.NotAfter.ToUniversalTime(),
            certificate
                .Extensions.OfType<X509SubjectKeyIdentifierExtension>()
                .FirstOrDefault()
                ?.SubjectKeyIdentifier?.ToLowerInvariant()
                ?? "",
            certificate.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().FirstOrDefault()?.KeyIdentifier
                is { } signer
                ? Convert.ToHexStringLower(signer.Span)
                : "",
            [
                .. certificate
                    .Extensions.OfType<X509SubjectAlternativeNameExtension>()
                    .SelectMany(names =>
                        names
                            .EnumerateDnsNames()
                            .Concat(names.EnumerateIPAddresses().Select(address => address.ToString()))
                    ),
            ]
        )
        {
            CommonName = certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: false),
        };
#pragma warning restore RS0030
}
