using Store.Protocol.Replicated;
using Store.State.Mvcc;

namespace Store.State.Commands;

/// <summary>
/// The values of <see cref="CommandType.Keyspace"/>. This check is the fence of a switchover or a move: it takes effect
/// at the same log entry on every member.
/// </summary>
static class KeyspaceRules
{
    /// <summary>The command changes only what each cluster has for itself, such as its members and alarms.</summary>
    public static StoreError AnyState(AppliedState state, Command command) => StoreError.None;

    /// <summary>The keyspace of the command's user must serve writes.</summary>
    public static StoreError ServesWrites(AppliedState state, Command command) =>
        state.KeyspaceStateOf(state.TenantOf(command)?.Id ?? 0).Writes;

    /// <summary>
    /// As <see cref="ServesWrites"/>, and the keyspaces that own the written keys must accept the write too. Root can
    /// write the keys of any tenant, and such a write would be lost if another cluster serves that tenant.
    /// </summary>
    public static StoreError ServesKeys(AppliedState state, Command command)
    {
        var error = ServesWrites(state, command);
        var tenants = state.Auth.View.Tenants;
        if (error != StoreError.None || tenants.All.IsEmpty || state.TenantOf(command) is not null)
            return error;
        return CommandTable
            .TypeOf(command)
            .Footprint(state, command)
            .Writes.SelectMany(keys => tenants.OwnersOf(KeySpan.Of(keys.Key, keys.End)))
            .Select(owner => state.KeyspaceStateOf(owner.Id).WritesByRoot)
            .FirstOrDefault(rejection => rejection != StoreError.None);
    }

    /// <summary>The cluster must serve reads. A fenced cluster keeps its history to list the lost writes.</summary>
    public static StoreError ServesReads(AppliedState state, Command command) => state.KeyspaceStateOf(0).LocalReads;

    /// <summary>The keyspace that owns the revoked lease must serve leases.</summary>
    public static StoreError ServesLease(AppliedState state, Command command) =>
        state.KeyspaceStateOf(state.Leases.Find(new(command.LeaseRevoke.ID))?.Tenant ?? 0).Leases;

    /// <summary>An administrator can secure a new standby before its source's users have been copied.</summary>
    public static StoreError ServesWritesOrIsNewStandby(AppliedState state, Command command) =>
        state.Links.View is { IsCopying: true, Epochs: [] } ? StoreError.None : ServesWrites(state, command);
}
