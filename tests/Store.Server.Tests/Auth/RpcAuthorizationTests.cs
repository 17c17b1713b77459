using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.V3electionpb;
using Xunit;
using static Store.Server.Tests.AuthEnabledStore;

namespace Store.Server.Tests;

/// <summary>
/// Verifies on a real member which users can call each RPC. AuthorizationTests checks what each permission covers in
/// the state machine.
/// </summary>
[Tier2]
public sealed class RpcAuthorizationTests : IAsyncLifetime
{
    AuthEnabledStore store = null!;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    static Metadata Anonymous => [];

    static Google.Protobuf.ByteString Large { get; } = Google.Protobuf.ByteString.CopyFrom(new byte[1_700_000]);

    public async ValueTask InitializeAsync() => store = await AuthEnabledStore.StartAsync();

    public ValueTask DisposeAsync() => store.DisposeAsync();

    [Fact]
    public async Task Key_operations_require_permission()
    {
        await store.PutAsync("a", store.Alice);
        await store.PutAsync("x", store.Root);
        foreach (var serializable in new[] { false, true })
        {
            Assert.Single((await store.GetAsync("a", store.Alice, serializable: serializable)).Kvs);
            await AssertDeniedAsync(() => store.GetAsync("x", store.Alice, serializable: serializable));
            await AssertDeniedAsync(() => store.GetAsync("a", store.Alice, "\0", serializable));
            await AssertUserNameEmptyAsync(() => store.GetAsync("a", Anonymous, serializable: serializable));
        }

        await AssertDeniedAsync(() => store.PutAsync("x", store.Alice));
        await AssertDeniedAsync(() => store.PutAsync("a", store.Bob));
        await AssertUserNameEmptyAsync(() => store.PutAsync("a", Anonymous));
        await AssertUserNameEmptyAsync(async () =>
            await store.Keys.DeleteRangeAsync(new() { Key = Text("a") }, cancellationToken: Token)
        );
        await AssertUserNameEmptyAsync(async () =>
            await store.Keys.TxnAsync(
                new() { Success = { new RequestOp { RequestRange = new() { Key = Text("a") } } } },
                cancellationToken: Token
            )
        );
    }

    [Fact]
    public async Task An_empty_transaction_is_allowed_for_every_caller_except_one_with_an_invalid_token()
    {
        var nested = new TxnRequest { Success = { new RequestOp { RequestTxn = new() } } };
        foreach (var txn in new[] { new TxnRequest(), nested })
        {
            foreach (var credentials in new[] { store.Root, store.Bob, Anonymous })
                Assert.True((await store.Keys.TxnAsync(txn, credentials, cancellationToken: Token)).Succeeded);
            await AssertRejectedAsync(StatusCode.Unauthenticated, "etcdserver: invalid auth token", async () =>
                await store.Keys.TxnAsync(
                    txn,
                    new Metadata { { "token", "abcdefghijklmnop.7" } },
                    cancellationToken: Token
                )
            );
        }
    }

    [Fact]
    public async Task The_gateway_reports_an_invalid_token_in_the_WWW_Authenticate_header()
    {
        using var http = new HttpClient();
        using var request = new HttpRequestMessage(HttpMethod.Post, store.Process.ClientUrl + "/v3/kv/range")
        {
            Content = new StringContent("""{"key":"YQ=="}"""),
        };
        request.Headers.TryAddWithoutValidation("Authorization", "abcdefghijklmnop.7");
        using var response = await http.SendAsync(request, Token);
        Assert.Equal(System.Net.HttpStatusCode.Unauthorized, response.StatusCode);
        Assert.Equal("etcdserver: invalid auth token", response.Headers.NonValidated["WWW-Authenticate"].ToString());
    }

    /// <summary>
    /// Patroni and APISIX read the error fields of etcd 3.5 and earlier. Other clients read the fields of later
    /// versions.
    /// </summary>
    [Theory]
    [InlineData(
        "kv/range",
        """{"error":"etcdserver: user name is empty","code":3,"message":"etcdserver: user name is empty"}"""
    )]
    [InlineData(
        "lease/keepalive",
        """{"error":{"grpc_code":3,"http_code":400,"code":3"""
            + ""","message":"etcdserver: user name is empty","http_status":"Bad Request"}}"""
    )]
    public async Task Gateway_errors_contain_the_fields_of_both_old_and_new_etcd_versions(string path, string expected)
    {
        using var http = new HttpClient();
        using var response = await http.PostAsync(
            $"{store.Process.ClientUrl}/v3/{path}",
            new StringContent("""{"ID":7,"key":"YQ=="}"""),
            Token
        );
        Assert.Equal(expected, (await response.Content.ReadAsStringAsync(Token)).TrimEnd());
    }

