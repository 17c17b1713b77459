using Store.Protocol.Replicated;
using Store.State.Auth;

namespace Store.State.Commands;

/// <summary>
/// Decides whether a committed command takes effect. Every command passes the same checks in the same order, and its
/// row in the <see cref="CommandTable"/> declares what each check requires. The request was already checked on arrival,
/// but the state may have changed since then.
/// </summary>
static class Admission
{
    delegate StoreError Step(AppliedState state, CommandType type, Command command);

    /// <summary>
    /// The locks come first, because a locked command is proposed again and must then be checked again. The quota comes
    /// last, because it is the only check with an effect: it raises the NOSPACE alarm.
    /// </summary>
    static readonly Step[] Chain =
    [
        KeysUnlocked,
        NotCorrupt,
        KeyspaceServed,
        Authorized,
        Affordable,
        WithinTenantLimit,
        WithinQuota,
    ];

    /// <summary>Returns the error of the first check that fails.</summary>
    public static StoreError Check(AppliedState state, CommandType type, Command command)
    {
        foreach (var step in Chain)
            if (step(state, type, command) is not StoreError.None and var error)
                return error;
        return StoreError.None;
    }

    static StoreError KeysUnlocked(AppliedState state, CommandType type, Command command) =>
        state.Slices.Locks is { } locks
        && locks.Blocks(state.Store.Reader.Root, state.Leases, type.Footprint(state, command))
            ? StoreError.KeysLocked
            : StoreError.None;

    static StoreError NotCorrupt(AppliedState state, CommandType type, Command command) =>
        state.Cluster.View.IsCorrupt && !type.IsAllowedWhenCorrupt ? StoreError.CorruptCluster : StoreError.None;

    static StoreError KeyspaceServed(AppliedState state, CommandType type, Command command) =>
        type.Keyspace(state, command);

    static StoreError Authorized(AppliedState state, CommandType type, Command command) =>
        state.Auth.View.Enabled
            ? Authorization.Check(
                state.Auth.View,
                new Credentials(command.Username, command.AuthRevision),
                type.Permission(command),
                state.Leases.Find
            )
            : StoreError.None;

    static StoreError Affordable(AppliedState state, CommandType type, Command command)
    {
        var cost = type.Cost(state, command);
        state.KeyVisits += cost.KeyVisits;
        // A tenant could otherwise evade its share with commands that become expensive after they were scheduled.
        if (command.MaxKeyVisits > 0 && cost.KeyVisits > command.MaxKeyVisits)
            return StoreError.TooManyRequests;
        return cost.Check(command.MaxResponseBytes, command.MaxDeletedKeys);
    }

    static StoreError WithinTenantLimit(AppliedState state, CommandType type, Command command) =>
        state.TenantOf(command) is { } tenant ? type.TenantLimit(state, command, tenant) : StoreError.None;

    static StoreError WithinQuota(AppliedState state, CommandType type, Command command) =>
        type.IsAllowedOverQuota(state, command)
            ? StoreError.None
            : state.Quota.Admit(type.QuotaCost(command), command.QuotaBytes);
}
