using Store.Protocol.Replicated;
using Store.State.Auth;
using Store.State.Keyspaces;
using Store.State.Mvcc;
using Store.State.Requests;

namespace Store.State.Commands;

/// <summary>The values that several rows of the <see cref="CommandTable"/> share.</summary>
static class Columns
{
    /// <summary>The cost does not depend on the state, or the command is applied in slices.</summary>
    public static CommandCost BoundedCost(AppliedState state, Command command) => default;

    public static void NothingToPrepare(Command command, ProposalSettings settings) { }

    public static Growth NoGrowth(MvccStore store, Command command) => Growth.None;

    public static Growth AddsEntries(MvccStore store, Command command) => Growth.Entries;

    public static StoreError AlwaysValid(Command command, int maxOperations) => StoreError.None;

    public static bool AlwaysWellFormed(Command command) => true;

    public static Footprint NoKeys(AppliedState state, Command command) => Footprint.None;

    public static RequiredAccess Anyone(Command command) => RequiredAccess.Open;

    public static RequiredAccess RootOnly(Command command) => RequiredAccess.Administrative;

    public static RequiredAccess RootOrMember(Command command) => IfFromUser(command, RequiredAccess.Administrative);

    /// <summary>
    /// Requires a permission unless the command has no user. Such a command was either issued by a member itself or
    /// accepted while authentication was disabled.
    /// </summary>
    public static RequiredAccess IfFromUser(Command command, RequiredAccess required) =>
        command.Username.Length > 0 ? required : RequiredAccess.Open;

    public static StoreError NoTenantLimit(AppliedState state, Command command, Tenant tenant) => StoreError.None;

    /// <summary>Only the handler knows what the command writes, so it checks the tenant's quota.</summary>
    public static StoreError TenantLimitInHandler(AppliedState state, Command command, Tenant tenant) =>
        StoreError.None;

    public static long NoQuotaCost(Command command) => 0;

    /// <summary>Only the handler knows what the command writes, so it checks the cluster's quota.</summary>
    public static long QuotaInHandler(Command command) => 0;

    public static bool Never(AppliedState state, Command command) => false;
}