    /// <summary>Matches etcd, which checks the size of a proposal before it checks permissions.</summary>
    [Fact]
    public async Task An_oversized_request_is_rejected_as_too_large_unless_its_token_is_invalid()
    {
        Func<Metadata, Task>[] calls =
        [
            async credentials =>
                await store.Keys.PutAsync(
                    new() { Key = Text("x"), Value = Large },
                    credentials,
                    cancellationToken: Token
                ),
            async credentials =>
                await store.Keys.TxnAsync(
                    new()
                    {
                        Failure =
                        {
                            new RequestOp
                            {
                                RequestPut = new() { Key = Text("x"), Value = Large },
                            },
                        },
                    },
                    credentials,
                    cancellationToken: Token
                ),
            async credentials =>
                await store.Users.RoleGrantPermissionAsync(
                    new()
                    {
                        Name = "ab",
                        Perm = new() { Key = Large },
                    },
                    credentials,
                    cancellationToken: Token
                ),
        ];
        foreach (var call in calls)
        {
            foreach (var credentials in new[] { store.Root, store.Bob, Anonymous })
                await AssertRejectedAsync(StatusCode.InvalidArgument, "etcdserver: request is too large", () =>
                    call(credentials)
                );
            await AssertRejectedAsync(StatusCode.Unauthenticated, "etcdserver: invalid auth token", () =>
                call(new() { { "token", "abcdefghijklmnop.7" } })
            );
        }

        await AssertDeniedAsync(async () =>
            await store.Keys.RangeAsync(new() { Key = Large }, store.Bob, cancellationToken: Token)
        );
    }

    /// <summary>
    /// A transaction whose comparison fails is served without going through the Raft log, and that path must also check
    /// permissions.
    /// </summary>
    [Fact]
    public async Task A_transaction_is_denied_unless_the_user_has_permission_for_both_branches()
    {
        await store.PutAsync("x", store.Root);
        RequestOp Get(string key) => new() { RequestRange = new() { Key = Text(key) } };
        RequestOp Put(string key) => new() { RequestPut = new() { Key = Text(key) } };
        var exists = new Compare
        {
            Key = Text("x"),
            Target = Compare.Types.CompareTarget.Version,
            Result = Compare.Types.CompareResult.Greater,
        };
        TxnRequest[] forbidden =
        [
            new() { Success = { Get("x") } },
            new() { Success = { Get("a") }, Failure = { Get("x") } },
            new()
            {
                Compare = { exists },
                Success = { Get("a") },
                Failure = { Put("a") },
            },
            new()
            {
                Success =
                {
                    Get("a"),
                    new RequestOp { RequestTxn = new() { Success = { Get("x") } } },
                },
            },
        ];
        foreach (var txn in forbidden)
            await AssertDeniedAsync(async () => await store.Keys.TxnAsync(txn, store.Alice, cancellationToken: Token));
        await store.Keys.TxnAsync(
            new() { Success = { Get("a") }, Failure = { Put("b") } },
            store.Alice,
            cancellationToken: Token
        );
    }

    [Fact]
    public async Task Streaming_calls_require_permission_for_the_data_that_they_return()
    {
        await store.PutAsync("a", store.Root);
        async Task StreamAsync(string key, string end, Metadata credentials)
        {
            using var call = store.Keys.RangeStream(
                new() { Key = Text(key), RangeEnd = Text(end) },
                credentials,
                cancellationToken: Token
            );
            await foreach (var _ in call.ResponseStream.ReadAllAsync(Token)) { }
        }

        await StreamAsync("a", "c", store.Alice);
        await AssertDeniedAsync(() => StreamAsync("a", "\0", store.Alice));
        await AssertUserNameEmptyAsync(() => StreamAsync("a", "c", Anonymous));
        async Task SnapshotAsync(Metadata credentials)
        {
            using var call = store.Maintenance.Snapshot(new(), credentials, cancellationToken: Token);
            await call.ResponseStream.MoveNext(Token);
        }

        await SnapshotAsync(store.Root);
        await AssertDeniedAsync(() => SnapshotAsync(store.Alice));
        await AssertUserNameEmptyAsync(() => SnapshotAsync(Anonymous));
    }

