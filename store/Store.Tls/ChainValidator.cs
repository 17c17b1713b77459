using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Store.Tls;

/// <summary>
/// Validates certificate chains for the store, the agent and the operator. Trusted CAs are compared byte for byte. An
/// attacker can copy an issuer, serial number and subject, and .NET's equality compares only those.
/// </summary>
/// <remarks>
/// 1. An intermediate authority is enough, as it is for Go: what is above it is ignored.
/// 2. Two CAs may have one name, as while one replaces the other. A certificate that does not say whose key has
/// signed it is then tried with each.
/// 3. A certificate may have the name of the authority that has signed it. OpenSSL takes it for its own issuer then,
///    and looks no further.
/// 4. Dates are checked here, too: OpenSSL does not look at those of the last certificate of a chain that has no root.
/// </remarks>
public static class ChainValidator
{
    public const string ClientAuth = "1.3.6.1.5.5.7.3.2",
        ServerAuth = "1.3.6.1.5.5.7.3.1";

    const X509ChainStatusFlags NoRoot = X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot;

    /// <summary>Trusted certificates that share their names are tried one by one. While one authority replaces another
    /// there are two or three.</summary>
    public const int SameSubjectMax = 48;

    /// <summary>For chains that are given to <see cref="Validate(X509Chain, X509Certificate2Collection?)"/>. Nothing is
    /// fetched from elsewhere: a handshake must not wait for strangers.</summary>
    /// <param name="trusted">Null: those of the system.</param>
    /// <param name="purposes">All of which it must be good for, if it says what it is good for.</param>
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

    /// <summary>Validates the certificate of a handshake again, against other CAs than SslStream used.</summary>
    /// <param name="presented">SslStream's chain, which holds the intermediates that the remote side sent.</param>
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
    /// <param name="policy">With what came with the certificate in its ExtraStore.</param>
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

    /// <param name="built">Under a <see cref="Policy"/> for the same CAs.</param>
    public static ChainResult Validate(X509Chain built, X509Certificate2Collection? trusted)
    {
        var result = Evaluate(built, trusted);
        if (result.IsTrusted || trusted is null || built.ChainElements.Count == 0)
            return result;
        var sameSubject = trusted
            .DistinctBy(authority => Convert.ToHexString(authority.RawDataMemory.Span))
            .GroupBy(authority => Convert.ToHexString(authority.SubjectName.RawData))
            .Where(group => group.Count() > 1)
            .SelectMany(group => group)
            .ToList();
        if (sameSubject.Count > SameSubjectMax)
            return result with
            {
                Reason =
                    $"{result.Reason}; {sameSubject.Count} of the trusted authorities share their names with"
                    + $" others, and no more than {SameSubjectMax} may do so",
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
            : new(ChainError.Untrusted, Describe(chain.ChainStatus, "signed by none of the trusted authorities"), []);
    }

    /// <param name="path">From the certificate up to the trusted one, or to the one below
    /// <paramref name="issuer"/>.</param>
    static ChainResult EvaluatePath(
        X509Chain chain,
        X509ChainElement[] path,
        X509Certificate2Collection? trusted,
        X509Certificate2? issuer = null
    )
    {
        var ignored = trusted is null ? X509ChainStatusFlags.NoError : NoRoot;
        // That the last one has not signed itself is known, and who has.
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
            errors == X509ChainStatusFlags.NoError ? "" : Describe(statuses, "not valid now"),
            certificates
        );
    }

    /// <summary>The trusted authority that has signed the last certificate, when the two have one name.</summary>
    static X509Certificate2? SameSubjectIssuer(X509ChainElementCollection elements, X509Certificate2Collection trusted)
    {
        if (elements.Count == 0)
            return null;
        var last = elements[^1].Certificate;
        var name = last.IssuerName.RawData;
        return last.SubjectName.RawData.AsSpan().SequenceEqual(name)
            ? trusted
                .Where(authority => authority.SubjectName.RawData.AsSpan().SequenceEqual(name))
                .Take(SameSubjectMax)
                .FirstOrDefault(authority => MaySign(authority) && CertificateSignature.IsBy(authority, last))
            : null;
    }

    static bool MaySign(X509Certificate2 authority) =>
        authority.Extensions.OfType<X509BasicConstraintsExtension>().Any(basic => basic.CertificateAuthority)
        && authority
            .Extensions.OfType<X509KeyUsageExtension>()
            .All(usage => usage.KeyUsages.HasFlag(X509KeyUsageFlags.KeyCertSign));

    static int FirstTrusted(X509ChainElementCollection elements, X509Certificate2Collection trusted)
    {
        for (var i = 0; i < elements.Count; i++)
        {
            var bytes = elements[i].Certificate.RawDataMemory.Span;
            foreach (var authority in trusted)
                if (bytes.SequenceEqual(authority.RawDataMemory.Span))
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

    static string Describe(IEnumerable<X509ChainStatus> statuses, string otherwise) =>
        string.Join("; ", statuses.Select(status => status.StatusInformation.Trim().TrimEnd('.')).Distinct())
            is { Length: > 0 } words
            ? words
            : otherwise;
}
