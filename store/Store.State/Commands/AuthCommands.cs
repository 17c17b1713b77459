using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State.Auth;
using Store.State.Mvcc;
using Store.State.Requests;
using static Store.State.Commands.Columns;
using Operation = Store.Protocol.Replicated.Command.OperationOneofCase;

namespace Store.State.Commands;

/// <summary>The commands that change users and roles, and issue tokens.</summary>
static class AuthCommands
{
    public static IEnumerable<CommandType> Rows =>
        [
            Change(Operation.AuthEnable, NoGrowth, Enable),
            Change(Operation.AuthDisable, NoGrowth, Disable),
            Change(Operation.UserAdd, AddsEntries, AddUser) with
            {
                Validate = (command, _) => RequestValidation.CheckName(command.UserAdd.Name),
            },
            Change(Operation.UserChangePassword, NoGrowth, ChangePassword),
            Change(Operation.UserDelete, NoGrowth, DeleteUser),
            Change(Operation.UserGrantRole, AddsEntries, GrantRole),
            Change(Operation.UserRevokeRole, NoGrowth, RevokeRole),
            Change(Operation.RoleAdd, AddsEntries, AddRole) with
            {
                Validate = (command, _) => RequestValidation.CheckName(command.RoleAdd.Name),
            },
            Change(Operation.RoleDelete, NoGrowth, DeleteRole),
            Change(Operation.RoleGrantPermission, AddsEntries, GrantPermission),
            Change(Operation.RoleRevokePermission, NoGrowth, RevokePermission),
            ClusterCommands.Local(Operation.TokenGrant, isLeaderOnly: false, Anyone, GrantToken),
            ClusterCommands.Local(Operation.TokenRevoke, isLeaderOnly: false, Anyone, RevokeToken) with
            {
                FeatureLevel = FeatureLevels.TokenRevocation,
            },
        ];

    /// <summary>Returns the row of a command with which root changes users or roles.</summary>
    static CommandType Change(
        Operation operation,
        Func<MvccStore, Command, Growth> growth,
        Func<AppliedState, Command, Outcome> handler
    ) =>
        new()
        {
            Operation = operation,
            FeatureLevel = FeatureLevels.First,
            Prepare = NothingToPrepare,
            Growth = growth,
            IsLeaderOnly = false,
            Validate = AlwaysValid,
            IsWellFormed = AlwaysWellFormed,
            Footprint = (state, command) => Footprint.CompleteKeys(state.TenantRoles.KeysAffectedBy(command)),
            IsAllowedWhenCorrupt = true,
            Keyspace = KeyspaceRules.ServesWritesOrIsNewStandby,
            Permission = RootOnly,
            Cost = BoundedCost,
            TenantLimit = NoTenantLimit,
            QuotaCost = NoQuotaCost,
            IsAllowedOverQuota = Never,
            Handler = (state, command, _) => handler(state, command),
        };

    static Outcome Enable(AppliedState state, Command command) =>
        new(state.Auth.Enable(command.AuthEnable.IfAuthRevision), new AuthEnableResponse { Header = state.Header() });

    static Outcome Disable(AppliedState state, Command command) =>
        state.TenantRoles.RequiresAuth
            ? StoreError.TenantsRequireAuth
            : new Outcome(state.Auth.Disable(), new AuthDisableResponse { Header = state.Header() });

    static Outcome AddUser(AppliedState state, Command command) =>
        new(
            state.Auth.AddUser(command.UserAdd.Name, command.UserAdd.Hash.Memory, command.UserAdd.NoPassword),
            new AuthUserAddResponse { Header = state.Header() }
        );

    static Outcome ChangePassword(AppliedState state, Command command) =>
        new(
            state.Auth.ChangePassword(command.UserChangePassword.Name, command.UserChangePassword.Hash.Memory),
            new AuthUserChangePasswordResponse { Header = state.Header() }
        );

    static Outcome DeleteUser(AppliedState state, Command command) =>
        new(state.Auth.DeleteUser(command.UserDelete.Name), new AuthUserDeleteResponse { Header = state.Header() });

    static Outcome GrantRole(AppliedState state, Command command)
    {
        var grant = command.UserGrantRole;
        var error = state.TenantRoles.CheckGrant(grant.User, grant.Role);
        if (error == StoreError.None)
            error = state.Auth.GrantRole(grant.User, grant.Role);
        return new(error, new AuthUserGrantRoleResponse { Header = state.Header() });
    }

    static Outcome RevokeRole(AppliedState state, Command command) =>
        new(
            state.Auth.RevokeRole(command.UserRevokeRole.Name, command.UserRevokeRole.Role),
            new AuthUserRevokeRoleResponse { Header = state.Header() }
        );

    static Outcome AddRole(AppliedState state, Command command) =>
        new(state.Auth.AddRole(command.RoleAdd.Name), new AuthRoleAddResponse { Header = state.Header() });

    static Outcome DeleteRole(AppliedState state, Command command) =>
        new(
            state.TenantRoles.ChangeRole(command, () => state.Auth.DeleteRole(command.RoleDelete.Role)),
            new AuthRoleDeleteResponse { Header = state.Header() }
        );

    static Outcome GrantPermission(AppliedState state, Command command) =>
        new(
            state.TenantRoles.ChangeRole(command, () => state.Auth.GrantPermission(command.RoleGrantPermission)),
            new AuthRoleGrantPermissionResponse { Header = state.Header() }
        );

    static Outcome RevokePermission(AppliedState state, Command command) =>
        new(
            state.TenantRoles.ChangeRole(command, () => state.Auth.RevokePermission(command.RoleRevokePermission)),
            new AuthRoleRevokePermissionResponse { Header = state.Header() }
        );

    /// <summary>
    /// Issues a token if the user still exists. The password was verified before the grant was proposed, but the user
    /// may have been deleted since then.
    /// </summary>
    static Outcome GrantToken(AppliedState state, Command command, LogIndex index)
    {
        var grant = command.TokenGrant;
        var auth = state.Auth.View;
        if (!auth.Enabled)
            return StoreError.AuthNotEnabled;
        if (!auth.Users.TryGetValue(grant.User, out var user) || user.NoPassword)
            return StoreError.AuthFailed;
        var token = $"{grant.Secret}.{index.Value}";
        var response = new AuthenticateResponse { Header = state.Header(), Token = token };
        return Outcome.Success(response) with { Token = new GrantedToken(token, grant.User, auth.Revision) };
    }

    static Outcome RevokeToken(AppliedState state, Command command, LogIndex index) =>
        Outcome.Success(new AuthenticateResponse { Header = state.Header() }) with
        {
            Token = new GrantedToken(command.TokenRevoke.Token, User: "", Revision: 0) { IsRevoked = true },
        };
}