    /// <summary>
    /// Covers GHSA-xg4h-6gfc-h4m8, in which READ permission on one key allowed a watch on all keys from that key
    /// onward.
    /// </summary>
    [Fact]
    public async Task A_watch_on_forbidden_keys_is_canceled_and_the_stream_stays_open_for_permitted_keys()
    {
        await store.Users.RoleAddAsync(new() { Name = "one" }, store.Root, cancellationToken: Token);
        await store.Users.RoleGrantPermissionAsync(
            new()
            {
                Name = "one",
                Perm = new() { Key = Text("k") },
            },
            store.Root,
            cancellationToken: Token
        );
        await store.Users.UserGrantRoleAsync(
            new() { User = "bob", Role = "one" },
            store.Root,
            cancellationToken: Token
        );
        using var watch = new Watch.WatchClient(store.Channel).Watch(store.Bob, cancellationToken: Token);
        async Task<WatchResponse> CreateAsync(string key, string end)
        {
            await watch.RequestStream.WriteAsync(
                new()
                {
                    CreateRequest = new() { Key = Text(key), RangeEnd = Text(end) },
                },
                Token
            );
            Assert.True(await watch.ResponseStream.MoveNext(Token));
            return watch.ResponseStream.Current;
        }

        foreach (var (key, end) in new[] { ("k", "\0"), ("k", "k\0\0"), ("k", "z"), ("", ""), ("", "\0"), ("l", "") })
        {
            var rejected = await CreateAsync(key, end);
            Assert.Equal(
                (true, true, "rpc error: code = PermissionDenied desc = etcdserver: permission denied"),
                (rejected.Created, rejected.Canceled, rejected.CancelReason)
            );
        }

        Assert.False((await CreateAsync("k", "")).Canceled);
        await store.PutAsync("k", store.Root);
        Assert.True(await watch.ResponseStream.MoveNext(Token));
        Assert.Equal("k", Assert.Single(watch.ResponseStream.Current.Events).Kv.Key.ToStringUtf8());
    }

    [Fact]
    public async Task Lease_operations_require_permission_for_the_attached_keys()
    {
        await store.Leases.LeaseGrantAsync(new() { ID = 7, TTL = 600 }, store.Bob, cancellationToken: Token);
        await AssertUserNameEmptyAsync(async () =>
            await store.Leases.LeaseGrantAsync(new() { TTL = 600 }, cancellationToken: Token)
        );
        await KeepAliveAsync(store.Bob);
        await store.PutAsync("a", store.Alice, lease: 7);

        await KeepAliveAsync(store.Alice);
        await AssertDeniedAsync(() => KeepAliveAsync(store.Bob));
        await AssertUserNameEmptyAsync(() => KeepAliveAsync(Anonymous));
        Assert.Equal("a", (await TimeToLiveAsync(store.Alice, keys: true)).Keys.Single().ToStringUtf8());
        await AssertDeniedAsync(() => TimeToLiveAsync(store.Bob, keys: true));
        Assert.Equal(600, (await TimeToLiveAsync(store.Bob, keys: false)).GrantedTTL);
        await AssertUserNameEmptyAsync(() => TimeToLiveAsync(Anonymous, keys: false));
        await AssertDeniedAsync(async () =>
            await store.Leases.LeaseLeasesAsync(new(), store.Bob, cancellationToken: Token)
        );
        await store.Leases.LeaseLeasesAsync(new(), store.Alice, cancellationToken: Token);
        await AssertDeniedAsync(async () =>
            await store.Leases.LeaseRevokeAsync(new() { ID = 7 }, store.Bob, cancellationToken: Token)
        );

        await store.PutAsync("x", store.Root, lease: 7);
        await AssertDeniedAsync(() => store.PutAsync("b", store.Alice, lease: 7));
        await AssertDeniedAsync(async () =>
            await store.Leases.LeaseRevokeAsync(new() { ID = 7 }, store.Alice, cancellationToken: Token)
        );
        await store.Leases.LeaseRevokeAsync(new() { ID = 7 }, store.Root, cancellationToken: Token);
    }

