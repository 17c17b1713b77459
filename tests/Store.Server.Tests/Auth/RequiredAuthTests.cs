using System.Net;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Xunit;
using static Store.Server.Tests.GuardedStore;

namespace Store.Server.Tests;

/// <summary>--require-auth, and what the operator uses to enable authentication safely, on a real member.</summary>
public sealed class RequiredAuthTests : IAsyncLifetime
{
    static readonly Metadata Setup = new() { { AuthSetup.PasswordHeader, "setup-secret" } };

    StoreUnderTest store = null!;
    GrpcChannel channel = null!;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    Auth.AuthClient Users => new(channel);

    KV.KVClient Keys => new(channel);

    public async ValueTask InitializeAsync()
    {
        store = await StoreUnderTest.StartAsync(
            ("STORE_AUTH_SETUP_PASSWORD", "setup-secret"),
            Token,
            "--require-auth",
            "--bcrypt-cost=4"
        );
        channel = GrpcChannel.ForAddress(store.Url);
    }

    [Fact]
    public async Task No_client_is_served_before_authentication_is_enabled()
    {
        await NotYetAsync(() => PutAsync([]));
        await NotYetAsync(async () => await Users.UserAddAsync(new() { Name = "root" }, cancellationToken: Token));
        using var watch = new Watch.WatchClient(channel).Watch(cancellationToken: Token);
        await NotYetAsync(() => watch.ResponseStream.MoveNext(Token));
        using var snapshot = new Maintenance.MaintenanceClient(channel).Snapshot(new(), cancellationToken: Token);
        await NotYetAsync(() => snapshot.ResponseStream.MoveNext(Token));
        await RefusedAsync(
            StatusCode.PermissionDenied,
            "etcdserver: the member was started with another --auth-setup-password",
            () => PutAsync(new() { { AuthSetup.PasswordHeader, "guess" } })
        );

        using var http = new HttpClient();
        foreach (var path in new[] { "/v3/kv/range", "/v3/maintenance/snapshot" })
        {
            using var response = await http.PostAsync(store.Url + path, new StringContent("{}"), Token);
            Assert.Contains(
                "not enabled yet",
                await response.Content.ReadAsStringAsync(Token),
                StringComparison.Ordinal
            );
        }
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync(store.Url + "/readyz", Token)).StatusCode);
        Assert.DoesNotContain("setup-secret", store.Output, StringComparison.Ordinal);

        static Task NotYetAsync(Func<Task> call) =>
            RefusedAsync(
                StatusCode.Unavailable,
                "etcdserver: authentication is required, and is not enabled yet",
                call
            );
    }

    [Fact]
    public async Task Once_enabled_authentication_stays_on_and_the_setup_password_grants_nothing()
    {
        await AddUserAsync("root", "root");
        await Users.AuthEnableAsync(new(), Setup, cancellationToken: Token);

        await NamelessAsync(() => PutAsync(Setup));
        var root = await LogInAsync("root");
        await PutAsync(root);
        var refused = await Assert.ThrowsAsync<RpcException>(async () =>
            await Users.AuthDisableAsync(new(), root, cancellationToken: Token)
        );
        Assert.Contains("--require-auth", refused.Status.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_conditional_enable_fails_if_users_have_changed_in_between()
    {
        await AddUserAsync("root", "root");
        var revision = (await Users.AuthStatusAsync(new(), Setup, cancellationToken: Token)).AuthRevision;
        await AddUserAsync("intruder", "root");

        await RefusedAsync(StatusCode.InvalidArgument, "etcdserver: revision of auth store is old", async () =>
            await Users.AuthEnableAsync(new() { IfAuthRevision = revision }, Setup, cancellationToken: Token)
        );
        // The operator relies on one revision for each change.
        await Users.AuthEnableAsync(new() { IfAuthRevision = revision + 2 }, Setup, cancellationToken: Token);
    }

    [Fact]
    public async Task The_readwrite_role_may_use_every_key_and_compact_but_not_administer()
    {
        await AddUserAsync("root", "root");
        await AddUserAsync("app", "store:readwrite");
        await Users.AuthEnableAsync(new(), Setup, cancellationToken: Token);
        var app = await LogInAsync("app");

        await PutAsync(app);
        var all = await Keys.RangeAsync(
            new() { Key = Text("\0"), RangeEnd = Text("\0") },
            app,
            cancellationToken: Token
        );
        Assert.Single(all.Kvs);
        await Keys.CompactAsync(new() { Revision = all.Header.Revision }, app, cancellationToken: Token);
        await new Maintenance.MaintenanceClient(channel).StatusAsync(new(), app, cancellationToken: Token);
        await DeniedAsync(async () => await Users.UserAddAsync(new() { Name = "x" }, app, cancellationToken: Token));
        await DeniedAsync(async () =>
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

    async Task<Metadata> LogInAsync(string name)
    {
        var request = new AuthenticateRequest { Name = name, Password = PasswordOf(name) };
        return new() { { "token", (await Users.AuthenticateAsync(request, cancellationToken: Token)).Token } };
    }

    async Task PutAsync(Metadata caller) =>
        await Keys.PutAsync(new() { Key = Text("key") }, caller, cancellationToken: Token);
}
