using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Store.Tls;

/// <summary>The certificate that a server presented, and the result of its validation.</summary>
/// <param name="Host">The name that the client asked for.</param>
/// <param name="Issuer">The issuer at the end of the chain that the server sent.</param>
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

/// <summary>The client side of every TLS connection of the store, the agent, the operator and the plugin.</summary>
public static class TlsClient
{
    /// <param name="certificate">Presented whichever CAs the server says that it accepts. Null for none.</param>
    /// <param name="trusted">Returns the trusted CAs. It is called for every handshake, so they can be rotated. Null
    /// selects the system's CAs.</param>
    /// <param name="accept">Decides the handshake, typically by <see cref="ServerCertificate.IsValid"/>. It may throw
    /// to report a reason.</param>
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
            CertificateChainPolicy = trusted is null ? null : ChainValidator.Policy([]),
            RemoteCertificateValidationCallback = (stream, presented, chain, errors) =>
                presented is X509Certificate2 server
                && chain is not null
                && accept(
                    new(
                        server,
                        (stream as SslStream)?.TargetHostName ?? "",
                        MatchesHost: !errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch),
                        trusted is null
                            ? ValidateWithSystemCas(chain, errors)
                            : ChainValidator.Validate(server, chain, trusted(), ChainValidator.ServerAuth),
                        (chain.ChainElements.LastOrDefault()?.Certificate ?? server).Issuer
                    )
                ),
        };

    /// <summary>SslStream has validated the chain already, so its rejection is final.</summary>
    static ChainResult ValidateWithSystemCas(X509Chain chain, SslPolicyErrors errors) =>
        ChainValidator.Validate(chain, trusted: null) switch
        {
            { IsTrusted: true } when errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors) => new(
                ChainError.Other,
                "its chain is invalid",
                []
            ),
            var result => result,
        };
}
