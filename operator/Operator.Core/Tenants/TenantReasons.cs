using Operator.Api;

namespace Operator.Core.Tenants;

public static class TenantReasons
{
    [ReasonInfo(ReasonClass.Settled)]
    public static readonly Reason QuotaAlmostFull = Reason.Named(),
        QuotaOvercommitted = Reason.Named(),
        TenantReady = Reason.Named(),
        TenantsConfigured = Reason.Named();

    [ReasonInfo(ReasonClass.InProgress)]
    public static readonly Reason Importing = Reason.Named(),
        Moving = Reason.Named();

    [ReasonInfo(ReasonClass.Recovering, Troubleshooting.Tenants, GraceSeconds = 300)]
    public static readonly Reason ClusterUnavailable = Reason.Named(),
        MoveInterrupted = Reason.Named();

    [ReasonInfo(ReasonClass.NeedsAction, Troubleshooting.Tenants)]
    public static readonly Reason AuthRequired = Reason.Named(),
        ClusterNotFound = Reason.Named(),
        LimitNotAllowed = Reason.Named(),
        MoveNotAllowed = Reason.Named(),
        MoveQuotaExceeded = Reason.Named(),
        MoveRejected = Reason.Named(),
        NamespaceNotAllowed = Reason.Named(),
        TenantConflict = Reason.Named(),
        TenantDataMissing = Reason.Named(),
        TenantMoved = Reason.Named(),
        TlsRequired = Reason.Named(),
        TooManyTenants = Reason.Named();
}
