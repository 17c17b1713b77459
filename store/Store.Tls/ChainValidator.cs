using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Store.Tls;

/// <summary>
/// Validates certificate chains for the store, the agent and the operator. Trusted CAs are compared byte for byte,
/// because .NET's certificate equality compares only fields that an attacker can copy (issuer, serial number and
/// subject).
/// </summary>
/// <remarks>
/// <list type="number">
/// <item>As in Go, an intermediate CA can be a trust anchor. Certificates above the anchor are ignored.</item>
/// <item>Two CAs may have the same subject, for example during CA rotation. A certificate that does not identify its
/// signing key is then checked against each of those CAs.</item>
/// <item>A certificate may have the same subject as its CA. This case needs special handling, because OpenSSL treats
/// such a certificate as self-signed and stops building the chain.</item>
/// <item>This class also checks validity periods, because OpenSSL skips that check for the last certificate of a chain
/// that has no root.</item>
/// </list>
/// </remarks>
public static class ChainValidator
{
    public const string ClientAuth = "1.3.6.1.5.5.7.3.2",
        ServerAuth = "1.3.6.1.5.5.7.3.1";

    const X509ChainStatusFlags NoRoot = X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot;

    /// <summary>
    /// The maximum number of trusted CAs with the same subject. These CAs are tried one by one. A CA rotation involves
    /// only two or three.
    /// </summary>
    public const int MaxSameSubjectCAs = 48;

