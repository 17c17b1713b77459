using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Store.Api.Methods;
using Store.Protocol.Backup;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Store.Protocol.V3electionpb;
using Store.Protocol.V3lockpb;
using Store.State;
using Xunit;
using static Store.Server.Tests.GuardedStore;

namespace Store.Server.Tests;

/// <summary>O16: somebody has taken over a backup agent, and tries everything that there is with its login.</summary>
public sealed class BackupRoleTests : IAsyncLifetime
{
    const string Agent = "bob";

    static readonly Marshaller<byte[]> Bytes = Marshallers.Create<byte[]>(bytes => bytes, bytes => bytes);

    static readonly RequestOp Put = new() { RequestPut = new() { Key = Text("a") } };

    /// <summary>Each succeeds for root, or fails for another reason than that it may not.</summary>
    static readonly (string Method, IMessage Request, bool Allowed)[] Calls =
    [
        ("storecluster.backup.Backup/Copy", new CopyRequest(), true),
        ("storecluster.backup.Backup/Role", new RoleRequest(), true),
        ("storecluster.backup.Backup/ServeQueries", new AgentResponse(), true),
        ("etcdserverpb.Maintenance/Snapshot", new SnapshotRequest(), true),
        ("storecluster.backup.Backup/Cluster", new ClusterRequest(), true),
        // What everybody may who has logged in, and somebody who has not.
        ("etcdserverpb.Maintenance/Status", new StatusRequest(), true),
        ("etcdserverpb.Maintenance/Alarm", new AlarmRequest(), true),
        ("etcdserverpb.Cluster/MemberList", new MemberListRequest(), true),
        ("etcdserverpb.Lease/LeaseTimeToLive", new LeaseTimeToLiveRequest { ID = 7 }, true),
        ("etcdserverpb.Auth/AuthStatus", new AuthStatusRequest(), true),
        (
            "etcdserverpb.Auth/Authenticate",
            new AuthenticateRequest { Name = Agent, Password = PasswordOf(Agent) },
            true
        ),
        ("etcdserverpb.Auth/UserGet", new AuthUserGetRequest { Name = Agent }, true),
        ("etcdserverpb.Auth/RoleGet", new AuthRoleGetRequest { Role = AuthView.Backup }, true),
        ("etcdserverpb.KV/Txn", new TxnRequest(), true),
        ("storecluster.history.HistoryService/Bounds", new BoundsRequest(), true),
        ("storecluster.history.HistoryService/Backups", new BackupsRequest(), true),
        // All else.
        ("storecluster.history.HistoryService/Changes", new ChangesRequest { Key = Text("a") }, false),
        ("storecluster.history.HistoryService/Difference", new DifferenceRequest { Key = Text("a") }, false),
        ("storecluster.history.HistoryService/Content", new ContentRequest { Key = Text("a") }, false),
        ("storecluster.history.HistoryService/Restore", new RestoreRequest { Key = Text("a") }, false),
        ("storecluster.history.HistoryService/Revert", new RevertRequest { Revision = 2 }, false),
        ("etcdserverpb.KV/Range", new RangeRequest { Key = Text("a") }, false),
        ("etcdserverpb.KV/RangeStream", new RangeRequest { Key = Text("a") }, false),
        ("etcdserverpb.KV/Put", new PutRequest { Key = Text("a") }, false),
        ("etcdserverpb.KV/DeleteRange", new DeleteRangeRequest { Key = Text("a") }, false),
        ("etcdserverpb.KV/Txn", new TxnRequest { Success = { Put } }, false),
        ("etcdserverpb.KV/Compact", new CompactionRequest { Revision = 1 }, false),
        ("etcdserverpb.Watch/Watch", new WatchRequest { CreateRequest = new() { Key = Text("a") } }, false),
        ("etcdserverpb.Lease/LeaseGrant", new LeaseGrantRequest { ID = 8, TTL = 600 }, false),
        ("etcdserverpb.Lease/LeaseRevoke", new LeaseRevokeRequest { ID = 7 }, false),
        ("etcdserverpb.Lease/LeaseKeepAlive", new LeaseKeepAliveRequest { ID = 7 }, false),
        ("etcdserverpb.Lease/LeaseLeases", new LeaseLeasesRequest(), false),
        ("etcdserverpb.Cluster/MemberAdd", new MemberAddRequest { PeerURLs = { "http://127.0.0.1:1" } }, false),
        ("etcdserverpb.Cluster/MemberRemove", new MemberRemoveRequest { ID = 1 }, false),
        ("etcdserverpb.Cluster/MemberUpdate", new MemberUpdateRequest { ID = 1 }, false),
        ("etcdserverpb.Cluster/MemberPromote", new MemberPromoteRequest { ID = 1 }, false),
        (
            "etcdserverpb.Maintenance/Alarm",
            new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Nospace },
            false
        ),
        ("etcdserverpb.Maintenance/Defragment", new DefragmentRequest(), false),
        ("etcdserverpb.Maintenance/Hash", new HashRequest(), false),
        ("etcdserverpb.Maintenance/HashKV", new HashKVRequest(), false),
        ("etcdserverpb.Maintenance/MoveLeader", new MoveLeaderRequest { TargetID = 1 }, false),
        ("etcdserverpb.Maintenance/Downgrade", new DowngradeRequest { Version = "3.6" }, false),
        ("etcdserverpb.Auth/AuthEnable", new AuthEnableRequest(), false),
        ("etcdserverpb.Auth/AuthDisable", new AuthDisableRequest(), false),
        ("etcdserverpb.Auth/UserAdd", new AuthUserAddRequest { Name = "eve", Password = "eve" }, false),
        ("etcdserverpb.Auth/UserGet", new AuthUserGetRequest { Name = "root" }, false),
        ("etcdserverpb.Auth/UserList", new AuthUserListRequest(), false),
        ("etcdserverpb.Auth/UserDelete", new AuthUserDeleteRequest { Name = "alice" }, false),
        (
            "etcdserverpb.Auth/UserChangePassword",
            new AuthUserChangePasswordRequest { Name = "root", Password = "eve" },
            false
        ),
        ("etcdserverpb.Auth/UserGrantRole", new AuthUserGrantRoleRequest { User = Agent, Role = "root" }, false),
        ("etcdserverpb.Auth/UserRevokeRole", new AuthUserRevokeRoleRequest { Name = "alice", Role = "ab" }, false),
        ("etcdserverpb.Auth/RoleAdd", new AuthRoleAddRequest { Name = "eve" }, false),
        ("etcdserverpb.Auth/RoleGet", new AuthRoleGetRequest { Role = "ab" }, false),
        ("etcdserverpb.Auth/RoleList", new AuthRoleListRequest(), false),
        ("etcdserverpb.Auth/RoleDelete", new AuthRoleDeleteRequest { Role = "ab" }, false),
        (
            "etcdserverpb.Auth/RoleGrantPermission",
            new AuthRoleGrantPermissionRequest
            {
                Name = AuthView.Backup,
                Perm = new() { Key = Text("a") },
            },
            false
        ),
        ("etcdserverpb.Auth/RoleRevokePermission", new AuthRoleRevokePermissionRequest { Role = "ab" }, false),
        ("v3lockpb.Lock/Lock", new LockRequest { Name = Text("a") }, false),
        ("v3lockpb.Lock/Unlock", new UnlockRequest { Key = Text("a") }, false),
        ("v3electionpb.Election/Campaign", new CampaignRequest { Name = Text("a") }, false),
        (
            "v3electionpb.Election/Proclaim",
            new ProclaimRequest
            {
                Leader = new() { Name = Text("a"), Key = Text("a") },
            },
            false
        ),
        ("v3electionpb.Election/Leader", new LeaderRequest { Name = Text("a") }, false),
        ("v3electionpb.Election/Observe", new LeaderRequest { Name = Text("a") }, false),
        (
            "v3electionpb.Election/Resign",
            new ResignRequest
            {
                Leader = new() { Name = Text("a"), Key = Text("a") },
            },
            false
        ),
    ];

    GuardedStore store = null!;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Nobody has made the role: it is as on a cluster whose users came from etcd.</summary>
    public async ValueTask InitializeAsync()
    {
        store = await GuardedStore.StartAsync();
        // One with a key, and one that any other user could revoke.
        foreach (var id in new[] { 6, 7 })
            await store.Leases.LeaseGrantAsync(new() { ID = id, TTL = 600 }, store.Root, cancellationToken: Token);
        await store.PutAsync("a", store.Root, lease: 6);
    }

    public ValueTask DisposeAsync() => store.DisposeAsync();

    [Fact]
    public async Task Whoever_has_an_agents_login_can_take_copies_and_do_nothing_else()
    {
        await GrantAsync(Agent);
        var all = EtcdMethods
            .Services.Concat([Backup.Descriptor, HistoryService.Descriptor])
            .SelectMany(service => service.Methods.Select(method => $"{service.FullName}/{method.Name}"));
        Assert.Equal(
            all.Order(StringComparer.Ordinal),
            Calls.Select(call => call.Method).Distinct().Order(StringComparer.Ordinal)
        );

        var before = await DumpAsync();
        foreach (var (method, request, allowed) in Calls)
        {
            var refusal = await RefusalAsync(method, request);
            Assert.Equal((method, allowed ? null : "permission denied"), (method, refusal));
        }
        Assert.Equal(before, await DumpAsync());
    }

    /// <summary>Those before them are never read, so that the turn may come days later.</summary>
    [Fact]
    public async Task Copies_that_wait_for_their_turn_are_refused_once_the_role_was_taken()
    {
        const int AtOnce = 4;
        await GrantAsync(Agent);
        var value = ByteString.CopyFrom(new byte[1_000_000]);
        await store.Keys.PutAsync(new() { Key = Text("a"), Value = value }, store.Root, cancellationToken: Token);
        List<AsyncServerStreamingCall<SnapshotResponse>> unread = [];
        for (var i = 0; i < AtOnce; i++)
        {
            unread.Add(store.Maintenance.Snapshot(new(), store.Bob, cancellationToken: Token));
            await unread[^1].ResponseHeadersAsync;
        }
        using var snapshot = store.Maintenance.Snapshot(new(), store.Bob, cancellationToken: Token);
        using var copy = new Backup.BackupClient(store.Channel).Copy(new(), store.Bob, cancellationToken: Token);
        while (await WaitedAsync() < 2)
            await Task.Delay(100, Token);

        await store.Users.UserRevokeRoleAsync(
            new() { Name = Agent, Role = AuthView.Backup },
            store.Root,
            cancellationToken: Token
        );
        unread.ForEach(call => call.Dispose());
        const string Revoked = "etcdserver: users or roles have changed; open the stream again";
        await RefusedAsync(StatusCode.Unavailable, Revoked, () => snapshot.ResponseStream.MoveNext(Token));
        await RefusedAsync(StatusCode.Unavailable, Revoked, () => copy.ResponseStream.MoveNext(Token));
    }

    [Fact]
    public async Task The_role_takes_nothing_from_who_has_others()
    {
        await GrantAsync("alice");
        Assert.Null(await RefusalAsync("etcdserverpb.Maintenance/Snapshot", new SnapshotRequest(), store.Alice));
        await store.PutAsync("a", store.Alice);
        await store.Leases.LeaseGrantAsync(new() { ID = 8, TTL = 600 }, store.Alice, cancellationToken: Token);
    }

    [Fact]
    public async Task Nobody_has_it_without_a_grant_and_nobody_gets_a_role_that_is_not_there()
    {
        foreach (var method in new[] { "Backup/Copy", "Backup/ServeQueries" })
            Assert.Equal(
                "permission denied",
                await RefusalAsync(
                    $"storecluster.backup.{method}",
                    method == "Backup/Copy" ? new CopyRequest() : new AgentResponse()
                )
            );
        Assert.Equal(
            "permission denied",
            await RefusalAsync("etcdserverpb.Maintenance/Snapshot", new SnapshotRequest())
        );

        await RefusedAsync(StatusCode.FailedPrecondition, "etcdserver: user name not found", () => GrantAsync("eve"));
        await RefusedAsync(StatusCode.FailedPrecondition, "etcdserver: role name not found", () =>
            GrantAsync(Agent, "backup")
        );
        Assert.DoesNotContain(
            AuthView.Backup,
            (await store.Users.RoleListAsync(new(), store.Root, cancellationToken: Token)).Roles
        );
    }

    async Task GrantAsync(string user, string role = AuthView.Backup) =>
        await store.Users.UserGrantRoleAsync(new() { User = user, Role = role }, store.Root, cancellationToken: Token);

    async Task<long> WaitedAsync()
    {
        const string Name = "storecluster_requests_waited_total ";
        using var http = new HttpClient();
        var page = await http.GetStringAsync(store.Process.Url + "/metrics", Token);
        var line = page.Split('\n').Single(line => line.StartsWith(Name, StringComparison.Ordinal));
        return long.Parse(line.AsSpan(Name.Length), CultureInfo.InvariantCulture);
    }

    /// <summary>Sends one message, whatever kind of call it is, and waits for the first answer.</summary>
    /// <returns>Null unless it is refused.</returns>
    async Task<string?> RefusalAsync(string method, IMessage request, Metadata? who = null)
    {
        var names = method.Split('/');
        using var call = store
            .Channel.CreateCallInvoker()
            .AsyncDuplexStreamingCall(
                new Method<byte[], byte[]>(MethodType.DuplexStreaming, names[0], names[1], Bytes, Bytes),
                null,
                new(who ?? store.Bob, cancellationToken: Token)
            );
        try
        {
            await SendAsync(call.RequestStream, request);
            // An agent that answers what nobody has asked is sent away.
            Assert.True(await call.ResponseStream.MoveNext(Token) || request is AgentResponse, method);
            return
                request is WatchRequest
                && WatchResponse.Parser.ParseFrom(call.ResponseStream.Current) is { Canceled: true } watch
                ? watch.CancelReason.Split(": ")[^1]
                : null;
        }
        catch (RpcException refused)
        {
            return refused.Status.Detail.Split(": ")[^1];
        }
    }

    /// <summary>Who is refused at once may have no time to write. The answer says why.</summary>
    static async Task SendAsync(IClientStreamWriter<byte[]> stream, IMessage request)
    {
        try
        {
            await stream.WriteAsync(request.ToByteArray(), Token);
            if (request is not WatchRequest)
                await stream.CompleteAsync();
        }
        catch (Exception failure) when (failure is RpcException or InvalidOperationException) { }
    }

    /// <summary>Everything that somebody could have changed.</summary>
    async Task<string> DumpAsync()
    {
        var keys = await store.GetAsync("\0", store.Root, "\0");
        var users = await store.Users.UserListAsync(new(), store.Root, cancellationToken: Token);
        var roles = await store.Users.RoleListAsync(new(), store.Root, cancellationToken: Token);
        var leases = await store.Leases.LeaseLeasesAsync(new(), store.Root, cancellationToken: Token);
        var status = await store.Users.AuthStatusAsync(new(), store.Root, cancellationToken: Token);
        return $"{keys.Kvs} {keys.Header.Revision} {users.Users} {roles.Roles} {leases.Leases} {status.AuthRevision}";
    }
}
