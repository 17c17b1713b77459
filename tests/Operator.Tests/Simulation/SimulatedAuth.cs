using Google.Protobuf;
using Operator.Core.Auth;
using Store.Protocol.Etcdserverpb;

namespace Operator.Tests;

/// <summary>Simulates the members' gRPC Auth service and the authorization checks for all other services.</summary>
static class SimulatedAuth
{
    const int InvalidArgument = 3;
    const int PermissionDenied = 7;
    const int FailedPrecondition = 9;
    const int Unavailable = 14;
    const int Unauthenticated = 16;

    public const string Service = "/etcdserverpb.Auth/";

    /// <summary>Returns whether a call is a write that is replicated through the Raft log.</summary>
    public static bool IsWrite(string method) =>
        method is not (Service + "AuthStatus" or Service + "UserGet" or Service + "UserList");

    /// <summary>Enforces the store's --require-auth flag.</summary>
    public static void EnforceRequireAuth(StoreProcess process, string method, string? setupPassword)
    {
        if (process.SetupPassword is null)
            return;
        if (method == Service + "AuthDisable")
            throw new SimulatedRejection(FailedPrecondition, "authentication cannot be disabled");
        if (!process.Group.Users.Enabled && setupPassword != process.SetupPassword)
            throw new SimulatedRejection(
                setupPassword is null ? Unavailable : PermissionDenied,
                "etcdserver: authentication is required"
            );
    }

    /// <summary>Rejects unknown users, and rejects writes by users without the root role.</summary>
    /// <param name="certificateName">The name in the caller's certificate, which is used if there is no token.</param>
    public static void Authorize(StoreProcess process, string method, string? token, string? certificateName = null)
    {
        var users = process.Group.Users;
        if (!users.Enabled || method is Service + "AuthStatus" or Service + "Authenticate")
            return;
        if (token is null && certificateName is null)
            throw new SimulatedRejection(InvalidArgument, "etcdserver: user name is empty");
        var user = (token is null ? users.Users.GetValueOrDefault(certificateName!) : users.Find(process, token))
            ?? throw new SimulatedRejection(Unauthenticated, "etcdserver: invalid auth token");
        if (
            !user.Root
            && method
                is not ("/etcdserverpb.Maintenance/Status" or "/etcdserverpb.Cluster/MemberList" or Service + "UserGet")
        )
            throw new SimulatedRejection(PermissionDenied, "etcdserver: permission denied");
    }

    public static IMessage Reply(StoreProcess process, string method, byte[] body)
    {
        if (process.Group.Find(process.MemberId) is { Learner: true })
            throw new SimulatedRejection(FailedPrecondition, "etcdserver: rpc not supported for learner");
        var users = process.Group.Users;
        var before = users.Users.ToList();
        var response = Respond(process, method, body);
        if (!before.SequenceEqual(users.Users))
            users.Revision++;
        return response;
    }

    static IMessage Respond(StoreProcess process, string method, byte[] body)
    {
        var users = process.Group.Users;
        return method[Service.Length..] switch
        {
            "AuthStatus" => new AuthStatusResponse { Enabled = users.Enabled, AuthRevision = users.Revision },
            "UserList" => new AuthUserListResponse { Users = { users.Users.Keys } },
            "AuthEnable" when AuthEnableRequest.Parser.ParseFrom(body).IfAuthRevision != users.Revision =>
                throw new SimulatedRejection(InvalidArgument, "etcdserver: revision of auth store is old"),
            "Authenticate" => LogIn(process, AuthenticateRequest.Parser.ParseFrom(body)),
            "AuthEnable" => users.Enable() is { } rejection
                ? throw new SimulatedRejection(FailedPrecondition, rejection)
                : new AuthEnableResponse(),
            "AuthDisable" => Disable(users),
            "UserAdd" => Add(users, AuthUserAddRequest.Parser.ParseFrom(body)),
            "UserDelete" => Delete(users, AuthUserDeleteRequest.Parser.ParseFrom(body).Name),
            "UserChangePassword" => Change(users, AuthUserChangePasswordRequest.Parser.ParseFrom(body)),
            "UserGrantRole" => Grant(process, AuthUserGrantRoleRequest.Parser.ParseFrom(body)),
            "UserRevokeRole" => Revoke(users, AuthUserRevokeRoleRequest.Parser.ParseFrom(body)),
            "UserGet" => Get(users, AuthUserGetRequest.Parser.ParseFrom(body).Name),
            _ => throw new SimulatedRejection(12, $"{method} is not simulated"),
        };
    }

