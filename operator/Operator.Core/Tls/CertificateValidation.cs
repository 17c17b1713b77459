using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Store.Tls;

namespace Operator.Core.Tls;

/// <summary>
/// Validates the Secret of an externally issued certificate before a member is restarted with it. The checks are the
/// same as those in the store.
/// </summary>
static class CertificateValidation
{
    static readonly string[] Entries =
    [
        CertificateSecret.CertificateEntry,
        CertificateSecret.KeyEntry,
        CertificateSecret.CAEntry,
    ];

    /// <summary>
    /// Caches validation results per Secret, because signature checks are expensive and a reconcile validates each
    /// Secret several times. A cached result expires as soon as any certificate in the Secret becomes valid or expires.
    /// </summary>
    static readonly ConditionalWeakTable<V1Secret, ConcurrentDictionary<bool, CachedResult>> Cache = [];

    sealed record CachedResult(string? Error, DateTime From, DateTime Until);

    /// <summary>
    /// Returns the reason and message of a validation error, or <c>null</c> if members and clients would accept the
    /// certificate.
    /// </summary>
    /// <param name="isServer">
    /// Whether the certificate must be valid for server authentication as well as client authentication.
    /// </param>
    public static (Reason Reason, string Message)? Validate(V1Secret secret, DateTime now, bool isServer)
    {
        var name = secret.Metadata.Name;
        if (Entries.FirstOrDefault(entry => OwnedSecret.Text(secret, entry) is null) is { } missing)
            return (
                Reason.SecretInvalid,
                $"Secret {name} has no {missing}; it must contain tls.crt, tls.key and ca.crt in PEM format"
            );
        if (Certificate.Read(secret, CertificateSecret.CertificateEntry, keyEntry: null) is null)
            return (
                Reason.SecretInvalid,
                $"tls.crt in Secret {name} is not a PEM certificate, or contains a malformed certificate"
            );
        if (Certificate.Read(secret, CertificateSecret.CAEntry, keyEntry: null) is null)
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
        var results = Cache.GetOrCreateValue(secret);
        if (results.GetValueOrDefault(isServer) is not { } result || now < result.From || now >= result.Until)
            results[isServer] = result = ValidateChain(
                leaf.Pem,
                OwnedSecret.Text(secret, CertificateSecret.CAEntry)!,
                now,
                isServer
            );
        return result.Error is { } error
            ? (TlsReasons.CertificateUntrusted, $"the certificate in Secret {name} {error}")
            : null;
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
            return new CachedResult(
                DescribeChainError(presented, trusted, now, isServer),
                dates.Where(date => date <= now).DefaultIfEmpty(DateTime.MinValue).Max(),
                dates.Where(date => date > now).DefaultIfEmpty(DateTime.MaxValue).Min()
            );
        }
        catch (Exception failure) when (failure is PemException or CryptographicException)
        {
            return new CachedResult(
                $"cannot be parsed completely: {failure.Message}",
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

    static string? DescribeChainError(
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
        var verdict = ChainValidator.Validate(presented[0], policy, trusted);
        return verdict.Error switch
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
}
