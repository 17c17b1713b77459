using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Store.Node.Replication;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Rpc.Audit;
using Store.Rpc.Calls;
using Store.Rpc.Security;
using Store.Rpc.Wire;
using Store.State;
using Store.Telemetry.Throttling;

namespace Store.Api.Auth;

/// <summary>
/// etcdserverpb.Auth. Changes go through the log, and passwords only as hashes: in clear they live for
/// the one request and stand nowhere else. What is only looked up is answered from a confirmed view.
/// </summary>
public sealed partial class AuthService(
    MemberIdentity identity,
    INode loop,
    ITokens tokens,
    PasswordHashing passwords,
    PeerSecurityCheck peers,
    bool isRequired,
    ILogger logger
)
{
    /// <summary>Of one user or role: it is written anew, whole, with each change.</summary>
    const long EntryBytesMax = 1 << 20;

    /// <summary>Of all users and roles. No quota counts them.</summary>
    const long BytesMax = 32 << 20;

    /// <summary>In base64. bcrypt's have 60 bytes.</summary>
    const int HashTextMax = 1_000;

    readonly TokenBucket refusals = TokenBucket.ForLogLines(TimeProvider.System);

    public ValueTask<RpcResult> EnableAsync(AuthEnableRequest request, RpcCall call) =>
        peers.WhyNotGuarded is { } why
            ? new(RpcResult.Unknown("authentication is not turned on: " + why))
            : ProposeAsync(new() { AuthEnable = request }, call);

    public ValueTask<RpcResult> DisableAsync(AuthDisableRequest request, RpcCall call) =>
        isRequired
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
    /// AuthNotEnabled, AuthFailed, NoPasswordUser. The hash is checked outside the log, so it may be an old one by the
    /// time the token is granted: then the login begins anew, as in etcd.
    /// </summary>
    public async ValueTask<RpcResult> AuthenticateAsync(AuthenticateRequest request, RpcCall call)
    {
        if (await loop.ReadIndexAsync(call) is not StoreError.None and var notReady)
            return notReady;
        while (true)
        {
            var auth = loop.View.Auth;
            if (!auth.Enabled)
                return StoreError.AuthNotEnabled;
            if (await CheckPasswordAsync(auth, request, call) is not StoreError.None and var wrong)
            {
                if (refusals.TryAcquire(out var suppressed))
                    LoginRefused(
                        logger,
                        AuditLineLimits.Unauthorized.Shorten(request.Name),
                        StatusMapping.ToStatus(wrong).Detail,
                        suppressed
                    );
                return wrong;
            }
            var (error, token) = await tokens.IssueAsync(request.Name, auth.Revision);
            if (error != StoreError.None)
                return error;
            if (loop.View.Auth.Revision == auth.Revision)
                return RpcResult.Of(new AuthenticateResponse { Header = Header(loop.View), Token = token });
        }
    }

    async Task<StoreError> CheckPasswordAsync(AuthView auth, AuthenticateRequest request, RpcCall call)
    {
        var user = auth.Users.GetValueOrDefault(request.Name);
        if (user is { NoPassword: true })
            return StoreError.NoPasswordUser;
        return await passwords.VerifyAsync(request.Password, user?.PasswordHash ?? default, call)
            ? StoreError.None
            : StoreError.AuthFailed;
    }

    public async ValueTask<RpcResult> AddUserAsync(AuthUserAddRequest request, RpcCall call)
    {
        if (RequestValidation.CheckName(request.Name) is not StoreError.None and var unfit)
            return unfit;
        var user = new UserPassword { Name = request.Name, NoPassword = request.Options?.NoPassword ?? false };
        if (!user.NoPassword)
        {
            var (error, hash) = await passwords.HashAsync(request.Password, call);
            if (error != StoreError.None)
                return error;
            user.Hash = ByteString.CopyFromUtf8(hash);
        }
        return await GrowAsync(0, new() { UserAdd = user }, call);
    }

    /// <summary>A client may bring the hash itself, in base64, as etcd allows.</summary>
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
            if (request.HashedPassword.Length > HashTextMax)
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

    /// <summary>Creates the role of backup agents when it is first granted.</summary>
    public async ValueTask<RpcResult> GrantRoleAsync(AuthUserGrantRoleRequest request, RpcCall call)
    {
        var answer = await GrantAsync();
        if (answer.Error != StoreError.RoleNotFound || request.Role != AuthView.Backup)
            return answer;
        var made = await AddRoleAsync(new() { Name = AuthView.Backup }, call);
        return made.Failed && made.Error != StoreError.RoleAlreadyExists ? made : await GrantAsync();

        ValueTask<RpcResult> GrantAsync() =>
            GrowAsync(
                loop.View.Auth.Users.GetValueOrDefault(request.User)?.Bytes ?? 0,
                new() { UserGrantRole = request },
                call
            );
    }

    public ValueTask<RpcResult> RevokeRoleAsync(AuthUserRevokeRoleRequest request, RpcCall call) =>
        ProposeAsync(new() { UserRevokeRole = request }, call);

    public ValueTask<RpcResult> AddRoleAsync(AuthRoleAddRequest request, RpcCall call) =>
        RequestValidation.CheckName(request.Name) is not StoreError.None and var unfit
            ? new(unfit)
            : GrowAsync(0, new() { RoleAdd = request }, call);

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
        GrowAsync(
            loop.View.Auth.Roles.GetValueOrDefault(request.Name)?.Bytes ?? 0,
            new() { RoleGrantPermission = request },
            call
        );

    public ValueTask<RpcResult> RevokePermissionAsync(AuthRoleRevokePermissionRequest request, RpcCall call) =>
        ProposeAsync(new() { RoleRevokePermission = request }, call);

    async ValueTask<RpcResult> ReadAsync(RpcCall call, Func<StateView, RpcResult> read)
    {
        if (await loop.ReadIndexAsync(call) is not StoreError.None and var notReady)
            return notReady;
        return read(loop.View);
    }

    /// <summary>
    /// For what makes users and roles larger. Every member holds all of them in memory, and reads them at each start:
    /// one that lacks the memory would never start again.
    /// </summary>
    /// <param name="taken">By the user or role that gets more.</param>
    ValueTask<RpcResult> GrowAsync(long taken, Command command, RpcCall call)
    {
        var added = command.CalculateSize();
        if (taken + added > EntryBytesMax)
            return new(RpcResult.Unknown("one user or role may take 1 MiB: permit ranges instead of single keys"));
        return loop.View.Auth.Bytes + added > BytesMax
            ? new(RpcResult.Unknown("users and roles may take 32 MiB together: delete some of them first"))
            : ProposeAsync(command, call);
    }

    ValueTask<RpcResult> ProposeAsync(Command command, RpcCall call) => loop.ProposeAsync(command, call, identity);

    ResponseHeader Header(StateView view) => identity.Header(view.Revision, loop.Status);

    static Protocol.Authpb.Permission RootPermission =>
        new() { PermType = Protocol.Authpb.Permission.Types.Type.Readwrite, RangeEnd = ByteString.CopyFrom(0) };

    [LoggerMessage(Level = LogLevel.Warning, Message = "invalid authentication was requested")]
    static partial void LoginRefused(ILogger logger, string user, string error, int suppressed);
}
