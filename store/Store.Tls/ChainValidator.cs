using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Store.Tls;

/// <summary>
/// Validates certificate chains for the store, the agent, the operator and the plugin, with the same result as etcd:
/// a certificate is valid if one of the paths that <see cref="ChainBuilder"/> finds meets the <see cref="ChainRules"/>.
/// </summary>
/// <remarks>
/// <see cref="X509Chain"/> cannot do this. It tries only one path, which it selects by names and serial numbers instead
/// of signatures, and it accepts SHA-1. It therefore rejects the certificates of a CA that was reissued with its old
/// key, or that has the same subject as another trusted CA.
/// </remarks>
public static class ChainValidator
{
    public const string ClientAuth = "1.3.6.1.5.5.7.3.2",
        ServerAuth = "1.3.6.1.5.5.7.3.1";

    /// <summary>
    /// Creates a policy that neither loads the system's CAs nor downloads anything, so that a handshake never waits for
    /// an external server.
    /// </summary>
    /// <param name="purposes">
    /// The extended key usages that the certificate must allow, if it has that extension.
    /// </param>
    public static X509ChainPolicy Policy(X509Certificate2Collection trusted, params ReadOnlySpan<string> purposes)
    {
        var policy = new X509ChainPolicy
        {
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
            TrustMode = X509ChainTrustMode.CustomRootTrust,
        };
        foreach (var purpose in purposes)
            policy.ApplicationPolicy.Add(new Oid(purpose));
        policy.CustomTrustStore.AddRange(trusted);
        return policy;
    }

    /// <summary>Validates the certificate from a TLS handshake.</summary>
    /// <param name="presented">
    /// The chain that SslStream built, which contains the intermediates that the remote side sent.
    /// </param>
    /// <param name="trusted">The trusted CAs, or <c>null</c> to use the system trust store.</param>
    public static ChainResult Validate(
        X509Certificate2 certificate,
        X509Chain? presented,
        X509Certificate2Collection? trusted,
        string purpose
    )
    {
        var policy = Policy([], purpose);
        policy.ExtraStore.AddRange(presented?.ChainPolicy.ExtraStore ?? []);
        return Validate(certificate, policy, trusted ?? SystemCAs());
    }

    /// <summary>Validates a certificate.</summary>
    /// <param name="policy">
    /// The purposes, the time and, in the ExtraStore, the intermediates that accompanied the certificate.
    /// </param>
    public static ChainResult Validate(
        X509Certificate2 certificate,
        X509ChainPolicy policy,
        X509Certificate2Collection trusted
    )
    {
        var now = policy.VerificationTimeIgnored ? DateTime.UtcNow : policy.VerificationTime.ToUniversalTime();
        string[] purposes = [.. policy.ApplicationPolicy.Cast<Oid>().Select(purpose => purpose.Value!)];
        var builder = new ChainBuilder(trusted, policy.ExtraStore);
        var names = new NameConstraints();
        ChainResult? rejected = null;
        try
        {
            foreach (var path in builder.FindPaths(certificate))
            {
                var result = ChainRules.Check(path, purposes, now, names);
                if (result.IsTrusted)
                    return result;
                rejected ??= result;
            }
        }
        catch (Exception exception) when (exception is AsnContentException or CryptographicException)
        {
            return new(ChainError.Other, $"a certificate in the chain is malformed: {exception.Message}", []);
        }

        if (rejected is not null)
            return rejected;
        return builder.Obstacle is { } obstacle
            ? new(ChainError.Other, obstacle, [])
            : new(ChainError.Untrusted, "not signed by a trusted CA", []);
    }

    static X509Certificate2Collection SystemCAs()
    {
        using var store = new X509Store(StoreName.Root, StoreLocation.LocalMachine, OpenFlags.ReadOnly);
        return store.Certificates;
    }
}
