using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace Store.Tls;

/// <summary>The certificate that a server presented, and the result of its validation.</summary>
/// <param name="Host">The host name that the client requested.</param>
/// <param name="Issuer">The issuer of the last certificate in the chain that the server sent.</param>
public sealed record ServerCertificate(
    X509Certificate2 Certificate,
    string Host,
    bool MatchesHost,
    ChainResult Chain,
    string Issuer
)
{
    public bool IsValid => MatchesHost && Chain.IsTrusted;
}

/// <summary>
/// Configures the client side of all TLS connections of the store, the agent, the operator and the plugin.
/// </summary>
public static class TlsClient
{
    /// <summary>Creates the TLS client options.</summary>
    /// <param name="certificate">
    /// The client certificate, or <c>null</c> for none. It is presented regardless of which CAs the server advertises.
    /// </param>
    /// <param name="trusted">
    /// Returns the trusted CAs. It is called for every handshake, which allows CA rotation. If <c>null</c>, the system
    /// trust store is used.
    /// </param>
    /// <param name="accept">
    /// Decides whether to accept the server, typically based on <see cref="ServerCertificate.IsValid"/>. It may throw
    /// to report a reason.
    /// </param>
    public static SslClientAuthenticationOptions Options(
        SslStreamCertificateContext? certificate,
        Func<X509Certificate2Collection>? trusted,
        Func<ServerCertificate, bool> accept
    ) =>
        new()
        {
            // A resumed session would skip the validation against the current CAs.
            AllowTlsResume = false,
            ClientCertificateContext = certificate,
            // The empty trust store keeps SslStream from loading the system's CAs and from downloading issuers.
            CertificateChainPolicy = ChainValidator.Policy([]),
            RemoteCertificateValidationCallback = (stream, presented, chain, _) =>
                presented is X509Certificate2 server
                && chain is not null
                && accept(Inspect(server, chain, (stream as SslStream)?.TargetHostName ?? "", trusted?.Invoke())),
        };

    /// <summary>
    /// Replaces the validation in a handler that a library has configured, and keeps its client certificate.
    /// KubernetesClient.Aot would accept a certificate of the cluster's CA for any host name.
    /// </summary>
    /// <param name="trusted">The trusted CAs, or <c>null</c> to use the system trust store.</param>
    public static void ReplaceValidation(SocketsHttpHandler handler, X509Certificate2Collection? trusted)
    {
        var own = Options(certificate: null, trusted is null ? null : () => trusted, Require);
        handler.SslOptions.AllowTlsResume = own.AllowTlsResume;
        handler.SslOptions.CertificateChainPolicy = own.CertificateChainPolicy;
        handler.SslOptions.RemoteCertificateValidationCallback = own.RemoteCertificateValidationCallback;

        static bool Require(ServerCertificate server) =>
            server switch
            {
                { IsValid: true } => true,
                { MatchesHost: false } => throw new AuthenticationException(
                    $"the server certificate is not valid for {server.Host}"
                ),
                _ => throw new AuthenticationException($"untrusted certificate: {server.Chain.Reason}"),
            };
    }

    static ServerCertificate Inspect(
        X509Certificate2 server,
        X509Chain chain,
        string host,
        X509Certificate2Collection? trusted
    ) =>
        new(
            server,
            host,
            CertificateHosts.Match(server, host),
            ChainValidator.Validate(server, chain, trusted, ChainValidator.ServerAuth),
            (chain.ChainElements.LastOrDefault()?.Certificate ?? server).Issuer
        );
}
