using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol.Authpb;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Server.Tests;

/// <summary>
/// Runs a real member with authentication enabled and three users: root, "alice" and "bob". The user "alice" can read
/// and write the range [a, c), and "bob" has no permissions. Each password is the user name followed by "-secret".
/// </summary>
sealed class AuthEnabledStore : IAsyncDisposable
{
    AuthEnabledStore(MemberProcess process)
    {
        Process = process;
        Channel = GrpcChannel.ForAddress(process.ClientUrl);
    }

    public MemberProcess Process { get; }

    public GrpcChannel Channel { get; }

    public Auth.AuthClient Users => new(Channel);

    public KV.KVClient Keys => new(Channel);

    public Lease.LeaseClient Leases => new(Channel);

    public Maintenance.MaintenanceClient Maintenance => new(Channel);

    public Metadata Root { get; private set; } = [];

    public Metadata Alice { get; private set; } = [];

    public Metadata Bob { get; private set; } = [];

    static CancellationToken Token => TestContext.Current.CancellationToken;

    public static async Task<AuthEnabledStore> StartAsync(params string[] flags)
    {
        var store = new AuthEnabledStore(await MemberProcess.StartSingleAsync(["--bcrypt-cost=4", .. flags]));
        try
        {
            await store.SetUpAsync();
            return store;
        }
        catch
        {
            await store.DisposeAsync();
            throw;
        }
    }

    async Task SetUpAsync()
    {
        foreach (var name in new[] { "root", "alice", "bob" })
            await Users.UserAddAsync(new() { Name = name, Password = PasswordOf(name) }, cancellationToken: Token);
        await Users.UserGrantRoleAsync(new() { User = "root", Role = "root" }, cancellationToken: Token);
        await Users.RoleAddAsync(new() { Name = "ab" }, cancellationToken: Token);
        var permission = new Permission
        {
            PermType = Permission.Types.Type.Readwrite,
            Key = Text("a"),
            RangeEnd = Text("c"),
        };
        await Users.RoleGrantPermissionAsync(new() { Name = "ab", Perm = permission }, cancellationToken: Token);
        await Users.UserGrantRoleAsync(new() { User = "alice", Role = "ab" }, cancellationToken: Token);
        await Users.AuthEnableAsync(new(), cancellationToken: Token);
        (Root, Alice, Bob) = (
            await AuthenticateAsync("root"),
            await AuthenticateAsync("alice"),
            await AuthenticateAsync("bob")
        );
    }

    public static string PasswordOf(string name) => name + "-secret";

    public async Task<Metadata> AuthenticateAsync(string name, string? password = null)
    {
        var response = await Users.AuthenticateAsync(
            new() { Name = name, Password = password ?? PasswordOf(name) },
            cancellationToken: Token
        );
        return new() { { "token", response.Token } };
    }

    public async Task PutAsync(string key, Metadata credentials, long lease = 0) =>
        await Keys.PutAsync(new() { Key = Text(key), Lease = lease }, credentials, cancellationToken: Token);

    public async Task<RangeResponse> GetAsync(
        string key,
        Metadata credentials,
        string end = "",
        bool serializable = false
    ) =>
        await Keys.RangeAsync(
            new()
            {
                Key = Text(key),
                RangeEnd = Text(end),
                Serializable = serializable,
            },
            credentials,
            cancellationToken: Token
        );

    /// <summary>Asserts that the call fails with exactly the given status code and message.</summary>
    public static async Task AssertRejectedAsync(StatusCode code, string text, Func<Task> call)
    {
        var status = (await Assert.ThrowsAnyAsync<RpcException>(call)).Status;
        Assert.Equal((code, text), (status.StatusCode, status.Detail));
    }

    public static Task AssertDeniedAsync(Func<Task> call) =>
        AssertRejectedAsync(StatusCode.PermissionDenied, "etcdserver: permission denied", call);

    public static Task AssertUserNameEmptyAsync(Func<Task> call) =>
        AssertRejectedAsync(StatusCode.InvalidArgument, "etcdserver: user name is empty", call);

    public static ByteString Text(string text) => ByteString.CopyFromUtf8(text);

    public async ValueTask DisposeAsync()
    {
        Channel.Dispose();
        await Process.DisposeAsync();
    }
}
