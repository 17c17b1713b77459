using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>
/// The client or peer CA as stored in its Secret. During a rotation, it also includes the next or previous CA.
/// </summary>
/// <remarks>
/// The Secret <c>orders-client-ca</c> has the following entries during a <see cref="CARotation"/>:
/// <code>
///   ca.crt ca.key                               before the rotation
///   ca.crt ca.key  next.crt next.key            the new CA is created and announced
///   ca.crt ca.key                 previous.crt  the new CA is in use, and the old key is deleted
///   ca.crt ca.key                               after the rotation
/// </code>
/// </remarks>
public sealed record CertificateAuthority(Certificate Current, Certificate? Next, Certificate? Previous)
{
    public const string CertificateEntry = "ca.crt";
    public const string KeyEntry = "ca.key";
    const string NextCertificateEntry = "next.crt";
    const string NextKeyEntry = "next.key";
    const string PreviousCertificateEntry = "previous.crt";

    /// <summary>
    /// The CA that signs certificates. This is the current CA, or the next CA if the current CA's private key is lost.
    /// </summary>
    public Certificate Signer => Current.KeyPem is null && Next is { } next ? next : Current;

    /// <summary>
    /// The trust bundle, which contains the current, next and previous CA certificates in PEM format.
    /// </summary>
    public string Bundle =>
        string.Concat(
            new[] { Current, Next, Previous }
                .OfType<Certificate>()
                .Select(certificate => certificate.Pem.TrimEnd() + "\n")
        );

    /// <summary>Reads the CA from a Secret, or returns <c>null</c> if the Secret does not contain one.</summary>
    public static CertificateAuthority? Read(V1Secret? secret)
    {
        var current = Certificate.Read(secret, CertificateEntry, KeyEntry)
            ?? Certificate.Read(secret, CertificateEntry, keyEntry: null);
        if (current is null)
            return null;
        // Ignore leftover next.* entries if that CA has already become the current one.
        var next = Certificate.Read(secret, NextCertificateEntry, NextKeyEntry);
        return new CertificateAuthority(
            current,
            next is { KeyPem: not null } && next.KeyId != current.KeyId ? next : null,
            Certificate.Read(secret, PreviousCertificateEntry, keyEntry: null)
        );
    }

    /// <summary>Builds the Secret that stores this CA.</summary>
    /// <param name="version">
    /// The resource version that the CA was read from, so that the write fails if the Secret has changed. Pass
    /// <c>null</c> to create the Secret.
    /// </param>
    public V1Secret Secret(StoreCluster cluster, TlsSide side, string? version) =>
        OwnedSecret.Build(cluster, SecretNames.CA(cluster.Metadata.Name, side), "Opaque", version, Entries());

    /// <summary>Returns the entries that <see cref="Read"/> expects. Absent entries are <c>null</c>.</summary>
    internal Dictionary<string, string?> Entries() =>
        new()
        {
            [CertificateEntry] = Current.Pem,
            [KeyEntry] = Current.KeyPem,
            [NextCertificateEntry] = Next?.Pem,
            [NextKeyEntry] = Next?.KeyPem,
            [PreviousCertificateEntry] = Previous?.Pem,
        };
}