    [Fact]
    public async Task An_expired_lease_deletes_its_keys_although_no_user_requested_it()
    {
        var lease = await store.Leases.LeaseGrantAsync(new() { TTL = 5 }, store.Alice, cancellationToken: Token);
        await store.PutAsync("a", store.Alice, lease.ID);
        await Wait.UntilAsync(async () => (await store.GetAsync("a", store.Alice)).Kvs.Count <= 0);
    }

    /// <summary>Covers CVE-2026-33413, in which several of these calls were not authorized.</summary>
    [Fact]
    public async Task Administrative_calls_require_root()
    {
        var cluster = new Cluster.ClusterClient(store.Channel);
        Func<Metadata, Task>[] calls =
        [
            async credentials =>
                await store.Keys.CompactAsync(new() { Revision = 1 }, credentials, cancellationToken: Token),
            async credentials => await store.Maintenance.DefragmentAsync(new(), credentials, cancellationToken: Token),
            async credentials => await store.Maintenance.HashAsync(new(), credentials, cancellationToken: Token),
            async credentials => await store.Maintenance.HashKVAsync(new(), credentials, cancellationToken: Token),
            async credentials =>
                await store.Maintenance.AlarmAsync(
                    new() { Action = AlarmRequest.Types.AlarmAction.Deactivate, Alarm = AlarmType.Nospace },
                    credentials,
                    cancellationToken: Token
                ),
            async credentials => await store.Maintenance.MoveLeaderAsync(new(), credentials, cancellationToken: Token),
            async credentials => await store.Maintenance.DowngradeAsync(new(), credentials, cancellationToken: Token),
            async credentials =>
                await cluster.MemberAddAsync(
                    new() { PeerURLs = { "http://127.0.0.1:1" } },
                    credentials,
                    cancellationToken: Token
                ),
            async credentials => await cluster.MemberRemoveAsync(new(), credentials, cancellationToken: Token),
            async credentials =>
                await cluster.MemberUpdateAsync(
                    new() { PeerURLs = { "http://127.0.0.1:1" } },
                    credentials,
                    cancellationToken: Token
                ),
            async credentials => await cluster.MemberPromoteAsync(new(), credentials, cancellationToken: Token),
            async credentials => await store.Users.UserListAsync(new(), credentials, cancellationToken: Token),
            async credentials => await store.Users.RoleListAsync(new(), credentials, cancellationToken: Token),
            async credentials =>
                await store.Users.UserGetAsync(new() { Name = "root" }, credentials, cancellationToken: Token),
            async credentials =>
                await store.Users.UserAddAsync(
                    new() { Name = "eve", Password = "e" },
                    credentials,
                    cancellationToken: Token
                ),
            async credentials =>
                await store.Users.UserChangePasswordAsync(
                    new() { Name = "root", Password = "e" },
                    credentials,
                    cancellationToken: Token
                ),
            async credentials =>
                await store.Users.UserGrantRoleAsync(
                    new() { User = "alice", Role = "root" },
                    credentials,
                    cancellationToken: Token
                ),
            async credentials =>
                await store.Users.RoleGrantPermissionAsync(
                    new()
                    {
                        Name = "ab",
                        Perm = new() { Key = Text("x") },
                    },
                    credentials,
                    cancellationToken: Token
                ),
            async credentials => await store.Users.AuthDisableAsync(new(), credentials, cancellationToken: Token),
            async credentials => await store.Users.AuthEnableAsync(new(), credentials, cancellationToken: Token),
        ];
        foreach (var call in calls)
        {
            await AssertDeniedAsync(() => call(store.Alice));
            await AssertUserNameEmptyAsync(() => call(Anonymous));
        }

        await store.Maintenance.HashKVAsync(new(), store.Root, cancellationToken: Token);
    }

    [Fact]
    public async Task Every_user_can_read_the_cluster_status_and_its_own_user_and_roles()
    {
        await store.Maintenance.StatusAsync(new(), store.Bob, cancellationToken: Token);
        await store.Maintenance.AlarmAsync(new(), store.Bob, cancellationToken: Token);
        await new Cluster.ClusterClient(store.Channel).MemberListAsync(new(), store.Bob, cancellationToken: Token);
        Assert.Equal(
            ["ab"],
            (await store.Users.UserGetAsync(new() { Name = "alice" }, store.Alice, cancellationToken: Token)).Roles
        );
        Assert.Single(
            (await store.Users.RoleGetAsync(new() { Role = "ab" }, store.Alice, cancellationToken: Token)).Perm
        );
        await AssertDeniedAsync(async () =>
            await store.Users.RoleGetAsync(new() { Role = "ab" }, store.Bob, cancellationToken: Token)
        );
        await AssertUserNameEmptyAsync(async () =>
            await store.Maintenance.StatusAsync(new(), cancellationToken: Token)
        );
        var status = await store.Users.AuthStatusAsync(new(), cancellationToken: Token);
        Assert.True(status.Enabled);
    }

