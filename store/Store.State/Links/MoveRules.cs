using Store.Protocol.Replication;
using Store.Protocol.Tenants;
using Store.State.Auth;
using Store.State.Keyspaces;

namespace Store.State.Links;

/// <summary>
/// Decides whether a tenant can receive a move. The rules are checked on arrival and again when applied.
/// </summary>
public static class MoveRules
{
    /// <summary>
    /// A tenant's keys are replaced only if no client can be using them: they have moved away, or they were left by an
    /// interrupted import or move.
    /// </summary>
    /// <param name="name">The name of the tenant at the target, which may not exist yet.</param>
    /// <param name="definition">The tenant at the source, or <c>null</c> for etcd.</param>
    public static StoreError CheckReceiver(AuthView auth, string name, KeyspaceUsage usage, AuthState? definition)
    {
        var tenant = auth.Tenants.Find(name);
        return !auth.Enabled ? StoreError.TenantsRequireAuth
            : tenant?.State is TenantState.Deleting or TenantState.Restoring ? StoreError.TenantBusy
            : tenant is { IsFenced: false } && usage.Keys > 0 ? StoreError.TenantNotEmpty
            : definition is not null ? TenantDefinitions.Check(auth, name, definition)
            : tenant is { IsRoleTenant: true } ? StoreError.TenantExists
            : StoreError.None;
    }
}
