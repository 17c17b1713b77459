using System.Security.Cryptography.X509Certificates;
using Store.Tls;

namespace Store.Server;

/// <summary>
/// Validates the remote side's certificate: CA, validity period, key usage, revocation and allowed names.
/// </summary>
static class CertificateValidator
{
    /// <summary>Why the certificate is refused; null when it holds.</summary>
    public static string? Refusal(
        X509Certificate2? certificate,
        X509Chain? chain,
        TlsMaterial material,
        TlsOptions options
    )
    {
        if (certificate is null || chain is null)
            return "tls: client didn't provide a certificate";
        var whose = $"certificate of \"{certificate.Subject}\" (serial {certificate.SerialNumber.ToLowerInvariant()})";
        var verdict = ChainValidator.Validate(chain, material.Authorities);
        if (!verdict.IsTrusted)
            return "tls: failed to verify certificate: "
                + (verdict.Error == ChainError.Untrusted ? "x509: certificate signed by unknown authority: " : "")
                + $"{whose}: {verdict.Reason}";
        if (verdict.Path.FirstOrDefault(material.Revoked.Holds) is { } revoked)
            return ReferenceEquals(revoked, verdict.Path[0])
                ? $"{whose}: revoked"
                : $"{whose}: its authority \"{revoked.Subject}\" is revoked";
        return NameRefusal(certificate, options) is { } refusal ? $"{whose}: {refusal}" : null;
    }

    static string? NameRefusal(X509Certificate2 certificate, TlsOptions options)
    {
        var flags = options.FlagPrefix.Length == 0 ? "client-" : options.FlagPrefix;
        if (
            options.AllowedCommonNames.Length > 0
            && !options.AllowedCommonNames.Contains(ClientCertificateName.Of(certificate).CommonName)
        )
            return $"client certificate authentication failed: its common name is not among --{flags}cert-allowed-cn";
        if (
            options.AllowedHostNames.Length > 0
            && !options.AllowedHostNames.Any(host =>
                certificate.MatchesHostname(host, allowWildcards: true, allowCommonName: false)
            )
        )
            return "client certificate authentication failed: it is for none of the hosts in"
                + $" --{flags}cert-allowed-hostname";
        return null;
    }
}
