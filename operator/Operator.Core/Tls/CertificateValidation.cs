using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Store.Tls;

namespace Operator.Core.Tls;

/// <summary>Validates a Secret from another issuer as the store would, before a member is restarted with it.</summary>
static class CertificateValidation
{
    static readonly string[] Entries =
    [
        CertificateSecret.CertificateEntry,
        CertificateSecret.KeyEntry,
        CertificateSecret.AuthorityEntry,
    ];

    /// <summary>A pass asks several times, and signatures are arithmetic: a verdict goes with the Secret, until a date
    /// in one of its certificates passes.</summary>
    static readonly ConditionalWeakTable<V1Secret, ConcurrentDictionary<bool, Judged>> Verdicts = [];

    sealed record Judged(string? Why, DateTime From, DateTime Until);

    /// <summary>In one word and in a sentence; null when members and clients would take it.</summary>
    /// <param name="serves">Whether it has to be good for servers, too, and not for clients alone.</param>
    public static (Reason Reason, string Message)? Of(V1Secret secret, DateTime now, bool serves)
    {
        var name = secret.Metadata.Name;
        if (Entries.FirstOrDefault(entry => OwnedSecret.Text(secret, entry) is null) is { } missing)
            return (
                Reason.SecretInvalid,
                $"Secret {name} has no {missing}; it needs tls.crt, tls.key and ca.crt, in PEM"
            );
        if (Certificate.Read(secret, CertificateSecret.CertificateEntry, keyEntry: null) is null)
            return (Reason.SecretInvalid, $"tls.crt of Secret {name} is no certificate in PEM, or has a damaged one");
        if (Certificate.Read(secret, CertificateSecret.AuthorityEntry, keyEntry: null) is null)
            return (Reason.SecretInvalid, $"ca.crt of Secret {name} is no certificate in PEM, or has a damaged one");
        if (CertificateSecret.Leaf(secret) is not { } leaf)
            return (
                Reason.SecretInvalid,
                $"tls.key of Secret {name} is not the key of its tls.crt; it has to be that one, in PEM and"
                    + " without a password"
            );
        if (leaf.NotAfter <= now)
            return (TlsReasons.CertificateExpired, $"the certificate in Secret {name} expired at {leaf.NotAfter:u}");
        if (leaf.NotBefore > now)
            return (
                TlsReasons.CertificateUntrusted,
                $"the certificate in Secret {name} is not valid before {leaf.NotBefore:u}"
            );
        var verdicts = Verdicts.GetOrCreateValue(secret);
        if (verdicts.GetValueOrDefault(serves) is not { } judged || now < judged.From || now >= judged.Until)
            verdicts[serves] = judged = Judge(
                leaf.Pem,
                OwnedSecret.Text(secret, CertificateSecret.AuthorityEntry)!,
                now,
                serves
            );
        return judged.Why is { } why
            ? (TlsReasons.CertificateUntrusted, $"the certificate in Secret {name} {why}")
            : null;
    }

    /// <summary>As the store judges a handshake: an intermediate authority in ca.crt is enough.</summary>
    static Judged Judge(string pem, string authorities, DateTime now, bool serves)
    {
        X509Certificate2Collection shown = [],
            trusted = [];
        try
        {
            shown.ImportFromPem(pem);
            trusted.ImportFromPem(authorities);
            var dates = shown
                .Concat(trusted)
                .SelectMany(certificate =>
                    new[] { certificate.NotBefore.ToUniversalTime(), certificate.NotAfter.ToUniversalTime() }
                )
                .ToList();
            return new Judged(
                Untrusted(shown, trusted, now, serves),
                dates.Where(date => date <= now).DefaultIfEmpty(DateTime.MinValue).Max(),
                dates.Where(date => date > now).DefaultIfEmpty(DateTime.MaxValue).Min()
            );
        }
        catch (CryptographicException failure)
        {
            return new Judged($"cannot be read to its end: {failure.Message}", DateTime.MinValue, DateTime.MaxValue);
        }
        finally
        {
            foreach (var certificate in shown.Concat(trusted))
                certificate.Dispose();
        }
    }

    static string? Untrusted(
        X509Certificate2Collection shown,
        X509Certificate2Collection trusted,
        DateTime now,
        bool serves
    )
    {
        string[] purposes = serves
            ? [ChainValidator.ClientAuth, ChainValidator.ServerAuth]
            : [ChainValidator.ClientAuth];
        var policy = ChainValidator.Policy(trusted, purposes);
        policy.VerificationTime = now;
        policy.ExtraStore.AddRange(shown);
        var verdict = ChainValidator.Validate(shown[0], policy, trusted);
        return verdict.Error switch
        {
            ChainError.None => null,
            ChainError.Untrusted =>
                "is signed by none of the authorities in its ca.crt, nor by intermediate ones in its tls.crt",
            ChainError.Expired => "has an authority that is not valid now",
            ChainError.WrongUsage =>
                $"is not good for {(serves ? "servers and " : "")}clients; its extended key usage has to name"
                    + " that, or be absent",
            _ => $"would be refused by members: {verdict.Reason}",
        };
    }
}
