using System.Net;
using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Store.Debugging;
using Store.Net.Listeners;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.V3electionpb;
using Store.Telemetry.Throttling;
using Xunit;
using static Store.Server.Tests.AuthEnabledStore;
using LockClient = Store.Protocol.V3lockpb.Lock.LockClient;

namespace Store.Server.Tests;

/// <summary>Verifies what a real member returns to a caller that has no permission or has lost it.</summary>
[Tier2]
public sealed class RevokedAccessTests
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("enable")]
    [InlineData("permission")]
    [InlineData("password")]
    public async Task Long_lived_calls_are_closed_without_further_data_when_access_is_revoked(string change)
    {
        await using var store = await StartAsync();
        var caller = store.Alice;
        if (change == "enable")
        {
            await store.Users.AuthDisableAsync(new(), store.Root, cancellationToken: Token);
            caller = [];
        }
        foreach (var id in new[] { 1, 2 })
            await store.Leases.LeaseGrantAsync(new() { ID = id, TTL = 600 }, caller, cancellationToken: Token);
        var locks = new LockClient(store.Channel);
        await locks.LockAsync(new() { Name = Text("a"), Lease = 1 }, caller, cancellationToken: Token);

        using var watch = new Watch.WatchClient(store.Channel).Watch(caller, cancellationToken: Token);
        await watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Text("a/2") } }, Token);
        Assert.True(await watch.ResponseStream.MoveNext(Token));
        using var waiter = locks.LockAsync(new() { Name = Text("a"), Lease = 2 }, caller, cancellationToken: Token);
        Assert.True(await watch.ResponseStream.MoveNext(Token));
        using var keepAlive = store.Leases.LeaseKeepAlive(caller, cancellationToken: Token);
        await keepAlive.RequestStream.WriteAsync(new() { ID = 1 }, Token);
        Assert.True(await keepAlive.ResponseStream.MoveNext(Token));
        using var observe = new Election.ElectionClient(store.Channel).Observe(
            new() { Name = Text("a") },
            caller,
            cancellationToken: Token
        );
        Assert.True(await observe.ResponseStream.MoveNext(Token));
        using var http = new HttpClient();
        using var request = new HttpRequestMessage(HttpMethod.Post, store.Process.ClientUrl + "/v3/watch")
        {
            Content = new StringContent("""{"create_request":{"key":"Yg=="}}"""),
        };
        if (caller.GetValue("token") is { } token)
            request.Headers.TryAddWithoutValidation("Authorization", token);
        using var gateway = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Token);
        using var lines = new StreamReader(await gateway.Content.ReadAsStreamAsync(Token));
        Assert.Contains("created", await lines.ReadLineAsync(Token), StringComparison.Ordinal);

        await ChangeAsync(store, change);
        await store.PutAsync("b", await store.AuthenticateAsync("root"));

        Assert.DoesNotContain(
            "events",
            await lines.ReadToEndAsync(Token).WaitAsync(Timeout, Token),
            StringComparison.Ordinal
        );
        foreach (
            var next in new[]
            {
                watch.ResponseStream.MoveNext(Token),
                keepAlive.ResponseStream.MoveNext(Token),
                observe.ResponseStream.MoveNext(Token),
            }
        )
            Assert.Equal(
                StatusCode.Unavailable,
                (await Assert.ThrowsAsync<RpcException>(() => next.WaitAsync(Timeout, Token))).StatusCode
            );
        await Assert.ThrowsAsync<RpcException>(() => waiter.ResponseAsync.WaitAsync(Timeout, Token));
    }

    [Fact]
    public async Task Debug_endpoints_require_root()
    {
        await using var store = await StartAsync("--enable-pprof");
        using var http = new HttpClient();
        foreach (var path in new DebugPages(new(), null!).Routes.Select(route => route.Path))
        foreach (
            var (caller, expected) in new[]
            {
                (new Metadata(), HttpStatusCode.Unauthorized),
                (store.Alice, HttpStatusCode.Forbidden),
                (store.Root, HttpStatusCode.OK),
            }
        )
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, $"{store.Process.ClientUrl}{path}?seconds=1");
            if (caller.GetValue("token") is { } token)
                request.Headers.TryAddWithoutValidation("Authorization", token);
            using var response = await http.SendAsync(request, Token);
            Assert.Equal((path, expected), (path, response.StatusCode));
        }
        Assert.NotEmpty(await DebugSocket.GetAsync(store.Process.DataDirectory, "/debug/requests", Token));
        Assert.NotEmpty(await http.GetStringAsync(store.Process.ClientUrl + "/health", Token));
    }

    [Fact]
    public async Task Unauthorized_calls_cannot_flood_the_audit_log()
    {
        const int calls = 150;
        var directory = Directory.CreateTempSubdirectory("audit-test-");
        var path = Path.Combine(directory.FullName, "audit.log");
        await using var store = await StartAsync($"--audit-log-path={path}", "--audit-log-level=Request");
        var txn = new TxnRequest();
        for (var i = 0; i < 128; i++)
            txn.Success.Add(
                new RequestOp { RequestPut = new() { Key = ByteString.CopyFrom([(byte)i, .. new byte[1_000]]) } }
            );
        for (var i = 0; i < calls; i++)
        {
            await AssertUserNameEmptyAsync(() => store.Keys.TxnAsync(txn, cancellationToken: Token).ResponseAsync);
            await AssertDeniedAsync(() => store.PutAsync("a", store.Bob));
            await store.PutAsync("a", store.Alice);
        }
        await store.Keys.TxnAsync(txn, store.Root, cancellationToken: Token);

        List<JsonElement> lines = [];
        List<JsonElement> LinesFor(string user, string method) =>
            lines.FindAll(line =>
                line.TryGetProperty("user", out var name)
                && name.ValueEquals(user)
                && line.GetProperty("method").ValueEquals("/etcdserverpb.KV/" + method)
            );
        int CountSuppressed() =>
            lines.Sum(line => line.TryGetProperty("suppressed", out var count) ? count.GetInt32() : 0);
        await Wait.UntilAsync(() =>
        {
            lines = [.. File.ReadAllText(path).Split('\n').SkipLast(1).Select(line => JsonElement.Parse(line))];
            return LinesFor("root", "Txn").Count == 1
                && LinesFor("", "Txn").Count + LinesFor("bob", "Put").Count + CountSuppressed() == 2 * calls;
        });
        Assert.All(LinesFor("", "Txn"), line => Assert.InRange(line.GetRawText().Length, 1, 2_000));
        Assert.NotEqual(0, CountSuppressed());
        Assert.InRange(LinesFor("bob", "Put").Count, TokenBucket.LogBurst, calls);
        Assert.Equal(calls, LinesFor("alice", "Put").Count);
        var largest = LinesFor("root", "Txn")[0];
        Assert.InRange(largest.GetRawText().Length, 1, 64 << 10);
        Assert.Equal(
            128,
            largest.GetProperty("keys").EnumerateArray().Count(key => key.GetProperty("truncated").GetBoolean())
        );
        directory.Delete(recursive: true);
    }

    static async Task ChangeAsync(AuthEnabledStore store, string change)
    {
        if (change == "enable")
            await store.Users.AuthEnableAsync(new(), cancellationToken: Token);
        else if (change == "permission")
            await store.Users.RoleRevokePermissionAsync(
                new()
                {
                    Role = "ab",
                    Key = Text("a"),
                    RangeEnd = Text("c"),
                },
                store.Root,
                cancellationToken: Token
            );
        else
            await store.Users.UserChangePasswordAsync(
                new() { Name = "alice", Password = "other" },
                store.Root,
                cancellationToken: Token
            );
    }
}
