using System.Net;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Xunit;
using static Store.Server.Tests.AuthEnabledStore;

namespace Store.Server.Tests;

/// <summary>
/// Tests --require-auth and the features that the operator uses to enable authentication safely, on a real member.
/// </summary>
[Tier2]
public sealed class RequiredAuthTests : IAsyncLifetime
{
    static readonly Metadata Setup = new() { { AuthSetup.PasswordHeader, "setup-secret" } };

    MemberProcess store = null!;
    GrpcChannel channel = null!;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    Auth.AuthClient Users => new(channel);

    KV.KVClient Keys => new(channel);

    public async ValueTask InitializeAsync()
    {
        store = await MemberProcess.StartSingleWithAsync(
            [("STORE_AUTH_SETUP_PASSWORD", "setup-secret")],
            "--require-auth",
            "--bcrypt-cost=4"
        );
        channel = GrpcChannel.ForAddress(store.ClientUrl);
    }

    [Fact]
    public async Task No_client_is_served_before_authentication_is_enabled()
    {
        await AssertAuthRequiredAsync(() => PutAsync([]));
        await AssertAuthRequiredAsync(async () =>
            await Users.UserAddAsync(new() { Name = "root" }, cancellationToken: Token)
        );
        using var watch = new Watch.WatchClient(channel).Watch(cancellationToken: Token);
        await AssertAuthRequiredAsync(() => watch.ResponseStream.MoveNext(Token));
        using var snapshot = new Maintenance.MaintenanceClient(channel).Snapshot(new(), cancellationToken: Token);
        await AssertAuthRequiredAsync(() => snapshot.ResponseStream.MoveNext(Token));
        await AssertRejectedAsync(
            StatusCode.PermissionDenied,
            "etcdserver: the setup password does not match the member's --auth-setup-password",
            () => PutAsync(new() { { AuthSetup.PasswordHeader, "guess" } })
        );

        using var http = new HttpClient();
        foreach (var path in new[] { "/v3/kv/range", "/v3/maintenance/snapshot" })
        {
            using var response = await http.PostAsync(store.ClientUrl + path, new StringContent("{}"), Token);
            Assert.Contains(
                "has not been enabled yet",
                await response.Content.ReadAsStringAsync(Token),
                StringComparison.Ordinal
            );
        }
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync(store.ClientUrl + "/readyz", Token)).StatusCode);
        Assert.DoesNotContain("setup-secret", store.Log(), StringComparison.Ordinal);

        static Task AssertAuthRequiredAsync(Func<Task> call) =>
            AssertRejectedAsync(
                StatusCode.Unavailable,
                "etcdserver: authentication is required but has not been enabled yet",
                call
            );
    }

    [Fact]
    public async Task Once_enabled_authentication_stays_on_and_the_setup_header_grants_nothing()
    {
        await AddUserAsync("root", "root");
        await Users.AuthEnableAsync(new(), Setup, cancellationToken: Token);

        await AssertUserNameEmptyAsync(() => PutAsync(Setup));
        var root = await AuthenticateAsync("root");
        await PutAsync(root);
        var rejected = await Assert.ThrowsAsync<RpcException>(async () =>
            await Users.AuthDisableAsync(new(), root, cancellationToken: Token)
        );
        Assert.Contains("--require-auth", rejected.Status.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_setup_password_authenticates_only_root_and_can_replace_its_password()
    {
        await AddUserAsync("root", "root");
        await AddUserAsync("admin", "root");
        await Users.AuthEnableAsync(new(), Setup, cancellationToken: Token);

        foreach (var (name, password) in new[] { ("admin", "setup-secret"), ("root", "setup"), ("root", "") })
            await AssertRejectedAsync(
                StatusCode.InvalidArgument,
                "etcdserver: authentication failed, invalid user ID or password",
                () => AuthenticateAsync(name, password)
            );
        var root = await AuthenticateAsync("root", "setup-secret");
        await Users.UserChangePasswordAsync(new() { Name = "root", Password = "new" }, root, cancellationToken: Token);
        await PutAsync(await AuthenticateAsync("root", "new"));
    }

    [Fact]
    public async Task Without_a_quorum_the_setup_header_reads_the_status_of_a_restarted_member()
    {
        await AddUserAsync("root", "root");
        await Users.AuthEnableAsync(new(), Setup, cancellationToken: Token);
        var root = await AuthenticateAsync("root");
        var absent = new MemberAddRequest { PeerURLs = { $"http://127.0.0.1:{Ports.Allocate()}" } };
        await new Cluster.ClusterClient(channel).MemberAddAsync(absent, root, cancellationToken: Token);
        store.Kill();
        var logged = store.Log().Length;
        store.Start();
        await store.WaitForLogAsync("ready to serve client requests", logged);
        using var reconnected = GrpcChannel.ForAddress(store.ClientUrl);
        async Task<StatusResponse> StatusAsync(Metadata caller) =>
            await new Maintenance.MaintenanceClient(reconnected).StatusAsync(new(), caller, cancellationToken: Token);

        // Root's own token would prove nothing, because the member grants it again when it replays its log.
        Assert.Equal(0UL, (await StatusAsync(Setup)).Leader);
        Assert.Equal(0UL, (await StatusAsync([new("token", "forgotten.1"), .. Setup])).Leader);
        await Assert.ThrowsAsync<RpcException>(() => StatusAsync(new() { { AuthSetup.PasswordHeader, "guess" } }));
    }

    [Fact]
    public async Task A_conditional_enable_fails_if_users_have_changed_in_the_meantime()
    {
        await AddUserAsync("root", "root");
        var revision = (await Users.AuthStatusAsync(new(), Setup, cancellationToken: Token)).AuthRevision;
        await AddUserAsync("intruder", "root");

        await AssertRejectedAsync(StatusCode.InvalidArgument, "etcdserver: revision of auth store is old", async () =>
            await Users.AuthEnableAsync(new() { IfAuthRevision = revision }, Setup, cancellationToken: Token)
        );
        // The operator relies on each change incrementing the auth revision by exactly one.
        await Users.AuthEnableAsync(new() { IfAuthRevision = revision + 2 }, Setup, cancellationToken: Token);
    }

    [Fact]
    public async Task The_readwrite_role_can_access_every_key_and_compact_but_cannot_administer()
    {
        await AddUserAsync("root", "root");
        await AddUserAsync("app", "store:readwrite");
        await Users.AuthEnableAsync(new(), Setup, cancellationToken: Token);
        var app = await AuthenticateAsync("app");

        await PutAsync(app);
        var all = await Keys.RangeAsync(
            new() { Key = Text("\0"), RangeEnd = Text("\0") },
            app,
            cancellationToken: Token
        );
        Assert.Single(all.Kvs);
        await Keys.CompactAsync(new() { Revision = all.Header.Revision }, app, cancellationToken: Token);
        await new Maintenance.MaintenanceClient(channel).StatusAsync(new(), app, cancellationToken: Token);
        await AssertDeniedAsync(async () =>
            await Users.UserAddAsync(new() { Name = "x" }, app, cancellationToken: Token)
        );
        await AssertDeniedAsync(async () =>
            await new Cluster.ClusterClient(channel).MemberRemoveAsync(new() { ID = 1 }, app, cancellationToken: Token)
        );
    }

    public async ValueTask DisposeAsync()
    {
        channel.Dispose();
        await store.DisposeAsync();
    }

    async Task AddUserAsync(string name, string role)
    {
        await Users.UserAddAsync(new() { Name = name, Password = PasswordOf(name) }, Setup, cancellationToken: Token);
        await Users.UserGrantRoleAsync(new() { User = name, Role = role }, Setup, cancellationToken: Token);
    }

    async Task<Metadata> AuthenticateAsync(string name, string? password = null)
    {
        var request = new AuthenticateRequest { Name = name, Password = password ?? PasswordOf(name) };
        return new() { { "token", (await Users.AuthenticateAsync(request, cancellationToken: Token)).Token } };
    }

    async Task PutAsync(Metadata caller) =>
        await Keys.PutAsync(new() { Key = Text("key") }, caller, cancellationToken: Token);
}
