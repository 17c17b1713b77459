using Operator.Core.Model;
using Operator.Core.Tls;

namespace Operator.Core.Tenants;

/// <summary>
/// Renews the client certificate that a site issued while it was the primary. Its clients keep using it, at the new
/// primary and after the next promotion. The renewal needs no write to the store, because the user and the CA have
/// been replicated, and it grants nothing if the primary has revoked either.
/// </summary>
static class StandbyCredentials
{
    /// <summary>
    /// Returns the step that renews the certificate, or that passes on a next CA which the user has copied from the
    /// primary. Returns <c>null</c> if none is due or possible.
    /// </summary>
    public static TenantStep? Renew(TenantView view)
    {
        if (
            view is not { IsStandby: true, HasReadSecrets: true, CASecret: { } secret }
            || !TenantCA.IsOwn(view, secret)
            || !view.Secrets.All(live => TenantObjects.BelongsTo(view.Tenant, live))
            || CertificateAuthority.Read(secret) is not { } ca
        )
            return null;
        if (view.UsesPassword)
            return TenantSecrets.PasswordOf(view) is null ? null : TenantSecrets.Reconcile(view, ca);
        if (TenantSecrets.CertificateOf(view) is not { } leaf || leaf.CommonName != view.User)
            return null;
        // Only the primary rotates the CA. The members already trust a next CA that this site knows of.
        var until = view.ObservedAt + Lifetime.ForLeaf(view.Cluster!.Spec, TlsSide.Client);
        if (ca.Next is { } next && (ca.Current.NotAfter < until || leaf.IssuerKeyId == next.KeyId))
            ca = new CertificateAuthority(next, Next: null, Previous: ca.Current);
        return
            ca.Current.KeyPem is not null
            && (view.ObservedAt < leaf.RenewAt || ca.Current.NotAfter > leaf.NotAfter)
            && ca.Current.NotAfter > view.ObservedAt
            ? TenantSecrets.Reconcile(view, ca)
            : null;
    }
}
