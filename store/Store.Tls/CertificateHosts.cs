using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Store.Tls;

public static class CertificateHosts
{
    /// <summary>
    /// Returns whether a subject alternative name matches a host name or an IP address. As in etcd, the common name
    /// does not count, because name constraints do not apply to it.
    /// </summary>
    public static bool Match(X509Certificate2 certificate, string host)
    {
        try
        {
            return Uri.CheckHostName(host) != UriHostNameType.Unknown
                && certificate.MatchesHostname(host, allowWildcards: true, allowCommonName: false);
        }
        catch (CryptographicException)
        {
            // The extension is malformed or repeated.
            return false;
        }
    }
}
