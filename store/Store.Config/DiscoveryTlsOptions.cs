using System.Net.Security;
using Store.Protocol;
using Store.Tls;

namespace Store.Config;

/// <summary>Contains the TLS settings for --discovery-endpoints. Paths that are not configured are empty.</summary>
public sealed record DiscoveryTlsOptions(string CertFile, string KeyFile, string CAFile, bool InsecureSkipVerify)
{
    public static readonly DiscoveryTlsOptions None = new("", "", "", InsecureSkipVerify: false);

    /// <summary>Creates an HTTP handler that connects to the endpoint with these settings.</summary>
    /// <exception cref="ConfigurationException">A certificate or key file is unreadable or invalid.</exception>
    public SocketsHttpHandler CreateHandler(Uri endpoint) =>
        new()
        {
            SslOptions = Load(),
            // An HTTP proxy does not forward plaintext gRPC.
            UseProxy = endpoint.Scheme == Uri.UriSchemeHttps,
        };

    SslClientAuthenticationOptions Load()
    {
        try
        {
            var certificate = PemFile
                .Read("--discovery-cert", CertFile)
                ?.WithKey(PemFile.Read("--discovery-key", KeyFile)!);
            var trusted = PemFile.Read("--discovery-cacert", CAFile)?.Certificates();
            return TlsClient.Options(certificate, trusted is null ? null : () => trusted, server =>
                server.IsValid || InsecureSkipVerify
            );
        }
        catch (PemException exception)
        {
            throw new ConfigurationException(exception.Message);
        }
    }
}
