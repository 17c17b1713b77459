using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Store.Tls;

/// <summary>
/// Checks a path whose signatures have been verified. As in Go, the rules also apply to the trusted certificate at its
/// end.
/// </summary>
static class ChainRules
{
    const string AnyPurpose = "2.5.29.37.0";

    /// <summary>The extensions that may be critical.</summary>
    static readonly string[] KnownExtensions =
    [
        "2.5.29.15", // keyUsage
        "2.5.29.19", // basicConstraints
        "2.5.29.31", // cRLDistributionPoints
        "2.5.29.37", // extKeyUsage
        NameConstraints.SubjectAlternativeName,
        NameConstraints.Extension,
        .. PolicyConstraints.Extensions,
    ];

    /// <param name="path">The certificates from the leaf to the trusted one.</param>
    public static ChainResult Check(X509Certificate2[] path, string[] purposes, DateTime utcNow, NameConstraints names)
    {
        // The CAs come first, so that no message quotes a certificate that its issuer was not allowed to sign.
        for (var i = path.Length - 1; i >= 0; i--)
        {
            var certificate = path[i];
            var name = i == 0 ? "the certificate" : $"the CA \"{certificate.Subject}\"";
            if (FindValidityProblem(certificate, utcNow) is { } validity)
                return new(ChainError.Expired, $"{name} {validity}", path);
            if (purposes.FirstOrDefault(purpose => !Allows(certificate, purpose)) is { } missing)
            {
                var side = missing == ChainValidator.ServerAuth ? "server" : "client";
                var reason = $"the extended key usage of {name} does not allow {side} authentication";
                return new(ChainError.WrongUsage, reason, path);
            }
            var problem = CertificateKey.FindProblem(certificate, CertificateKey.MinRemoteRsaBits)
                ?? FindExtensionProblem(certificate)
                ?? (i == 0 ? null : FindIssuerProblem(certificate, path[..i], isTrusted: i == path.Length - 1))
                ?? (i == 0 ? null : names.FindViolation(certificate, path[..i]));
            if (problem is not null)
                return new(ChainError.Other, $"{name} {problem}", path);
        }

        return PolicyConstraints.AreMet(path)
            ? new(ChainError.None, "", path)
            : new(ChainError.Other, "a CA requires a certificate policy that is common to the whole chain", path);
    }

    static string? FindValidityProblem(X509Certificate2 certificate, DateTime utcNow)
    {
        var (from, until) = (certificate.NotBefore.ToUniversalTime(), certificate.NotAfter.ToUniversalTime());
        if (utcNow > until)
            return $"expired at {until:u}";
        return utcNow < from ? $"is not valid before {from:u}" : null;
    }

    static bool Allows(X509Certificate2 certificate, string purpose) =>
        certificate
            .Extensions.OfType<X509EnhancedKeyUsageExtension>()
            .All(usage =>
                usage.EnhancedKeyUsages.Cast<Oid>().Any(oid => oid.Value == purpose || oid.Value == AnyPurpose)
            );

    static string? FindExtensionProblem(X509Certificate2 certificate)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        foreach (var extension in certificate.Extensions)
        {
            var oid = extension.Oid!.Value!;
            if (!seen.Add(oid))
                return $"has the extension {oid} twice";
            if (extension.Critical && !KnownExtensions.Contains(oid, StringComparer.Ordinal))
                return $"has the unsupported critical extension {oid}";
        }

        return
            certificate.Extensions[NameConstraints.SubjectAlternativeName] is { Critical: true }
            && !NameConstraints.HasSupportedName(certificate)
            ? "has critical subject alternative names, none of which is of a supported kind"
            : null;
    }

    /// <param name="issued">The certificates on the path that precede the CA, starting with the leaf.</param>
    static string? FindIssuerProblem(X509Certificate2 ca, X509Certificate2[] issued, bool isTrusted)
    {
        var basic = ca.Extensions.OfType<X509BasicConstraintsExtension>().FirstOrDefault();
        // Certificates before version 3 must not have extensions. Such a certificate is a CA only if it is trusted.
        var isCA = (isTrusted || ca.Version >= 3) && (basic?.CertificateAuthority ?? ca.Version < 3);
        if (!isCA)
            return "may not sign certificates, because its basic constraints do not mark it as a CA";
        if (
            ca
                .Extensions.OfType<X509KeyUsageExtension>()
                .Any(use => !use.KeyUsages.HasFlag(X509KeyUsageFlags.KeyCertSign))
        )
            return "may not sign certificates, because its key usage lacks keyCertSign";
        if (basic is { HasPathLengthConstraint: true } && issued.Length - 1 > basic.PathLengthConstraint)
            return $"allows at most {basic.PathLengthConstraint} intermediate CAs";
        return null;
    }
}
