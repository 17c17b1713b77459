using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Store.Protocol;
using Store.Tls;

namespace Store.Server;

/// <summary>
/// TLS on the connections to --discovery-endpoints: the files are read once, for discovery is over before the member
/// serves. Which endpoints speak it says their scheme.
/// </summary>
/// <param name="own">Shown to who asks for a certificate; null: there is none.</param>
/// <param name="authorities">Null: those of the system.</param>
sealed class DiscoveryTls(SslStreamCertificateContext? own, X509Certificate2Collection? authorities, bool trustsAnybody)
{
    const string CertFlag = "--discovery-cert",
        KeyFlag = "--discovery-key",
        AuthorityFlag = "--discovery-cacert";

    /// <exception cref="ConfigurationException">A file cannot be used.</exception>
    public static DiscoveryTls Open(DiscoveryTlsOptions options)
    {
        var (cert, key, authority) = (
            $"{CertFlag} {options.CertFile}",
            $"{KeyFlag} {options.KeyFile}",
            $"{AuthorityFlag} {options.CaFile}"
        );
        return new(
            TlsFiles.Contents(CertFlag, options.CertFile) is { } certificate
                ? TlsMaterial.Certificate(cert, certificate, key, TlsFiles.Contents(KeyFlag, options.KeyFile))
                : null,
            TlsFiles.Contents(AuthorityFlag, options.CaFile) is { } trusted
                ? TlsMaterial.AuthoritiesIn(authority, trusted)
                : null,
            options.InsecureSkipVerify
        );
    }

    /// <summary>For one channel, whose end is the handler's.</summary>
    public SocketsHttpHandler Handler(Uri endpoint)
    {
        var handler = new SocketsHttpHandler
        {
            SslOptions = { ClientCertificateContext = own },
            // That of HTTP_PROXY does not pass on what is gRPC in clear.
            UseProxy = endpoint.Scheme == Uri.UriSchemeHttps,
        };
        if (trustsAnybody)
        {
            handler.SslOptions.RemoteCertificateValidationCallback = static (_, certificate, _, _) =>
                certificate is not null;
        }
        else if (authorities is not null)
        {
            handler.SslOptions.CertificateChainPolicy = ChainValidator.Policy(authorities, ChainValidator.ServerAuth);
            handler.SslOptions.RemoteCertificateValidationCallback = (_, _, chain, errors) =>
                chain is not null
                && (errors & ~SslPolicyErrors.RemoteCertificateChainErrors) == SslPolicyErrors.None
                && ChainValidator.Validate(chain, authorities).IsTrusted;
        }

        return handler;
    }
}