    /// <summary>
    /// Creates the policy for chains that are passed to <see cref="Validate(X509Chain, X509Certificate2Collection?)"/>.
    /// Downloads are disabled so that a handshake never waits for an external server.
    /// </summary>
    /// <param name="trusted">The trusted CAs, or <c>null</c> to use the system trust store.</param>
    /// <param name="purposes">
    /// The extended key usages that the certificate must allow, if it has that extension.
    /// </param>
    public static X509ChainPolicy Policy(X509Certificate2Collection? trusted, params ReadOnlySpan<string> purposes)
    {
        var policy = new X509ChainPolicy
        {
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        foreach (var purpose in purposes)
            policy.ApplicationPolicy.Add(new Oid(purpose));
        if (trusted is null)
            return policy;
        policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        policy.CustomTrustStore.AddRange(trusted);
        return policy;
    }

    /// <summary>
    /// Revalidates the certificate from a TLS handshake against CAs other than those that SslStream used.
    /// </summary>
    /// <param name="presented">
    /// The chain that SslStream built, which contains the intermediates that the remote side sent.
    /// </param>
    public static ChainResult Validate(
        X509Certificate2 certificate,
        X509Chain? presented,
        X509Certificate2Collection trusted,
        string purpose
    )
    {
        var policy = Policy(trusted, purpose);
        policy.ExtraStore.AddRange(presented?.ChainPolicy.ExtraStore ?? []);
        return Validate(certificate, policy, trusted);
    }

    /// <summary>Builds and validates a chain.</summary>
    /// <param name="policy">
    /// The chain policy, with the intermediates that accompanied the certificate in its ExtraStore.
    /// </param>
    public static ChainResult Validate(
        X509Certificate2 certificate,
        X509ChainPolicy policy,
        X509Certificate2Collection? trusted
    )
    {
        using var chain = new X509Chain();
        chain.ChainPolicy = policy;
        chain.Build(certificate);
        return Validate(chain, trusted);
    }

    /// <summary>Validates a chain that has already been built.</summary>
    /// <param name="built">A chain that was built with a <see cref="Policy"/> for the same CAs.</param>
    public static ChainResult Validate(X509Chain built, X509Certificate2Collection? trusted)
    {
        var result = Evaluate(built, trusted);
        if (result.IsTrusted || trusted is null || built.ChainElements.Count == 0)
            return result;
        var sameSubject = trusted
            .DistinctBy(ca => Convert.ToHexString(ca.RawDataMemory.Span))
            .GroupBy(ca => Convert.ToHexString(ca.SubjectName.RawData))
            .Where(group => group.Count() > 1)
            .SelectMany(group => group)
            .ToList();
        if (sameSubject.Count > MaxSameSubjectCAs)
            return result with
            {
                Reason =
                    $"{result.Reason}; {sameSubject.Count} trusted CAs have duplicate subjects, which exceeds the limit"
                    + $" of {MaxSameSubjectCAs}",
            };
        foreach (var one in sameSubject)
        {
            using var chain = new X509Chain();
            chain.ChainPolicy = built.ChainPolicy.Clone();
            chain.ChainPolicy.CustomTrustStore.Clear();
            chain.ChainPolicy.CustomTrustStore.Add(one);
            chain.Build(built.ChainElements[0].Certificate);
            if (Evaluate(chain, [one]) is { IsTrusted: true } valid)
                return valid;
        }

        return result;
    }

    static ChainResult Evaluate(X509Chain chain, X509Certificate2Collection? trusted)
    {
        var elements = chain.ChainElements;
        var end = trusted is null ? elements.Count - 1 : FirstTrusted(elements, trusted);
        if (end >= 0)
            return EvaluatePath(chain, [.. elements.Take(end + 1)], trusted);
        return SameSubjectIssuer(elements, trusted!) is { } issuer
            ? EvaluatePath(chain, [.. elements], trusted, issuer)
            : new(ChainError.Untrusted, Describe(chain.ChainStatus, "not signed by a trusted CA"), []);
    }

    /// <summary>Validates the certificates on a path.</summary>
    /// <param name="path">
    /// The chain from the leaf up to the trusted certificate, or up to the certificate that <paramref name="issuer"/>
    /// signed.
    /// </param>
    static ChainResult EvaluatePath(
        X509Chain chain,
        X509ChainElement[] path,
        X509Certificate2Collection? trusted,
        X509Certificate2? issuer = null
    )
    {
        var ignored = trusted is null ? X509ChainStatusFlags.NoError : NoRoot;
        // Ignore OpenSSL's signature error for a last certificate that only appears to be self-signed. Its signature
        // has already been verified against the real issuer.
        var ignoredOfLast = issuer is null ? ignored : ignored | X509ChainStatusFlags.NotSignatureValid;
        var statuses = path.SelectMany(element =>
                element.ChainElementStatus.Where(status =>
                    (status.Status & ~(element == path[^1] ? ignoredOfLast : ignored)) != X509ChainStatusFlags.NoError
                )
            )
            .ToArray();
        var errors = statuses.Aggregate(X509ChainStatusFlags.NoError, (all, status) => all | status.Status);
        var now = TimeOf(chain.ChainPolicy);
        IReadOnlyList<X509Certificate2> certificates =
        [
            .. path.Select(element => element.Certificate),
            .. issuer is null ? [] : new[] { issuer },
        ];
        if (certificates.Any(certificate => certificate.NotBefore > now || certificate.NotAfter < now))
            errors |= X509ChainStatusFlags.NotTimeValid;
        return new(
            ErrorOf(errors),
            errors == X509ChainStatusFlags.NoError ? "" : Describe(statuses, "expired or not yet valid"),
            certificates
        );
    }

    /// <summary>
    /// Returns the trusted CA that signed the last certificate in the chain and has the same subject as that
    /// certificate. Returns <c>null</c> if there is no such CA.
    /// </summary>
    static X509Certificate2? SameSubjectIssuer(X509ChainElementCollection elements, X509Certificate2Collection trusted)
    {
        if (elements.Count == 0)
            return null;
        var last = elements[^1].Certificate;
        var name = last.IssuerName.RawData;
        return last.SubjectName.RawData.AsSpan().SequenceEqual(name)
            ? trusted
                .Where(ca => ca.SubjectName.RawData.AsSpan().SequenceEqual(name))
                .Take(MaxSameSubjectCAs)
                .FirstOrDefault(ca => CanSignCertificates(ca) && CertificateSignature.IsSignedBy(ca, last))
            : null;
    }

    static bool CanSignCertificates(X509Certificate2 ca) =>
        ca.Extensions.OfType<X509BasicConstraintsExtension>().Any(basic => basic.CertificateAuthority)
        && ca.Extensions.OfType<X509KeyUsageExtension>()
            .All(usage => usage.KeyUsages.HasFlag(X509KeyUsageFlags.KeyCertSign));

    static int FirstTrusted(X509ChainElementCollection elements, X509Certificate2Collection trusted)
    {
        for (var i = 0; i < elements.Count; i++)
        {
            var bytes = elements[i].Certificate.RawDataMemory.Span;
            foreach (var ca in trusted)
                if (bytes.SequenceEqual(ca.RawDataMemory.Span))
                    return i;
        }

        return -1;
    }

    static DateTime TimeOf(X509ChainPolicy policy) =>
        policy.VerificationTimeIgnored ? DateTime.Now : policy.VerificationTime.ToLocalTime();

    static ChainError ErrorOf(X509ChainStatusFlags errors) =>
        errors == X509ChainStatusFlags.NoError ? ChainError.None
        : (errors & (NoRoot | X509ChainStatusFlags.NotSignatureValid)) != X509ChainStatusFlags.NoError
            ? ChainError.Untrusted
        : errors.HasFlag(X509ChainStatusFlags.NotTimeValid) ? ChainError.Expired
        : errors.HasFlag(X509ChainStatusFlags.NotValidForUsage) ? ChainError.WrongUsage
        : ChainError.Other;

    static string Describe(IEnumerable<X509ChainStatus> statuses, string fallback) =>
        string.Join("; ", statuses.Select(status => status.StatusInformation.Trim().TrimEnd('.')).Distinct())
            is { Length: > 0 } description
            ? description
            : fallback;
}