    static AuthenticateResponse LogIn(StoreProcess process, AuthenticateRequest request)
    {
        var group = process.Group;
        if (!group.Users.Enabled)
            throw new SimulatedRejection(FailedPrecondition, "etcdserver: authentication is not enabled");
        var isSetup = request.Name == "root" && request.Password == process.SetupPassword;
        if (!isSetup && group.Users.Users.GetValueOrDefault(request.Name)?.Password != request.Password)
            throw new SimulatedRejection(
                InvalidArgument,
                "etcdserver: authentication failed, invalid user ID or password"
            );
        return new AuthenticateResponse
        {
            Token = group.Users.Authenticate(
                request.Name,
                group.Members.Select(member => member.Process).OfType<StoreProcess>()
            ),
        };
    }

    static AuthDisableResponse Disable(SimulatedUsers users)
    {
        users.Disable();
        return new AuthDisableResponse();
    }

    static AuthUserAddResponse Add(SimulatedUsers users, AuthUserAddRequest request)
    {
        if (!users.Users.TryAdd(request.Name, new(request.Password, Root: false)))
            throw new SimulatedRejection(FailedPrecondition, "etcdserver: user name already exists");
        return new AuthUserAddResponse();
    }

    static AuthUserDeleteResponse Delete(SimulatedUsers users, string name)
    {
        if (!users.Users.Remove(name))
            throw new SimulatedRejection(FailedPrecondition, "etcdserver: user name not found");
        return new AuthUserDeleteResponse();
    }

    static AuthUserChangePasswordResponse Change(SimulatedUsers users, AuthUserChangePasswordRequest request)
    {
        if (!users.Users.ContainsKey(request.Name))
            throw new SimulatedRejection(FailedPrecondition, "etcdserver: user name not found");
        users.SetPassword(request.Name, request.Password);
        return new AuthUserChangePasswordResponse();
    }

    static AuthUserGrantRoleResponse Grant(StoreProcess process, AuthUserGrantRoleRequest request)
    {
        var users = process.Group.Users.Users;
        if (!users.TryGetValue(request.User, out var user))
            throw new SimulatedRejection(FailedPrecondition, "etcdserver: user name not found");
        users[request.User] = request.Role switch
        {
            "root" => user with { Root = true },
            SystemUser.BackupRole => user with { HasBackupRole = true },
            SystemUser.ReadWriteRole => user with { HasReadWriteRole = true },
            _ => throw new SimulatedRejection(FailedPrecondition, "etcdserver: role name not found"),
        };
        return new AuthUserGrantRoleResponse();
    }

    static AuthUserRevokeRoleResponse Revoke(SimulatedUsers users, AuthUserRevokeRoleRequest request)
    {
        var user = users.Users[request.Name];
        if (!RolesOf(user).Contains(request.Role))
            throw new SimulatedRejection(FailedPrecondition, "etcdserver: role is not granted to the user");
        users.Users[request.Name] =
            request.Role == "root" ? user with { Root = false } : user with { HasBackupRole = false };
        return new AuthUserRevokeRoleResponse();
    }

    static AuthUserGetResponse Get(SimulatedUsers users, string name) =>
        users.Users.TryGetValue(name, out var user)
            ? new AuthUserGetResponse { Roles = { RolesOf(user) } }
            : throw new SimulatedRejection(FailedPrecondition, "etcdserver: user name not found");

    public static IEnumerable<string> RolesOf(SimulatedUsers.User user) =>
        [
            .. user.Root ? ["root"] : Array.Empty<string>(),
            .. user.HasBackupRole ? [SystemUser.BackupRole] : Array.Empty<string>(),
            .. user.HasReadWriteRole ? [SystemUser.ReadWriteRole] : Array.Empty<string>(),
            .. user.Tenant is { } tenant ? [$"store:tenant:{tenant}"] : Array.Empty<string>(),
        ];
}

/// <summary>Represents a gRPC status other than OK.</summary>
sealed class SimulatedRejection(int code, string text) : Exception(text)
{
    public int Code => code;
}
