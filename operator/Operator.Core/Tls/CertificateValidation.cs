using System.Collections.Concurrent;
using System.Formats.Asn1;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Store.Tls;

namespace Operator.Core.Tls;

/// <summary>
/// Validates the Secret of an externally issued certificate before it is copied, and before a member is restarted
/// with it. The checks are the same as those in the store.
/// </summary>
static class CertificateValidation
{
    /// <summary>
    /// Caches validation results per PEM text, because signature checks are expensive and a reconcile validates each
    /// one several times. A cached result expires as soon as any certificate involved becomes valid or expires.
    /// </summary>
    static readonly ConditionalWeakTable<
        string,
        ConcurrentDictionary<(string Trusted, bool IsServer), CachedResult>
    > Cache = [];

    /// <param name="CA">The trusted CA at which the chain ends, or <c>null</c> if there is an error.</param>
    sealed record CachedResult(string? Error, TrustedCA? CA, DateTime From, DateTime Until);

    /// <summary>
    /// Returns the reason and message of a validation error, or <c>null</c> if members and clients would accept the
    /// certificate.
    /// </summary>
    /// <param name="isServer">
    /// Whether the certificate must be valid for server authentication as well as client authentication.
    /// </param>
    public static (Reason Reason, string Message)? Validate(
        ClusterView view,
        TlsSide side,
        V1Secret secret,
        bool isServer
    )
    {
        var (name, now, added) = (secret.Metadata.Name, view.ObservedAt, view.TrustBundle(side).CAs);
        string[] required =
        [
            CertificateSecret.CertificateEntry,
            CertificateSecret.KeyEntry,
            .. added.Count == 0 ? [CertificateSecret.CAEntry] : Array.Empty<string>(),
        ];
        if (required.FirstOrDefault(entry => OwnedSecret.Text(secret, entry) is null) is { } missing)
            return (
                Reason.SecretInvalid,
                $"Secret {name} has no {missing}; it must contain tls.crt, tls.key and ca.crt in PEM format"
            );
        if (Certificate.Read(secret, CertificateSecret.CertificateEntry, keyEntry: null) is null)
            return (
                Reason.SecretInvalid,
                $"tls.crt in Secret {name} is not a PEM certificate, or contains a malformed certificate"
            );
        if (OwnedSecret.Text(secret, CertificateSecret.CAEntry) is not null && TrustedCA.In(secret).Count == 0)
            return (
                Reason.SecretInvalid,
                $"ca.crt in Secret {name} is not a PEM certificate, or contains a malformed certificate"
            );
        if (CertificateSecret.Leaf(secret) is not { } leaf)
            return (
                Reason.SecretInvalid,
                $"tls.key in Secret {name} does not match tls.crt; it must be the certificate's private key,"
                    + $" unencrypted and in PEM format"
            );
        if (leaf.NotAfter <= now)
            return (TlsReasons.CertificateExpired, $"the certificate in Secret {name} expired at {leaf.NotAfter:u}");
        if (leaf.NotBefore > now)
            return (
                TlsReasons.CertificateUntrusted,
                $"the certificate in Secret {name} is not valid before {leaf.NotBefore:u}"
            );
        var result = ValidateCached(leaf.Pem, TrustedCA.Join([.. TrustedCA.In(secret), .. added]), now, isServer);
        var chain = TrustedCA.In(secret.Data[CertificateSecret.CertificateEntry]).Append(result.CA);
        if (chain.Any(ca => ca is not null && view.IsDistrusted(ca.KeyId)))
            return (
                TlsReasons.CertificateUntrusted,
                $"the certificate in Secret {name} is from a CA in spec.tls.distrustedCAs; issue it from another CA"
            );
        return result.Error is { } error
            ? (TlsReasons.CertificateUntrusted, $"the certificate in Secret {name} {error}")
            : null;
    }

    /// <summary>Returns the trusted CA of a valid certificate, or <c>null</c> if the certificate is invalid.</summary>
    public static TrustedCA? FindCA(Certificate leaf, string trusted, DateTime now) =>
        ValidateCached(leaf.Pem, trusted, now, isServer: false).CA;

    /// <summary>Returns the one of <paramref name="trusted"/> that has signed a CA, or <c>null</c>.</summary>
    public static TrustedCA? FindIssuer(TrustedCA ca, IEnumerable<TrustedCA> trusted, DateTime now) =>
        ValidateCached(ca.Pem, TrustedCA.Join(trusted), now, isServer: false).CA;

    static CachedResult ValidateCached(string pem, string trusted, DateTime now, bool isServer)
    {
        var results = Cache.GetOrCreateValue(pem);
        if (
            results.GetValueOrDefault((trusted, isServer)) is not { } result
            || now < result.From
            || now >= result.Until
        )
            results[(trusted, isServer)] = result = ValidateChain(pem, trusted, now, isServer);
        return result;
    }

    /// <summary>
    /// Validates the chain as the store does in a handshake, where an intermediate CA in ca.crt is a sufficient trust
    /// anchor.
    /// </summary>
    static CachedResult ValidateChain(string pem, string caBundle, DateTime now, bool isServer)
    {
        X509Certificate2Collection presented = [],
            trusted = [];
        try
        {
            presented = PemFile.FromText(CertificateSecret.CertificateEntry, pem).Certificates();
            trusted = PemFile.FromText(CertificateSecret.CAEntry, caBundle).Certificates();
            var dates = presented
                .Concat(trusted)
                .SelectMany(certificate =>
                    new[] { certificate.NotBefore.ToUniversalTime(), certificate.NotAfter.ToUniversalTime() }
                )
                .ToList();
            var verdict = Verify(presented, trusted, now, isServer);
            return new CachedResult(
                Describe(verdict, isServer)
                    ?? (PresentedChain.FindProblem(presented) is { } problem ? $"cannot be used: {problem}" : null),
                verdict.IsTrusted ? TrustedCA.From(verdict.Path[^1]) : null,
                dates.Where(date => date <= now).DefaultIfEmpty(DateTime.MinValue).Max(),
                dates.Where(date => date > now).DefaultIfEmpty(DateTime.MaxValue).Min()
            );
        }
        catch (Exception failure) when (failure is PemException or CryptographicException or AsnContentException)
        {
            return new CachedResult(
                $"cannot be parsed completely: {failure.Message}",
                CA: null,
                DateTime.MinValue,
                DateTime.MaxValue
            );
        }
        finally
        {
            foreach (var certificate in presented.Concat(trusted))
                certificate.Dispose();
        }
    }

    static ChainResult Verify(
        X509Certificate2Collection presented,
        X509Certificate2Collection trusted,
        DateTime now,
        bool isServer
    )
    {
        string[] purposes = isServer
            ? [ChainValidator.ClientAuth, ChainValidator.ServerAuth]
            : [ChainValidator.ClientAuth];
        var policy = ChainValidator.Policy(trusted, purposes);
        policy.VerificationTime = now;
        policy.ExtraStore.AddRange(presented);
        return ChainValidator.Validate(presented[0], policy, trusted);
    }

    static string? Describe(ChainResult verdict, bool isServer) =>
        verdict.Error switch
        {
            ChainError.None => null,
            ChainError.Untrusted =>
                "does not chain to a CA in ca.crt, either directly or through the intermediate certificates in tls.crt",
            ChainError.Expired => "was issued by a CA that is expired or not valid yet",
            ChainError.WrongUsage =>
                $"is not valid for {(isServer ? "server and " : "")}client authentication; its extended key usage must"
                    + $" allow this or be absent",
            _ => $"would be rejected by the members: {verdict.Reason}",
        };
}
