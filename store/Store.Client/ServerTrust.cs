using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Store.Tls;

namespace Store.Client;

/// <summary>Verifies the certificate of a server, and explains a rejection to the user.</summary>
/// <param name="caFile">The PEM bundle of trusted CAs, or <c>null</c> to use the system trust store.</param>
/// <param name="caAdvice">The hint to show if the system does not trust the server's CA.</param>
/// <param name="hostAdvice">The hint to show if the host does not match the certificate.</param>
public sealed class ServerTrust(string? caFile, string caAdvice, string? hostAdvice = null)
{
    const int MaxReportedHosts = 5;

    /// <summary>
    /// Creates the TLS options. An invalid certificate fails the handshake with a <see cref="ClientException"/> that
    /// explains the reason.
    /// </summary>
    /// <param name="certificate">The client certificate, or <c>null</c> for none.</param>
    public SslClientAuthenticationOptions SslOptions(
        bool insecureSkipVerify,
        SslStreamCertificateContext? certificate = null
    ) =>
        TlsClient.Options(
            certificate,
            caFile is null || insecureSkipVerify ? null : () => CredentialFiles.ReadCAs(caFile),
            server =>
                server.IsValid || insecureSkipVerify
                    ? true
                    : throw new ClientException($"the certificate of {server.Host} {Explain(server)}")
        );

    string Explain(ServerCertificate server) =>
        server switch
        {
            { MatchesHost: false } => $"is valid only for {HostsOf(server.Certificate)};"
                + $" {hostAdvice ?? "use a host name that matches the certificate"}",
            { Chain.Error: not ChainError.Untrusted } => $"is invalid: {server.Chain.Reason}",
            _ when caFile is null =>
                $"is signed by {server.Issuer}, which is not in the system trust store; {caAdvice}",
            _ => $"is signed by {server.Issuer}, which is not in {caFile}; add the CA to that file, or configure the"
                + $" server to send its intermediate certificates",
        };

    static string HostsOf(X509Certificate2 certificate)
    {
        var names = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().ToList();
        return string.Join(
            ", ",
            names
                .SelectMany(name => name.EnumerateDnsNames())
                .Select(UntrustedText.Name)
                .Concat(names.SelectMany(name => name.EnumerateIPAddresses()).Select(address => address.ToString()))
                .DefaultIfEmpty("an empty list of hosts")
                .Take(MaxReportedHosts)
        );
    }
}
