using System.Security.Cryptography.X509Certificates;
using Store.Tls;

namespace Store.Net.Certificates;

/// <summary>
/// Validates the remote side's certificate: CA, validity period, key usage, revocation and allowed names.
/// </summary>
static class CertificateValidator
{
    /// <summary>Returns the reason for rejecting the certificate, or <c>null</c> if the certificate is valid.</summary>
    public static string? Validate(
        X509Certificate2 certificate,
        ChainResult chain,
        TlsMaterial material,
        TlsOptions options
    )
    {
        var subject =
            $"certificate of \"{certificate.Subject}\" (serial {certificate.SerialNumber.ToLowerInvariant()})";
        if (!chain.IsTrusted)
            return "tls: failed to verify certificate: "
                + (chain.Error == ChainError.Untrusted ? "x509: certificate signed by unknown authority: " : "")
                + $"{subject}: {chain.Reason}";
        if (chain.Path.FirstOrDefault(material.Crl.Contains) is { } revoked)
            return ReferenceEquals(revoked, chain.Path[0])
                ? $"{subject}: revoked"
                : $"{subject}: the issuing CA \"{revoked.Subject}\" is revoked";
        return ValidateNames(certificate, options) is { } error ? $"{subject}: {error}" : null;
    }

    static string? ValidateNames(X509Certificate2 certificate, TlsOptions options)
    {
        var flags = options.FlagPrefix.Length == 0 ? "client-" : options.FlagPrefix;
        if (
            options.AllowedCommonNames.Length > 0
            && !options.AllowedCommonNames.Contains(ClientCertificateName.Parse(certificate).CommonName)
        )
            return $"client certificate authentication failed: the common name is not listed in"
                + $" --{flags}cert-allowed-cn";
        if (
            options.AllowedHostNames.Length > 0
            && !options.AllowedHostNames.Any(host => CertificateHosts.Match(certificate, host))
        )
            return $"client certificate authentication failed: the certificate does not match any host in"
                + $" --{flags}cert-allowed-hostname";
        return null;
    }
}
