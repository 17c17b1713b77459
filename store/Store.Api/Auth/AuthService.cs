using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Store.Api.Tenants;
using Store.Node.Loop;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Rpc.Audit;
using Store.Rpc.Calls;
using Store.Rpc.Security;
using Store.Rpc.Wire;
using Store.State;
using Store.State.Auth;
using Store.State.Keyspaces;
using Store.State.Requests;
using Store.State.Views;
using Store.Telemetry.Throttling;

namespace Store.Api.Auth;

/// <summary>
/// Implements <c>etcdserverpb.Auth</c>. Changes are replicated through the Raft log, which contains only password
/// hashes. A plaintext password exists only in memory for the duration of its request. Lookups are served with
/// linearizable reads.
/// </summary>
public sealed partial class AuthService(
    MemberIdentity identity,
    INode node,
    ITokens tokens,
    PasswordHashing passwords,
    PeerSecurityCheck peers,
    AuthRequirement? requirement,
    ILogger logger
)
{
    /// <summary>The maximum size of one user or role, in bytes. The whole entry is rewritten on every change.</summary>
    const long MaxEntryBytes = 1 << 20;

    /// <summary>
    /// The maximum total size of all users and roles, in bytes. Users and roles do not count toward any storage quota.
    /// </summary>
    const long MaxTotalBytes = 32 << 20;

    /// <summary>The maximum length of a base64-encoded password hash. A bcrypt hash has 60 bytes.</summary>
    const int MaxEncodedHashLength = 1_000;

    readonly TokenBucket failureLogLimiter = TokenBucket.ForLogLines(TimeProvider.System);

    public ValueTask<RpcResult> EnableAsync(AuthEnableRequest request, RpcCall call) =>
        peers.AuthEnableError is { } reason
            ? new(RpcResult.Unknown("cannot enable authentication: " + reason))
            : ProposeAsync(new() { AuthEnable = request }, call);

    public ValueTask<RpcResult> DisableAsync(AuthDisableRequest request, RpcCall call) =>
        requirement is not null
            ? new(
                RpcResult.Unknown($"authentication cannot be disabled: this member runs with --{AuthRequirement.Flag}")
            )
            : ProposeAsync(new() { AuthDisable = request }, call);

    public ValueTask<RpcResult> StatusAsync(AuthStatusRequest request, RpcCall call) =>
        ReadAsync(call, view => RpcResult.Of(
                new AuthStatusResponse
                {
                    Header = Header(view),
                    Enabled = view.Auth.Enabled,
                    AuthRevision = view.Auth.Revision,
                }
            ));

    /// <summary>
    /// Verifies a password and issues a token. The password is checked before the request is proposed to Raft, so it
    /// may have been changed by the time the token is issued. In that case, authentication is retried, as in etcd.
    /// </summary>
    /// <returns>The token, or the error AuthNotEnabled, AuthFailed, NoPasswordUser or TenantSuspended.</returns>
    public async ValueTask<RpcResult> AuthenticateAsync(AuthenticateRequest request, RpcCall call)
    {
        if (await node.ReadIndexAsync(call) is not StoreError.None and var notReady)
            return notReady;
        while (true)
        {
            var auth = node.View.Auth;
            if (!auth.Enabled)
                return StoreError.AuthNotEnabled;
            if (await CheckPasswordAsync(auth, request, call) is not StoreError.None and var failure)
            {
                if (failureLogLimiter.TryAcquire(out var suppressed))
                    LogAuthenticationFailed(
                        logger,
                        AuditLineLimits.Unauthorized.Truncate(request.Name),
                        StatusMapping.ToStatus(failure).Detail,
                        suppressed
                    );
                return failure;
            }
            // Issuing a token can append to the log, which a suspended tenant must not be able to do.
            if (KeyspaceState.RejectionOf(auth.TenantOf(request.Name)) == StoreError.TenantSuspended)
                return StoreError.TenantSuspended;
            var (error, token) = await tokens.IssueAsync(request.Name, auth.Revision);
            if (error != StoreError.None)
                return error;
            if (node.View.Auth.Revision == auth.Revision)
                return RpcResult.Of(new AuthenticateResponse { Header = Header(node.View), Token = token });
        }
    }

    async Task<StoreError> CheckPasswordAsync(AuthView auth, AuthenticateRequest request, RpcCall call)
    {
        // On a tenant's endpoint, other users do not exist, so their passwords cannot be guessed there.
        var isVisible = call.Connection?.PinnedTenant is not { } pinned || auth.TenantOf(request.Name)?.Id == pinned;
        var user = isVisible ? auth.Users.GetValueOrDefault(request.Name) : null;
        var setup = user?.Name == AuthView.Root ? requirement : null;
        if (user is { NoPassword: true } && setup is null)
            return StoreError.NoPasswordUser;
        // The hash is verified first, so that guessing the setup password is as slow as guessing any other.
        return
            await passwords.VerifyAsync(request.Password, user?.PasswordHash ?? default, call)
            || setup?.IsSetupPassword(request.Password) == true
            ? StoreError.None
            : StoreError.AuthFailed;
    }

    public async ValueTask<RpcResult> AddUserAsync(AuthUserAddRequest request, RpcCall call)
    {
        if (RequestValidation.CheckName(request.Name) is not StoreError.None and var invalid)
            return invalid;
        var user = new UserPassword { Name = request.Name, NoPassword = request.Options?.NoPassword ?? false };
        if (!user.NoPassword)
        {
            var (error, hash) = await passwords.HashAsync(request.Password, call);
            if (error != StoreError.None)
                return error;
            user.Hash = ByteString.CopyFromUtf8(hash);
        }
        return await ProposeWithinSizeLimitsAsync(0, new() { UserAdd = user }, call);
    }

    /// <summary>
    /// Changes a user's password. As in etcd, the client may send a base64-encoded hash instead of the password.
    /// </summary>
    public async ValueTask<RpcResult> ChangePasswordAsync(AuthUserChangePasswordRequest request, RpcCall call)
    {
        var user = new UserPassword { Name = request.Name };
        if (request.Password.Length > 0)
        {
            var (error, hash) = await passwords.HashAsync(request.Password, call);
            if (error != StoreError.None)
                return error;
            user.Hash = ByteString.CopyFromUtf8(hash);
        }
        else
        {
            if (request.HashedPassword.Length > MaxEncodedHashLength)
                return StoreError.RequestTooLarge;
            var bytes = new byte[request.HashedPassword.Length];
            if (!Convert.TryFromBase64String(request.HashedPassword, bytes, out var count))
                return StoreError.NoPasswordUser;
            user.Hash = ByteString.CopyFrom(bytes.AsSpan(0, count));
        }
        return await ProposeAsync(new() { UserChangePassword = user }, call);
    }

    public ValueTask<RpcResult> GetUserAsync(AuthUserGetRequest request, RpcCall call) =>
        ReadAsync(call, view =>
            view.Auth.Users.TryGetValue(request.Name, out var user)
                ? RpcResult.Of(new AuthUserGetResponse { Header = Header(view), Roles = { user.Roles } })
                : StoreError.UserNotFound
        );

    public ValueTask<RpcResult> ListUsersAsync(AuthUserListRequest request, RpcCall call) => ReadAsync(call, view =>
        {
            var names = view.Auth.UsersInOrder.Select(user => user.Name);
            return RpcResult.Of(new AuthUserListResponse { Header = Header(view), Users = { names } });
        });

    public ValueTask<RpcResult> DeleteUserAsync(AuthUserDeleteRequest request, RpcCall call) =>
        ProposeAsync(new() { UserDelete = request }, call);

    /// <summary>Grants a role to a user. The role for backup agents is created when it is first granted.</summary>
    public async ValueTask<RpcResult> GrantRoleAsync(AuthUserGrantRoleRequest request, RpcCall call)
    {
        var response = await GrantAsync();
        if (response.Error != StoreError.RoleNotFound || request.Role != AuthView.Backup)
            return response;
        var created = await AddRoleAsync(new() { Name = AuthView.Backup }, call);
        return created.Failed && created.Error != StoreError.RoleAlreadyExists ? created : await GrantAsync();

        ValueTask<RpcResult> GrantAsync() =>
            ProposeWithinSizeLimitsAsync(
                node.View.Auth.Users.GetValueOrDefault(request.User)?.Bytes ?? 0,
                new() { UserGrantRole = request },
                call
            );
    }

    public ValueTask<RpcResult> RevokeRoleAsync(AuthUserRevokeRoleRequest request, RpcCall call) =>
        ProposeAsync(new() { UserRevokeRole = request }, call);

    public ValueTask<RpcResult> AddRoleAsync(AuthRoleAddRequest request, RpcCall call) =>
        RequestValidation.CheckName(request.Name) is not StoreError.None and var invalid
            ? new(invalid)
            : ProposeWithinSizeLimitsAsync(0, new() { RoleAdd = request }, call);

    public ValueTask<RpcResult> GetRoleAsync(AuthRoleGetRequest request, RpcCall call) => ReadAsync(call, view =>
        {
            if (!view.Auth.Roles.TryGetValue(request.Role, out var role))
                return StoreError.RoleNotFound;
            var granted = role.Name == AuthView.Root ? [RootPermission] : role.Permissions.Select(p => p.ToMessage());
            return RpcResult.Of(new AuthRoleGetResponse { Header = Header(view), Perm = { granted } });
        });

    public ValueTask<RpcResult> ListRolesAsync(AuthRoleListRequest request, RpcCall call) => ReadAsync(call, view =>
        {
            var names = view.Auth.RolesInOrder.Select(role => role.Name);
            return RpcResult.Of(new AuthRoleListResponse { Header = Header(view), Roles = { names } });
        });

    public ValueTask<RpcResult> DeleteRoleAsync(AuthRoleDeleteRequest request, RpcCall call) =>
        ProposeAsync(new() { RoleDelete = request }, call);

    public ValueTask<RpcResult> GrantPermissionAsync(AuthRoleGrantPermissionRequest request, RpcCall call) =>
        ProposeWithinSizeLimitsAsync(
            node.View.Auth.Roles.GetValueOrDefault(request.Name)?.Bytes ?? 0,
            new() { RoleGrantPermission = request },
            call
        );

    public ValueTask<RpcResult> RevokePermissionAsync(AuthRoleRevokePermissionRequest request, RpcCall call) =>
        ProposeAsync(new() { RoleRevokePermission = request }, call);

    async ValueTask<RpcResult> ReadAsync(RpcCall call, Func<StateView, RpcResult> read)
    {
        if (await node.ReadIndexAsync(call) is not StoreError.None and var notReady)
            return notReady;
        return read(node.View);
    }

    /// <summary>
    /// Proposes a command that increases the size of a user or role, subject to the size limits. The limits exist
    /// because every member loads all users and roles into memory at startup. A member without enough memory for them
    /// could never start again.
    /// </summary>
    /// <param name="currentBytes">The current size of the affected user or role, in bytes.</param>
    ValueTask<RpcResult> ProposeWithinSizeLimitsAsync(long currentBytes, Command command, RpcCall call)
    {
        var added = command.CalculateSize();
        if (currentBytes + added > MaxEntryBytes)
            return new(
                RpcResult.Unknown(
                    "a user or role cannot exceed 1 MiB: grant permissions on key ranges instead of individual keys"
                )
            );
        return node.View.Auth.Bytes - node.View.Auth.Tenants.Bytes + added > MaxTotalBytes
            ? new(
                RpcResult.Unknown(
                    "the total size of users and roles cannot exceed 32 MiB: delete unused users or roles first"
                )
            )
            : ProposeAsync(command, call);
    }

    async ValueTask<RpcResult> ProposeAsync(Command command, RpcCall call) =>
        TenantErrors.Explain(await node.ProposeAsync(command, call, identity), command, node.View);

    ResponseHeader Header(StateView view) => identity.Header(view.Revision, node.Status);

    static Protocol.Authpb.Permission RootPermission =>
        new() { PermType = Protocol.Authpb.Permission.Types.Type.Readwrite, RangeEnd = ByteString.CopyFrom(0) };

    [LoggerMessage(Level = LogLevel.Warning, Message = "invalid authentication was requested")]
    static partial void LogAuthenticationFailed(ILogger logger, string user, string error, int suppressed);
}
