using Grpc.Core;
using Store.Protocol.Authpb;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.V3electionpb;
using Xunit;
using static Store.Server.Tests.AuthEnabledStore;
using Txn = Store.Protocol.Etcdserverpb.TxnRequest;

namespace Store.Server.Tests;

/// <summary>
/// Verifies that a user with limited permissions cannot bypass them. <see cref="RpcAuthorizationTests"/> covers watches
/// on an open-ended range (CVE-2026-73499).
/// </summary>
[Tier2]
public sealed class PrivilegeEscalationTests : IAsyncLifetime
{
    AuthEnabledStore store = null!;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => store = await AuthEnabledStore.StartAsync();

    public ValueTask DisposeAsync() => store.DisposeAsync();

    /// <summary>Covers CVE-2026-33413 and CVE-2026-33343.</summary>
    [Fact]
    public async Task A_write_only_user_cannot_read_previous_values_at_any_transaction_nesting_depth()
    {
        await GrantAsync("bob", "writer", Permission.Types.Type.Write, "k");
        await store.PutAsync("k", store.Root);
        await store.PutAsync("k", store.Bob);
        RequestOp[] reading =
        [
            new()
            {
                RequestPut = new() { Key = Text("k"), PrevKv = true },
            },
            new()
            {
                RequestDeleteRange = new() { Key = Text("k"), PrevKv = true },
            },
            new()
            {
                RequestRange = new() { Key = Text("k"), KeysOnly = true },
            },
            new()
            {
                RequestRange = new() { Key = Text("k"), CountOnly = true },
            },
        ];
        foreach (var operation in reading)
            await DeniedAtEveryDepthAsync(operation, store.Bob);
        var compare = new Compare { Key = Text("k"), Target = Compare.Types.CompareTarget.Value };
        await DeniedAtEveryDepthAsync(new() { RequestTxn = new() { Compare = { compare } } }, store.Bob);
    }

    [Fact]
    public async Task Attaching_a_key_to_a_lease_that_has_forbidden_keys_is_denied_at_any_nesting_depth()
    {
        await store.Leases.LeaseGrantAsync(new() { ID = 7, TTL = 600 }, store.Root, cancellationToken: Token);
        await store.PutAsync("x", store.Root, lease: 7);
        await DeniedAtEveryDepthAsync(
            new()
            {
                RequestPut = new() { Key = Text("a"), Lease = 7 },
            },
            store.Alice
        );
    }

