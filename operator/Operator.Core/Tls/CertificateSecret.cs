using System.Globalization;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>Builds and reads Secrets that contain a certificate.</summary>
public static class CertificateSecret
{
    public const string CertificateEntry = "tls.crt";
    public const string KeyEntry = "tls.key";
    public const string CAEntry = "ca.crt";

    /// <inheritdoc cref="Certificate.Read(V1Secret, string, string)"/>
    public static Certificate? Leaf(V1Secret? secret) => Certificate.Read(secret, CertificateEntry, KeyEntry);

    /// <summary>
    /// Builds a Secret with a certificate, its private key and the trust bundle, in the standard format that Ingress
    /// controllers, cert-manager and clients use.
    /// </summary>
    public static V1Secret ForLeaf(
        StoreCluster cluster,
        string name,
        string certificate,
        string key,
        string bundle,
        DateTime now
    )
    {
        var secret = OwnedSecret.Build(
            cluster,
            name,
            "kubernetes.io/tls",
            version: null,
            new()
            {
                [CertificateEntry] = certificate,
                [KeyEntry] = key,
                [CAEntry] = bundle,
            }
        );
        secret.SetAnnotation(Annotations.UpdatedAt, now.ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture));
        return secret;
    }

    /// <summary>
    /// Returns the time at which the operator last wrote the Secret, or <c>null</c> if it is not recorded.
    /// </summary>
    public static DateTime? UpdatedAt(V1Secret secret) =>
        DateTime.TryParse(
            secret.GetAnnotation(Annotations.UpdatedAt),
            CultureInfo.InvariantCulture,
            DateTimeStyles.AdjustToUniversal | DateTimeStyles.AssumeUniversal,
            out var at
        )
            ? at
            : null;
}
