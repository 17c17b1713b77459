using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Store.Net.Certificates;

/// <summary>
/// Records why a TLS handshake accepted a client, so that the connection can be checked against later CAs. The chain is
/// not validated again, because a connection may outlive its certificate.
/// </summary>
/// <param name="isCertificateRequired">Whether a client must present a certificate if there are trusted CAs.</param>
public sealed class ClientTrust(bool isCertificateRequired)
{
    /// <summary>The hash of the CA that verified the client's certificate, or <c>null</c> if it sent none.</summary>
    string? anchor;

    public bool IsAcceptedBy(X509Certificate2Collection? trustedCAs) =>
        anchor is null
            ? trustedCAs is null || !isCertificateRequired
            : trustedCAs?.Any(ca => HashOf(ca) == anchor) == true;

    internal void SetAnchor(X509Certificate2 ca) => anchor = HashOf(ca);

    static string HashOf(X509Certificate2 ca) => ca.GetCertHashString(HashAlgorithmName.SHA256);
}
