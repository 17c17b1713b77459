using System.Globalization;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Authpb;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Creates and inspects users and roles on an etcd or store member. The requests are always sent in the same order.
/// </summary>
sealed class Administrator(MemberProcess member)
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    public Auth.AuthClient Users => new(member.Channel);

    public KV.KVClient Keys => new(member.Channel);

    /// <summary>
    /// Creates three users and some keys, and enables authentication. The users are <c>root</c> (password <c>r</c>),
    /// <c>machine</c> (no password) and <c>alice</c> (password <c>a</c>). Alice may read the key <c>single</c>, and may
    /// read and write the range [a, c) and all keys from <c>x</c> onward.
    /// </summary>
    public async Task SetUpAsync()
    {
        foreach (var name in new[] { "root", "alice" })
            await Users.UserAddAsync(new() { Name = name, Password = name[..1] }, cancellationToken: Token);
        await Users.UserAddAsync(
            new()
            {
                Name = "machine",
                Options = new() { NoPassword = true },
            },
            cancellationToken: Token
        );
        await Users.UserGrantRoleAsync(new() { User = "root", Role = "root" }, cancellationToken: Token);
        foreach (var role in new[] { "some", "none" })
            await Users.RoleAddAsync(new() { Name = role }, cancellationToken: Token);
        Permission[] permissions =
        [
            new()
            {
                PermType = Permission.Types.Type.Readwrite,
                Key = Text("a"),
                RangeEnd = Text("c"),
            },
            new()
            {
                PermType = Permission.Types.Type.Readwrite,
                Key = Text("x"),
                RangeEnd = Text("\0"),
            },
            new() { PermType = Permission.Types.Type.Read, Key = Text("single") },
        ];
        foreach (var permission in permissions)
            await Users.RoleGrantPermissionAsync(new() { Name = "some", Perm = permission }, cancellationToken: Token);
        foreach (var role in new[] { "some", "none" })
            await Users.UserGrantRoleAsync(new() { User = "alice", Role = role }, cancellationToken: Token);
        foreach (var key in new[] { "a", "d", "single", "y" })
            await Keys.PutAsync(new() { Key = Text(key) }, cancellationToken: Token);
        await Users.AuthEnableAsync(new(), cancellationToken: Token);
    }

    public async Task<Metadata> AuthenticateAsync(string name, string password) =>
        new()
        {
            {
                "token",
                (
                    await Users.AuthenticateAsync(new() { Name = name, Password = password }, cancellationToken: Token)
                ).Token
            },
        };

    /// <summary>
    /// Verifies that <c>alice</c> has exactly the permissions that <see cref="SetUpAsync"/> grants, and that clients
    /// without valid credentials are rejected.
    /// </summary>
    public async Task CheckAliceAsync(string password)
    {
        var alice = await AuthenticateAsync("alice", password);
        async Task<StatusCode> GetAsync(string key, Metadata credentials) =>
            await CodeOfAsync(
                Keys.RangeAsync(new() { Key = Text(key) }, credentials, cancellationToken: Token).ResponseAsync
            );
        async Task<StatusCode> PutAsync(string key) =>
            await CodeOfAsync(Keys.PutAsync(new() { Key = Text(key) }, alice, cancellationToken: Token).ResponseAsync);
        foreach (var key in new[] { "a", "bzz", "single", "x", "y" })
            Assert.Equal((key, StatusCode.OK), (key, await GetAsync(key, alice)));
        foreach (var key in new[] { "c", "d", "singles", "w" })
            Assert.Equal((key, StatusCode.PermissionDenied), (key, await GetAsync(key, alice)));
        Assert.Equal(
            (StatusCode.OK, StatusCode.OK, StatusCode.PermissionDenied),
            (await PutAsync("a"), await PutAsync("y"), await PutAsync("single"))
        );
        Assert.Equal(StatusCode.InvalidArgument, await GetAsync("a", []));
        Assert.Equal(StatusCode.InvalidArgument, await CodeOfAsync(AuthenticateAsync("alice", "wrong")));
        Assert.Equal(StatusCode.Unknown, await CodeOfAsync(AuthenticateAsync("machine", "")));
    }

    /// <summary>Returns all users, their roles, the permissions of each role and the auth revision as text.</summary>
    public async Task<string> DumpAsync(Metadata root)
    {
        var text = new StringBuilder();
        var status = await Users.AuthStatusAsync(new(), root, cancellationToken: Token);
        text.Append(CultureInfo.InvariantCulture, $"enabled {status.Enabled}, revision {status.AuthRevision}\n");
        foreach (var name in (await Users.UserListAsync(new(), root, cancellationToken: Token)).Users)
        {
            var user = await Users.UserGetAsync(new() { Name = name }, root, cancellationToken: Token);
            text.Append(CultureInfo.InvariantCulture, $"user {name}: {string.Join(' ', user.Roles)}\n");
        }
        foreach (var name in (await Users.RoleListAsync(new(), root, cancellationToken: Token)).Roles)
        {
            var role = await Users.RoleGetAsync(new() { Role = name }, root, cancellationToken: Token);
            text.Append(CultureInfo.InvariantCulture, $"role {name}: {string.Join(' ', role.Perm)}\n");
        }
        return text.ToString();
    }

    static async Task<StatusCode> CodeOfAsync(Task call)
    {
        try
        {
            await call;
            return StatusCode.OK;
        }
        catch (RpcException e)
        {
            return e.StatusCode;
        }
    }

    static ByteString Text(string text) => ByteString.CopyFromUtf8(text);
}
