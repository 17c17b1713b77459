using Store.Protocol.Replicated;
using Store.State.Links;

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

    /// <summary>The cluster must serve reads. A fenced cluster keeps its history to list the lost writes.</summary>
    public static StoreError ServesReads(AppliedState state, Command command) => state.KeyspaceStateOf(0).LocalReads;

    /// <summary>The keyspace that owns the revoked lease must serve leases.</summary>
    public static StoreError ServesLease(AppliedState state, Command command) =>
        state.KeyspaceStateOf(state.Leases.Find(new(command.LeaseRevoke.ID))?.Tenant ?? 0).Leases;

    /// <summary>An administrator can secure a new standby before its source's users have been copied.</summary>
    public static StoreError ServesWritesOrIsNewStandby(AppliedState state, Command command) =>
        state.Links.View.IsCopying && MoveRules.IsEmpty(state.Store.Revision, state.Auth.View, state.Links.View)
            ? StoreError.None
            : ServesWrites(state, command);
}
