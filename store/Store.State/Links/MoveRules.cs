using Store.Protocol.Replication;
using Store.Protocol.Tenants;
using Store.State.Auth;
using Store.State.Keyspaces;
using Store.State.Mvcc;
using Store.State.Views;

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
    /// <param name="tenant">The tenant at the target, or <c>null</c> if it does not exist.</param>
    /// <param name="definition">The tenant at the source, or <c>null</c> for etcd.</param>
    public static StoreError CheckReceiver(AuthView auth, Tenant? tenant, KeyspaceUsage usage, AuthState? definition) =>
        !auth.Enabled ? StoreError.TenantsRequireAuth
        : tenant?.State is TenantState.Deleting or TenantState.Restoring ? StoreError.TenantBusy
        : tenant is { IsFenced: false } && usage.Keys > 0 ? StoreError.TenantNotEmpty
        : definition is not null ? TenantDefinitions.Check(auth, tenant, definition)
        : tenant is { IsRoleTenant: true } ? StoreError.TenantExists
        : StoreError.None;

    /// <summary>Returns whether a cluster has no keys or tenants and has never followed a source.</summary>
    public static bool IsEmpty(StateView view) => IsEmpty(view.Revision.Value, view.Auth, view.Replication);

    internal static bool IsEmpty(long revision, AuthView auth, ReplicationView replication) =>
        revision == Revision.Initial.Value && auth.Tenants.All.IsEmpty && replication.Record.Epochs.Count == 0;
}
