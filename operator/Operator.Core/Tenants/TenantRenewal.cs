using k8s.Models;
using Operator.Api;
using Operator.Core.Tls;

namespace Operator.Core.Tenants;

/// <summary>Reports when a tenant's credentials must be renewed, so that an alert fires if they are not.</summary>
static class TenantRenewal
{
    /// <summary>Returns the next renewal, or <c>null</c> if this site has issued no credentials.</summary>
    public static CertificateStatus? Next(TenantView view)
    {
        if (view.Secrets.Count == 0 || !view.Secrets.All(live => TenantObjects.BelongsTo(view.Tenant, live)))
            return null;
        var leaf = view.UsesPassword ? null : TenantSecrets.CertificateOf(view);
        return CertificateReport.MostUrgent(
            [CertificateReport.ToStatus(TenantSecrets.CredentialsName(view.Tenant.Spec.Secret), leaf), OfCA(view)],
            view.ObservedAt
        );
    }

    /// <summary>
    /// A standby does not see the primary create the next CA. Its clients fail when that CA takes over, which is long
    /// before the old one expires.
    /// </summary>
    static CertificateStatus? OfCA(TenantView view)
    {
        if (view.CASecret is not { } secret || !TenantCA.IsOwn(view, secret))
            return null;
        var ca = CertificateAuthority.Read(secret);
        return CertificateReport.ToStatus(secret.Name(), ca?.Next ?? ca?.Current) is { } status
            ? status with
            {
                NotAfter = status.RenewAt.AddSeconds(Math.Floor((status.NotAfter - status.RenewAt).TotalSeconds / 2)),
            }
            : null;
    }
}
