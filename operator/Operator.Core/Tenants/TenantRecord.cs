using Operator.Api;

namespace Operator.Core.Tenants;

/// <summary>A tenant as the store reports it.</summary>
/// <param name="Owner">The controller that manages the tenant, or an empty string if it is managed manually.</param>
public sealed record TenantRecord(string Name, string Owner)
{
    /// <summary>Whether the operator created the tenant. The operator never changes any other tenant.</summary>
    public bool IsManaged => Owner == StoreTenant.StoreOwner;

    /// <summary>The tenant's ID, which the cluster never reuses.</summary>
    public uint Id { get; init; }

    public TenantPhase Phase { get; init; }

    public bool IsSuspendedByAdministrator { get; init; }

    public bool IsSuspendedBySpec { get; init; }

    /// <summary>The running or most recent operation, or <c>null</c> if there has been none.</summary>
    public TenantOperationRecord? Operation { get; init; }

    /// <summary>Whether the tenant is active and its most recent operation was a move to this cluster.</summary>
    public bool WasReceived { get; init; }

    public IReadOnlyList<string> Users { get; init; } = [];

    public LimitValues Limits { get; init; } = new();

    /// <summary>
    /// The quota after the defaults have been applied, in bytes. It is not positive if there is none.
    /// </summary>
    public long EffectiveQuota { get; init; }

    /// <summary>The tenant's TLS endpoint. Its certificates are empty in a list of tenants.</summary>
    public TenantTls Tls { get; init; } = new(ServerNames: "", CertificatePem: "", ClientCAPem: "");

    public long UsedBytes { get; init; }
    public long Keys { get; init; }
    public long Leases { get; init; }

    /// <summary>The users that the operator created for current or earlier StoreTenants with this name.</summary>
    public IEnumerable<string> ManagedUsers => IsManaged ? Users.Where(user => TenantNames.IsUser(Name, user)) : [];

    internal bool IsCopyOf(TenantMoveStatus move) => Operation is not null && (long)Operation.Id == move.Operation;
}

/// <summary>The state of a tenant. The store rejects the tenant's requests in every state except Active.</summary>
public enum TenantPhase
{
    Active,
    Restoring,
    Importing,
    Deleting,
    Receiving,
    Moved,
}

/// <summary>A restore, import, deletion or move of a tenant.</summary>
/// <param name="Token">The value by which the client that started the operation recognizes it.</param>
/// <param name="Revision">The revision that a restore reverts to.</param>
/// <param name="StartRevision">The revision at which the tenant was fenced.</param>
/// <param name="Failure">Why the operation is or was rolled back, or an empty string.</param>
public sealed record TenantOperationRecord(
    ulong Id,
    string Token,
    long Revision,
    long StartRevision,
    long ChangedKeys,
    bool IsRunning,
    string Failure
);

/// <summary>A tenant's TLS endpoint, without the server's key.</summary>
/// <param name="ServerNames">The DNS names in ordinal order, separated by spaces.</param>
/// <param name="ClientCAPem">The CAs of client certificates, or an empty string if clients use a password.</param>
public sealed record TenantTls(string ServerNames, string CertificatePem, string ClientCAPem)
{
    /// <summary>The CA with its private key. See <see cref="TenantIssuer"/>.</summary>
    public string Issuer { get; init; } = "";

    /// <summary>Omits the private key, so that it is never logged.</summary>
    public override string ToString() => ServerNames;

    public static string Join(IEnumerable<string> names) => string.Join(' ', names.Order(StringComparer.Ordinal));
}

/// <summary>A quota and limits in the store's terms: 0 selects the default, and -1 means no limit.</summary>
public sealed record LimitValues(
    long QuotaBytes = 0,
    long Leases = 0,
    long Watches = 0,
    long Connections = 0,
    long WriteBytesPerSecond = 0
)
{
    public static LimitValues Of(Quantity? quota, TenantLimitsSpec? limits) =>
        new(
            Bytes(quota),
            limits?.Leases ?? 0,
            limits?.Watches ?? 0,
            limits?.Connections ?? 0,
            Bytes(limits?.WriteBytesPerSecond)
        );

    /// <summary>Replaces each value that is 0 with the value from <paramref name="fallback"/>.</summary>
    public LimitValues Or(LimitValues fallback)
    {
        long Choose(Func<LimitValues, long> limit) => limit(this) == 0 ? limit(fallback) : limit(this);
        return new(
            Choose(limits => limits.QuotaBytes),
            Choose(limits => limits.Leases),
            Choose(limits => limits.Watches),
            Choose(limits => limits.Connections),
            Choose(limits => limits.WriteBytesPerSecond)
        );
    }

    static long Bytes(Quantity? quantity) => (long)(quantity?.ToResourceQuantity().ToDecimal() ?? 0);
}

/// <summary>The tenant settings of a cluster, as they are configured in the store.</summary>
public sealed record ClusterSettings(bool RoleTenants, LimitValues Defaults)
{
    /// <summary>Returns the settings for spec.tenants. Without that field, they are the store's defaults.</summary>
    /// <remarks>
    /// A maximum also serves as the default, as in a LimitRange. A StoreTenant could otherwise exceed it by omitting
    /// the field.
    /// </remarks>
    public static ClusterSettings Of(TenantsSpec? spec) =>
        new(
            spec?.RoleTenants == true,
            LimitValues.Of(spec?.DefaultQuota, spec?.DefaultLimits).Or(LimitValues.Of(spec?.MaxQuota, spec?.MaxLimits))
        );
}
