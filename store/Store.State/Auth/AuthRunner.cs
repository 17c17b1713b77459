using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State.Leases;
using Store.State.Requests;
using Kind = Store.Protocol.Replicated.Command.OperationOneofCase;

namespace Store.State.Auth;

/// <summary>Authorizes commands and applies the commands that change users and roles.</summary>
sealed class AuthRunner(AuthTable auth, LeaseTable leases)
{
    /// <summary>Whether authentication is enabled. If it is disabled, permissions are not checked.</summary>
    public bool Enabled => auth.View.Enabled;

    public AuthView View => auth.View;

    /// <summary>
    /// Authorizes a command at apply time. The request was already authorized on arrival, but the user may have lost
    /// permissions since then.
    /// </summary>
    public StoreError Check(Command command) =>
        RequiredAccess.For(command) is { } required
            ? Authorization.Check(auth.View, new(command.Username, command.AuthRevision), required, leases.Find)
            : StoreError.None;

    /// <summary>
    /// Returns whether the user may read and write all of the keys. The command must already have passed
    /// <see cref="Check"/>.
    /// </summary>
    public bool CanRestore(Command command, IEnumerable<byte[]> keys) =>
        auth.View.Users.TryGetValue(command.Username, out var user)
        && (user.IsRoot || Authorization.CanRestore(auth.View.PermissionsOf(user), keys));

    /// <summary>
    /// Applies an auth command, or returns <c>false</c> for any other command. The response header has its revision
    /// set.
    /// </summary>
    public bool TryRun(Command command, LogIndex index, long revision, out StoreError error, out IMessage? response)
    {
        var header = Responses.Header(revision);
        (error, response) = command.OperationCase switch
        {
            Kind.AuthEnable => (
                auth.Enable(command.AuthEnable.IfAuthRevision),
                (IMessage)new AuthEnableResponse { Header = header }
            ),
            Kind.AuthDisable => (auth.Disable(), new AuthDisableResponse { Header = header }),
            Kind.TokenGrant => (
                CheckGrant(command.TokenGrant),
                new AuthenticateResponse { Header = header, Token = TokenOf(command.TokenGrant, index) }
            ),
            Kind.UserAdd => (Add(command.UserAdd), new AuthUserAddResponse { Header = header }),
            Kind.UserChangePassword => (
                ChangePassword(command.UserChangePassword),
                new AuthUserChangePasswordResponse { Header = header }
            ),
            Kind.UserDelete => (
                auth.DeleteUser(command.UserDelete.Name),
                new AuthUserDeleteResponse { Header = header }
            ),
            Kind.UserGrantRole => (
                auth.GrantRole(command.UserGrantRole.User, command.UserGrantRole.Role),
                new AuthUserGrantRoleResponse { Header = header }
            ),
            Kind.UserRevokeRole => (
                auth.RevokeRole(command.UserRevokeRole.Name, command.UserRevokeRole.Role),
                new AuthUserRevokeRoleResponse { Header = header }
            ),
            Kind.RoleAdd => (auth.AddRole(command.RoleAdd.Name), new AuthRoleAddResponse { Header = header }),
            Kind.RoleDelete => (
                auth.DeleteRole(command.RoleDelete.Role),
                new AuthRoleDeleteResponse { Header = header }
            ),
            Kind.RoleGrantPermission => (
                auth.GrantPermission(command.RoleGrantPermission),
                new AuthRoleGrantPermissionResponse { Header = header }
            ),
            Kind.RoleRevokePermission => (
                auth.RevokePermission(command.RoleRevokePermission),
                new AuthRoleRevokePermissionResponse { Header = header }
            ),
            _ => (StoreError.None, null),
        };
        return response is not null;
    }

    /// <summary>
    /// Returns the auth token that a command issues at the given log index. Every member must store this token.
    /// </summary>
    public GrantedToken? GrantOf(Command command, LogIndex index) =>
        command.TokenGrant is { } grant
            ? new GrantedToken(TokenOf(grant, index), grant.User, auth.View.Revision)
            : null;

    StoreError Add(UserPassword user) => auth.AddUser(user.Name, user.Hash.Memory, user.NoPassword);

    StoreError ChangePassword(UserPassword user) => auth.ChangePassword(user.Name, user.Hash.Memory);

    /// <summary>
    /// Checks that the user still exists. The password was verified before the grant was proposed, but the user may
    /// have been deleted since then.
    /// </summary>
    StoreError CheckGrant(TokenGrant grant) =>
        !auth.View.Enabled ? StoreError.AuthNotEnabled
        : auth.View.Users.TryGetValue(grant.User, out var user) && !user.NoPassword ? StoreError.None
        : StoreError.AuthFailed;

    static string TokenOf(TokenGrant grant, LogIndex index) => $"{grant.Secret}.{index.Value}";
}

/// <summary>
/// A simple auth token that was replicated through the Raft log. The token is valid only while
/// <see cref="AuthView.IsAuthenticated"/> returns <c>true</c> for its user and revision.
/// </summary>
public sealed record GrantedToken(string Token, string User, ulong Revision);