    [Fact]
    public async Task The_gateway_does_not_bypass_authorization()
    {
        await store.Leases.LeaseGrantAsync(new() { ID = 7, TTL = 600 }, store.Root, cancellationToken: Token);
        await store.PutAsync("x", store.Root, lease: 7);
        using var http = new HttpClient();
        http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", store.Alice.GetValue("token"));
        foreach (
            var (path, body) in new[]
            {
                ("kv/range", """{"key":"eA=="}"""),
                ("kv/range", """{"key":"YQ==","range_end":"AA=="}"""),
                ("kv/txn", """{"failure":[{"requestTxn":{"success":[{"requestRange":{"key":"eA=="}}]}}]}"""),
                ("kv/deleterange", """{"key":"eA=="}"""),
                ("kv/compaction", """{"revision":"1"}"""),
                ("lease/revoke", """{"ID":"7"}"""),
                ("lease/timetolive", """{"ID":"7","keys":true}"""),
                ("lease/keepalive", """{"ID":"7"}"""),
                ("watch", """{"create_request":{"key":"YQ==","range_end":"AA=="}}"""),
                ("maintenance/snapshot", "{}"),
                ("maintenance/hashkv", "{}"),
                ("maintenance/transfer-leadership", "{}"),
                ("auth/user/grant", """{"user":"alice","role":"root"}"""),
            }
        )
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, $"{store.Process.ClientUrl}/v3/{path}")
            {
                Content = new StringContent(body),
            };
            using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Token);
            using var reader = new StreamReader(await response.Content.ReadAsStreamAsync(Token));
            Assert.Contains("permission denied", await reader.ReadLineAsync(Token), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_watcher_receives_no_events_after_its_permission_is_revoked()
    {
        using var watch = new Watch.WatchClient(store.Channel).Watch(store.Alice, cancellationToken: Token);
        await CreateAsync(watch, "a");
        await store.PutAsync("a", store.Alice);
        Assert.True(await watch.ResponseStream.MoveNext(Token));
        // The stream stays open when the permissions of other users change, and when the user who opened it gains
        // permissions.
        await GrantAsync("bob", "other", Permission.Types.Type.Read, "z");
        await GrantAsync("alice", "more", Permission.Types.Type.Read, "y");
        await store.PutAsync("a", store.Root);
        Assert.True(await watch.ResponseStream.MoveNext(Token));

        await store.Users.UserRevokeRoleAsync(
            new() { Name = "alice", Role = "ab" },
            store.Root,
            cancellationToken: Token
        );
        await store.PutAsync("a", store.Root);
        await AssertClosedAsync(watch.ResponseStream);
    }

    /// <summary>
    /// Before the member denies a request, it checks whether its cached users and roles are outdated. If so, the
    /// watcher is authorized with the newer permissions.
    /// </summary>
    [Fact]
    public async Task Revoking_a_permission_that_was_granted_during_watch_creation_closes_the_stream()
    {
        async Task RevokeAsync() =>
            await store.Users.UserRevokeRoleAsync(
                new() { Name = "bob", Role = "late" },
                store.Root,
                cancellationToken: Token
            );
        await GrantAsync("bob", "late", Permission.Types.Type.Read, "z");
        await RevokeAsync();
        for (var round = 0; round < 20; round++)
        {
            using var watch = new Watch.WatchClient(store.Channel).Watch(store.Bob, cancellationToken: Token);
            var granting = store
                .Users.UserGrantRoleAsync(new() { User = "bob", Role = "late" }, store.Root, cancellationToken: Token)
                .ResponseAsync;
            do
            {
                await watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Text("z") } }, Token);
                Assert.True(await watch.ResponseStream.MoveNext(Token));
            } while (watch.ResponseStream.Current.Canceled);
            await granting;
            await RevokeAsync();
            await store.PutAsync("z", store.Root);
            await AssertClosedAsync(watch.ResponseStream);
        }
    }

    [Fact]
    public async Task An_Observe_stream_is_closed_when_its_permission_is_revoked()
    {
        var elections = new Election.ElectionClient(store.Channel);
        var campaign = await elections.CampaignAsync(
            new() { Name = Text("b"), Value = Text("v") },
            store.Root,
            cancellationToken: Token
        );
        using var observing = elections.Observe(new() { Name = Text("b") }, store.Alice, cancellationToken: Token);
        Assert.True(await observing.ResponseStream.MoveNext(Token));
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
        await elections.ProclaimAsync(
            new() { Leader = campaign.Leader, Value = Text("secret") },
            store.Root,
            cancellationToken: Token
        );
        await AssertClosedAsync(observing.ResponseStream);
    }

    async Task DeniedAtEveryDepthAsync(RequestOp operation, Metadata credentials)
    {
        for (var (depth, inner) = (0, operation); depth < 4; depth++)
        {
            foreach (
                var txn in new[]
                {
                    new Txn { Success = { inner } },
                    new Txn { Failure = { inner } },
                }
            )
                await AssertDeniedAsync(async () =>
                    await store.Keys.TxnAsync(txn, credentials, cancellationToken: Token)
                );
            inner = new() { RequestTxn = new() { Failure = { inner } } };
        }
    }

    async Task GrantAsync(string user, string role, Permission.Types.Type type, string key)
    {
        await store.Users.RoleAddAsync(new() { Name = role }, store.Root, cancellationToken: Token);
        await store.Users.RoleGrantPermissionAsync(
            new()
            {
                Name = role,
                Perm = new() { PermType = type, Key = Text(key) },
            },
            store.Root,
            cancellationToken: Token
        );
        await store.Users.UserGrantRoleAsync(new() { User = user, Role = role }, store.Root, cancellationToken: Token);
    }

    static async Task CreateAsync(AsyncDuplexStreamingCall<WatchRequest, WatchResponse> watch, string key)
    {
        await watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Text(key) } }, Token);
        Assert.True(await watch.ResponseStream.MoveNext(Token));
        Assert.False(watch.ResponseStream.Current.Canceled);
    }

    /// <summary>
    /// Asserts that the stream fails without delivering another message. The status code must be the one that causes
    /// etcd clients to reopen the stream.
    /// </summary>
    static async Task AssertClosedAsync<T>(IAsyncStreamReader<T> stream)
    {
        var failure = await Assert.ThrowsAsync<RpcException>(() =>
            stream.MoveNext(Token).WaitAsync(TimeSpan.FromSeconds(20), Token)
        );
        Assert.Equal(StatusCode.Unavailable, failure.StatusCode);
    }
}

/// <summary>Covers GHSA-3wh4-j44w-pg92 and other misuse of client certificates on the HTTP-only ports.</summary>
[Tier2]
public sealed class HttpPortCertificateTests : IDisposable
{
    readonly TestCA ca = new("test-ca");
    readonly CertificateDirectory files = new();

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task HTTP_ports_reject_revoked_certificates_and_the_gateway_ignores_the_certificate_name()
    {
        using var root = ca.Sign("root");
        using var revoked = ca.Sign("root");
        files.Write("server", ca.Sign("server"));
        files.Write("ca.crt", ca.Pem);
        files.Write("crl.pem", ca.Revoke(revoked));
        var plain = $"https://127.0.0.1:{Ports.Allocate()}";
        await using var store = await MemberProcess.StartSingleAsync([
            .. files.Flags("server"),
            "--bcrypt-cost=4",
            "--client-cert-auth",
            "--trusted-ca-file=" + files["ca.crt"],
            "--client-crl-file=" + files["crl.pem"],
            $"--listen-client-http-urls={plain}",
        ]);
        using var revokedClient = TlsClientTests.Http(revoked, new(1, 1));
        await Assert.ThrowsAsync<HttpRequestException>(() => revokedClient.GetStringAsync(plain + "/version", Token));

        using var http = TlsClientTests.Http(root, new(1, 1));
        async Task<string> PostAsync(string path, string body)
        {
            using var response = await http.PostAsync(plain + path, new StringContent(body), Token);
            return await response.Content.ReadAsStringAsync(Token);
        }

        await PostAsync("/v3/auth/user/add", """{"name":"root","password":"r"}""");
        await PostAsync("/v3/auth/user/grant", """{"user":"root","role":"root"}""");
        await PostAsync("/v3/auth/enable", "{}");
        Assert.Contains(
            "CommonName of client sending a request against gateway will be ignored",
            await PostAsync("/v3/kv/range", """{"key":"YQ=="}"""),
            StringComparison.Ordinal
        );
    }

    public void Dispose()
    {
        files.Dispose();
        ca.Dispose();
    }
}
