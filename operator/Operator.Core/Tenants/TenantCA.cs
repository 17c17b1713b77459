using k8s.Models;
using Operator.Core.Model;
using Operator.Core.Tls;

namespace Operator.Core.Tenants;

/// <summary>
/// Maintains a tenant's CA and server certificate. Their Secret is in the cluster's namespace, so the tenant cannot
/// read the keys. Most clients read their CA file only once, so the CA is also stored with the tenant's data (see
/// <see cref="TenantIssuer"/>). The newer of the two applies, and emptying the Secret requests a new CA.
/// </summary>
/// <remarks>
/// A rotation depends only on time, so it needs no journal. With the default lifetime of 60 months:
/// 1. After 40 months, the next CA is created and added to every trust bundle.
/// 2. After 50 months, the next CA takes over. Clients that have restarted since step 1 trust it.
/// 3. After 60 months, the previous CA expires and is removed.
/// </remarks>
static class TenantCA
{
    public static bool IsOwn(TenantView view, V1Secret secret) =>
        secret.GetAnnotation(TenantNames.CAAnnotation) == view.Tenant.StoreName;

    /// <summary>Returns the next change to the Secret, or <c>null</c> if it is up to date.</summary>
    public static TenantStep? Reconcile(TenantView view)
    {
        var now = view.ObservedAt;
        var server = CertificateSecret.Leaf(view.CASecret);
        var pair = ServerKeyPair(view.CASecret);
        if (FindNewerInStore(view) is { } stored)
            return new TenantStep.Write(Secret(view, stored, server: null));
        if (
            CertificateAuthority.Read(view.CASecret) is not { Current.KeyPem: not null } ca
            || now < ca.Current.NotBefore
        )
            return Create(view, created =>
                Secret(view, new CertificateAuthority(created, Next: null, Previous: null), server: null)
            );
        if (ca.Next is null && now >= ca.Current.RenewAt)
            return Create(view, created => Secret(view, ca with { Next = created }, pair));
        if (ca.Next is { } next && now >= next.IssuedAt + (ca.Current.NotAfter - next.IssuedAt) / 2)
        {
            var rotated = new CertificateAuthority(next, Next: null, Previous: ca.Current);
            return new TenantStep.Write(Secret(view, rotated, pair));
        }

        if (now >= ca.Previous?.NotAfter)
            ca = ca with { Previous = null };
        var names = TenantNames.ServerNames(view.Tenant, view.ClusterDomain);
        return Issue(view, ca, server, "store", names, issued => Secret(view, ca, issued))
            ?? TenantObjects.Ensure(Secret(view, ca, pair), view.CASecret);
    }

    static CertificateAuthority? FindNewerInStore(TenantView view)
    {
        var own = CertificateAuthority.Read(view.CASecret);
        if (view.CASecret is not null && (own is null || TenantIssuer.Write(view, own) == view.Stored!.Tls.Issuer))
            return null;
        static DateTime CreatedAt(CertificateAuthority ca) => (ca.Next ?? ca.Current).NotBefore;
        return
            TenantIssuer.Read(view.Stored!) is { } stored
            && CreatedAt(stored) <= view.ObservedAt
            && (own is null || CreatedAt(stored) > CreatedAt(own))
            ? stored
            : null;
    }

    /// <summary>
    /// Returns the step that issues a certificate, or <c>null</c> if <paramref name="leaf"/> is current.
    /// </summary>
    public static TenantStep? Issue(
        TenantView view,
        CertificateAuthority ca,
        Certificate? leaf,
        string commonName,
        IReadOnlyList<string> names,
        Func<KeyPair, V1Secret> buildSecret
    ) =>
        leaf?.CommonName == commonName && CertificateRules.FindProblem(leaf, ca.Current, names, view.ObservedAt) is null
            ? null
            : new TenantStep.Issue(
                ca.Current,
                commonName,
                names,
                Lifetime.ForLeaf(view.Cluster!.Spec, TlsSide.Client),
                buildSecret
            );

    static KeyPair? ServerKeyPair(V1Secret? secret) =>
        CertificateSecret.Leaf(secret) is { KeyPem: { } key } server ? new KeyPair(server.Pem, key) : null;

    static TenantStep.CreateCA Create(TenantView view, Func<Certificate, V1Secret> buildSecret) =>
        new("StoreTenant CA", Lifetime.ForCA(view.Cluster!.Spec, TlsSide.Client), buildSecret);

    static V1Secret Secret(TenantView view, CertificateAuthority ca, KeyPair? server)
    {
        var cluster = view.Cluster!;
        var metadata = new V1ObjectMeta
        {
            Name = TenantNames.CASecret(view.Tenant, view.ClusterRef),
            NamespaceProperty = cluster.Namespace(),
            ResourceVersion = view.CASecret?.ResourceVersion(),
            // The cluster's label is omitted, because the cluster's reconcile lists all Secrets with that label.
            Labels = new Dictionary<string, string> { [Labels.ManagedBy] = Labels.Operator },
            Annotations = new Dictionary<string, string>
            {
                [TenantNames.CAAnnotation] = view.Tenant.StoreName,
                [TenantUsers.Annotation] = TenantUsers.List(view),
            },
            OwnerReferences = [.. TenantObjects.OtherOwners(view.CASecret)],
        };
        if (cluster.Spec.DeletesData)
            metadata.OwnerReferences.Add(Labels.Owner(cluster));
        var entries = ca.Entries();
        entries[CertificateSecret.CertificateEntry] = server?.Pem;
        entries[CertificateSecret.KeyEntry] = server?.KeyPem;
        return TenantObjects.Secret(metadata, "Opaque", entries);
    }
}