    /// <summary>
    /// The Lock and Election services run transactions with the caller's permissions. They report permission errors
    /// with the status code Unknown and the usual error message.
    /// </summary>
    [Fact]
    public async Task Locks_and_elections_require_permission_for_their_keys()
    {
        var (locks, elections) = (
            new Store.Protocol.V3lockpb.Lock.LockClient(store.Channel),
            new Election.ElectionClient(store.Channel)
        );
        var held = await locks.LockAsync(new() { Name = Text("a/lock") }, store.Alice, cancellationToken: Token);
        await locks.UnlockAsync(new() { Key = held.Key }, store.Alice, cancellationToken: Token);
        var campaign = await elections.CampaignAsync(
            new() { Name = Text("b/office"), Value = Text("v") },
            store.Alice,
            cancellationToken: Token
        );
        await elections.ProclaimAsync(
            new() { Leader = campaign.Leader, Value = Text("w") },
            store.Alice,
            cancellationToken: Token
        );

        Task AssertDeniedWithUnknownCodeAsync(Func<Task> call) =>
            AssertRejectedAsync(StatusCode.Unknown, "etcdserver: permission denied", call);
        await AssertDeniedWithUnknownCodeAsync(async () =>
            await locks.LockAsync(new() { Name = Text("x/lock") }, store.Alice, cancellationToken: Token)
        );
        await AssertDeniedWithUnknownCodeAsync(async () =>
            await locks.LockAsync(new() { Name = Text("a/lock") }, store.Bob, cancellationToken: Token)
        );
        await AssertDeniedWithUnknownCodeAsync(async () =>
            await locks.UnlockAsync(new() { Key = campaign.Leader.Key }, store.Bob, cancellationToken: Token)
        );
        await AssertDeniedWithUnknownCodeAsync(async () =>
            await elections.CampaignAsync(new() { Name = Text("b/office") }, store.Bob, cancellationToken: Token)
        );
        await AssertDeniedWithUnknownCodeAsync(async () =>
            await elections.ProclaimAsync(
                new() { Leader = campaign.Leader, Value = Text("mine") },
                store.Bob,
                cancellationToken: Token
            )
        );
        await AssertDeniedWithUnknownCodeAsync(async () =>
            await elections.ResignAsync(new() { Leader = campaign.Leader }, store.Bob, cancellationToken: Token)
        );
        await AssertDeniedWithUnknownCodeAsync(async () =>
            await elections.LeaderAsync(new() { Name = Text("b/office") }, store.Bob, cancellationToken: Token)
        );
        await AssertRejectedAsync(StatusCode.Unknown, "etcdserver: user name is empty", async () =>
            await locks.LockAsync(new() { Name = Text("a/lock") }, cancellationToken: Token)
        );
        using var observing = elections.Observe(new() { Name = Text("b/office") }, store.Bob, cancellationToken: Token);
        await AssertDeniedWithUnknownCodeAsync(() => observing.ResponseStream.MoveNext(Token));
        Assert.Equal(
            "w",
            (
                await elections.LeaderAsync(new() { Name = Text("b/office") }, store.Alice, cancellationToken: Token)
            ).Kv.Value.ToStringUtf8()
        );
    }

    async Task KeepAliveAsync(Metadata credentials)
    {
        using var call = store.Leases.LeaseKeepAlive(credentials, cancellationToken: Token);
        await call.RequestStream.WriteAsync(new() { ID = 7 }, Token);
        Assert.True(await call.ResponseStream.MoveNext(Token));
        Assert.Equal(600, call.ResponseStream.Current.TTL);
    }

    async Task<LeaseTimeToLiveResponse> TimeToLiveAsync(Metadata credentials, bool keys) =>
        await store.Leases.LeaseTimeToLiveAsync(new() { ID = 7, Keys = keys }, credentials, cancellationToken: Token);
}
