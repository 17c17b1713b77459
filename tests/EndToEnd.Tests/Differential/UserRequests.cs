using Google.Protobuf;
using Store.Protocol.Authpb;
using Store.Protocol.Etcdserverpb;

namespace EndToEnd.Tests;

/// <summary>
/// Generates user and role requests. For all other requests, this class chooses the user that sends them.
/// </summary>
/// <param name="withAuth">Whether authentication should be enabled.</param>
sealed class UserRequests(Random random, ByteString[] keys, bool withAuth)
{
    public const string Root = "root";

    static readonly string[] Users = [Root, "alice", "bob", "carol"];
    static readonly string[] Roles = [Root, "reader", "writer", "clerk"];
    static readonly string[] Passwords = ["secret", "geheim", "p"];

    /// <summary>Returns the steps that enable authentication and create a user with limited permissions.</summary>
    public IEnumerable<Step> InitialSteps() =>
        !withAuth
            ? []
            : (
                (IMessage[])
                    [
                        new AuthUserAddRequest { Name = Root, Password = Passwords[0] },
                        new AuthRoleAddRequest { Name = Root },
                        new AuthUserGrantRoleRequest { User = Root, Role = Root },
                        new AuthUserAddRequest { Name = "alice", Password = Passwords[1] },
                        new AuthRoleAddRequest { Name = "writer" },
                        new AuthUserGrantRoleRequest { User = "alice", Role = "writer" },
                        Grant("writer"),
                        Grant("writer"),
                        new AuthEnableRequest(),
                    ]
            ).Select(request => new Step.Unary(request));

    /// <summary>
    /// Returns the next auth request, or <c>null</c> if a different kind of request should come next.
    /// </summary>
    public Step? Next(ClientModel known)
    {
        if (!withAuth)
            return Chance(1) ? AuthStep(known) : null;
        if (
            known.AuthEnabled
            && (Chance(40) || !known.AuthenticatedUsers.Contains(Root))
            && Users.FirstOrDefault(user =>
                known.Passwords.GetValueOrDefault(user) is not null && !known.AuthenticatedUsers.Contains(user)
            )
                is { } loggedOut
        )
            return new Step.Unary(new AuthenticateRequest { Name = loggedOut, Password = known.Passwords[loggedOut] });
        return Chance(known.AuthEnabled ? 15 : 50) ? AuthStep(known) : null;
    }

    /// <summary>
    /// Returns whether root must send the request. etcd 3.5 restricts these requests to administrators, while the store
    /// and later etcd versions allow them for every user.
    /// </summary>
    public static bool RequiresRootInEtcd35(IMessage request) =>
        request
            is StatusRequest
                or MemberListRequest
                or AuthStatusRequest
                or AlarmRequest { Action: AlarmRequest.Types.AlarmAction.Get };

    /// <summary>
    /// Chooses the user that sends a key or cluster request. While an alarm is active, the root user sends all
    /// requests, because etcd 3.5 skips permission checks during an alarm. etcd 3.6 does not skip them.
    /// </summary>
    public string? ChooseUser(ClientModel known) =>
        !known.AuthEnabled ? (Chance(2) ? Pick(Users) : null)
        : known.Alarms.Count > 0 ? Root
        : random.Next(100) switch
        {
            < 55 => Root,
            < 80 => "alice",
            < 95 => Pick(Users),
            < 97 => Step.UnknownUser,
            _ => null,
        };

    Step.Unary AuthStep(ClientModel known)
    {
        var request = Request(known);
        if (request is AuthenticateRequest login && known.DeletedPasswordlessUsers.Contains(login.Name))
            login.Name = Root;
        return new(request, Json: Chance(7))
        {
            As = known.AuthEnabled && (RequiresRootInEtcd35(request) || Chance(85)) ? Root : ChooseUser(known),
        };
    }

    IMessage Request(ClientModel known) =>
        random.Next(100) switch
        {
            < 10 => new AuthUserAddRequest { Name = User(), Password = Pick(Passwords) },
            < 12 => new AuthUserAddRequest
            {
                Name = Pick(Users[1..]),
                Options = new UserAddOptions { NoPassword = true },
            },
            < 17 => new AuthUserDeleteRequest { Name = User() },
            < 22 => new AuthUserChangePasswordRequest { Name = User(), Password = Pick(Passwords) },
            < 30 => new AuthUserGrantRoleRequest { User = User(), Role = Role() },
            < 34 => new AuthUserRevokeRoleRequest { Name = User(), Role = Role() },
            < 39 => new AuthUserGetRequest { Name = User() },
            < 42 => new AuthUserListRequest(),
            < 49 => new AuthRoleAddRequest { Name = Role() },
            < 52 => new AuthRoleDeleteRequest { Role = Role() },
            < 66 => Grant(Role()),
            < 72 => Revoke(Role()),
            // Skip the root role, for which etcd 3.6 and later report root's implicit permissions.
            < 78 => new AuthRoleGetRequest { Role = Pick(Roles[1..]) },
            < 81 => new AuthRoleListRequest(),
            < 84 => new AuthStatusRequest(),
            < 90 => new AuthenticateRequest { Name = User(), Password = Pick(Passwords) },
            < 97 => withAuth || known.AuthEnabled ? new AuthEnableRequest() : new AuthStatusRequest(),
            _ => new AuthDisableRequest(),
        };

    string User() => Chance(2) ? "" : Pick(Users);

    string Role() => Chance(2) ? "" : Pick(Roles);

    /// <summary>
    /// Returns a request that grants a permission. A given key always gets the same range end. If one key had
    /// permissions with two different range ends, etcd would either overwrite the type of the other permission or store
    /// a range twice, depending on their order.
    /// </summary>
    AuthRoleGrantPermissionRequest Grant(string role)
    {
        var (key, end) = Extent();
        return new()
        {
            Name = role,
            Perm = new Permission
            {
                PermType = (Permission.Types.Type)random.Next(3),
                Key = key,
                RangeEnd = end,
            },
        };
    }

    AuthRoleRevokePermissionRequest Revoke(string role)
    {
        var (key, end) = Extent();
        return new()
        {
            Role = role,
            Key = key,
            RangeEnd = end,
        };
    }

    (ByteString Key, ByteString End) Extent()
    {
        // Choose from a small set of ranges, so that revocations often match earlier grants.
        var n = random.Next(Math.Min(keys.Length, 8));
        var key = keys[n * (keys.Length / 8)];
        return (n % 4) switch
        {
            0 => (key, ByteString.CopyFrom(0)),
            1 => (key, keys[^1].Span.SequenceCompareTo(key.Span) > 0 ? keys[^1] : ByteString.Empty),
            _ => (key, ByteString.Empty),
        };
    }

    bool Chance(int percent) => random.Next(100) < percent;

    T Pick<T>(T[] from) => from[random.Next(from.Length)];
}
