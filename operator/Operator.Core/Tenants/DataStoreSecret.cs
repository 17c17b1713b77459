using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Tls;

namespace Operator.Core.Tenants;

/// <summary>
/// Issues a certificate for root and writes it to the Secret together with the client CA and its key.
/// </summary>
/// <param name="Bundle">The trust bundle, which starts with <paramref name="Signer"/>.</param>
public sealed record IssueDataStoreSecret(Certificate Signer, string Bundle)
    : Step.CertificateChange("writing the Secret for a Kamaji DataStore")
{
    public override string ToString() => nameof(IssueDataStoreSecret);
}

/// <summary>
/// Maintains the Secret that a Kamaji DataStore references. Kamaji manages users as root, and signs their certificates
/// with the client CA.
/// </summary>
public static class DataStoreSecret
{
    public const string User = "root";

    /// <summary>Builds the Secret. Both keys must be in SEC 1 format, because Kamaji cannot parse PKCS #8.</summary>
    public static V1Secret Build(StoreCluster cluster, string bundle, string caKey, KeyPair root) =>
        OwnedSecret.Build(
            cluster,
            SecretNames.DataStore(cluster.Name()),
            "kubernetes.io/tls",
            version: null,
            new()
            {
                [CertificateAuthority.CertificateEntry] = bundle,
                [CertificateAuthority.KeyEntry] = caKey,
                [CertificateSecret.CertificateEntry] = root.Pem,
                [CertificateSecret.KeyEntry] = root.KeyPem,
            }
        );

    internal static string? Validate(StoreClusterSpec spec) =>
        spec.Tenants?.DataStoreSecret == true
        && !(spec.Tls.Client is { Mode: ClientTlsSpec.Mutual, Issuer.IsSelfSigned: true } && spec.IsAuthRequested)
            ? "spec.tenants.dataStoreSecret requires spec.auth, tls.client.mode Mutual and a selfSigned client issuer,"
                + " because Kamaji signs its own client certificates"
            : null;

    internal static Decision? Reconcile(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        var secret = view.Secret(SecretNames.DataStore(view.Name));
        if (view.Spec.Tenants?.DataStoreSecret != true)
            return secret is { Metadata.DeletionTimestamp: null }
                ? new DeleteSecret(secret.Name(), secret.Uid())
                : null;
        if (CertificateAuthority.Read(view.Secret(SecretNames.CA(view.Name, TlsSide.Client))) is not { } ca)
            return null;
        // During a rotation, Kamaji gets the new CA as soon as all members trust it. It can then reissue its
        // certificates while the old CA is still valid. Kamaji signs with the first CA of the bundle.
        if (ca.Next is { } next && view.Status.Rotation(TlsSide.Client) is { Phase: not RotationStatus.Announcing })
            ca = ca with { Current = next, Next = ca.Current };
        var isCurrent =
            CertificateRules.FindProblem(CertificateSecret.Leaf(secret), ca.Current, [], view.ObservedAt) is null
            && CertificateAuthority.Read(secret)?.Current.KeyPem is not null
            && OwnedSecret.Text(secret, CertificateAuthority.CertificateEntry) == ca.Bundle;
        return isCurrent || ca.Current.KeyPem is null ? null : new IssueDataStoreSecret(ca.Current, ca.Bundle);
    }

    internal static DataStoreStatus? Report(ClusterView view) =>
        view.Spec.Tenants?.DataStoreSecret == true && view.Secret(SecretNames.DataStore(view.Name)) is { } secret
            ? new DataStoreStatus
            {
                Endpoints = [$"{Names.ClientService(view.Name)}.{view.Namespace}.svc:{Ports.Client}"],
                SecretName = secret.Name(),
            }
            : null;
}
