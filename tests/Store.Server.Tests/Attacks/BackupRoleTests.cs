using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Backup;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Store.Protocol.Tenants;
using Store.Protocol.V3electionpb;
using Store.Protocol.V3lockpb;
using Store.State.Auth;
using Xunit;
using static Store.Server.Tests.AuthEnabledStore;
using Links = Store.Protocol.Replication;

namespace Store.Server.Tests;

/// <summary>
/// Calls every RPC to verify what an attacker can do with the credentials of a compromised backup agent.
/// </summary>
[Tier2]
public sealed class BackupRoleTests : IAsyncLifetime
{
    const string Agent = "bob";

    static readonly Marshaller<byte[]> Bytes = Marshallers.Create<byte[]>(bytes => bytes, bytes => bytes);

    static readonly RequestOp Put = new() { RequestPut = new() { Key = Text("a") } };

    /// <summary>
    /// One or more requests for every RPC. When the root user sends these requests, none of them fails with a
    /// permission error.
    /// </summary>
    static readonly (string Method, IMessage Request, bool Allowed)[] Calls =
    [
        ("storecluster.backup.Backup/Copy", new CopyRequest(), true),
        ("storecluster.backup.Backup/Role", new RoleRequest(), true),
        ("storecluster.backup.Backup/ServeQueries", new AgentResponse(), true),
        ("etcdserverpb.Maintenance/Snapshot", new SnapshotRequest(), true),
        ("storecluster.backup.Backup/Cluster", new ClusterRequest(), true),
        // Every authenticated user can make these calls. Some of the calls are also open to anonymous clients.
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
        ("storecluster.history.HistoryService/Health", new HealthRequest(), true),
        ("storecluster.history.HistoryService/Permissions", new PermissionsRequest(), true),
        ("storecluster.session.SessionService/LogOut", new Protocol.Sessions.LogOutRequest(), true),
        // All other calls are denied.
        ("storecluster.history.HistoryService/Search", new SearchRequest { Key = Text("a") }, false),
        ("storecluster.backup.Backup/Administer", new AdministerRequest(), false),
        ("storecluster.history.HistoryService/Timeline", new TimelineRequest { Key = Text("a") }, false),
        ("storecluster.history.HistoryService/Activity", new ActivityRequest { Key = Text("a") }, false),
        ("storecluster.history.HistoryService/Usage", new UsageRequest { Key = Text("a") }, false),
        ("storecluster.history.HistoryService/Changes", new ChangesRequest { Key = Text("a") }, false),
        ("storecluster.history.HistoryService/Difference", new DifferenceRequest { Key = Text("a") }, false),
        ("storecluster.history.HistoryService/Content", new ContentRequest { Key = Text("a") }, false),
        ("storecluster.history.HistoryService/Restore", new RestoreRequest { Key = Text("a") }, false),
        ("storecluster.history.HistoryService/Revert", new RevertRequest { Revision = 2 }, false),
        ("storecluster.tenant.TenantService/Create", new TenantCreateRequest(), false),
        ("storecluster.tenant.TenantService/Update", new TenantUpdateRequest(), false),
        ("storecluster.tenant.TenantService/Get", new TenantGetRequest(), false),
        ("storecluster.tenant.TenantService/List", new TenantListRequest(), false),
        ("storecluster.tenant.TenantService/Delete", new TenantDeleteRequest(), false),
        ("storecluster.tenant.TenantService/Configure", new TenantConfigureRequest(), false),
        ("storecluster.tenant.TenantService/Restore", new TenantRestoreRequest { To = new() { Revision = 1 } }, false),
        ("storecluster.tenant.TenantService/Export", new TenantExportRequest(), false),
        ("storecluster.tenant.TenantService/Import", new TenantImportRequest(), false),
        ("storecluster.replication.ReplicationService/Status", new Links.ReplicationStatusRequest(), false),
        ("storecluster.replication.ReplicationService/Follow", new Links.FollowRequest(), false),
        ("storecluster.replication.ReplicationService/Promote", new Links.PromoteRequest(), false),
        ("storecluster.replication.ReplicationService/Resume", new Links.ResumeRequest(), false),
        ("storecluster.replication.ReplicationService/Cancel", new Links.CancelRequest(), false),
        ("storecluster.replication.ReplicationService/Rejoin", new Links.RejoinRequest(), false),
        ("storecluster.replication.ReplicationService/LostWrites", new Links.LostWritesRequest(), false),
        ("storecluster.replication.ReplicationService/AuthorizeMove", new Links.AuthorizeMoveRequest(), false),
        ("storecluster.replication.ReplicationService/EraseHistory", new Links.EraseHistoryRequest(), false),
        ("storecluster.replication.ReplicationSource/Describe", new Links.DescribeRequest(), false),
        ("storecluster.replication.ReplicationSource/Copy", new Links.CopyRequest(), false),
        ("storecluster.replication.ReplicationSource/Pull", new Links.PullRequest(), false),
        ("storecluster.replication.ReplicationSource/Digest", new Links.DigestRequest(), false),
        ("storecluster.replication.ReplicationSource/Fence", new Links.FenceRequest(), false),
        ("storecluster.replication.ReplicationSource/Unfence", new Links.UnfenceRequest(), false),
        ("storecluster.replication.ReplicationSource/Revoke", new Links.RevokeRequest(), false),
        ("storecluster.replication.ReplicationSource/Epochs", new Links.EpochsRequest(), false),
        ("storecluster.upgrade.UpgradeService/Status", new Protocol.Upgrades.UpgradeStatusRequest(), false),
        ("storecluster.upgrade.UpgradeService/Finalize", new Protocol.Upgrades.FinalizeRequest(), false),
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

    AuthEnabledStore store = null!;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>
    /// Starts a member without creating the backup role, as in a cluster whose users were migrated from etcd.
    /// </summary>
    public async ValueTask InitializeAsync()
    {
        store = await AuthEnabledStore.StartAsync();
        // Lease 6 has a key attached. Lease 7 has no keys, so an ordinary user would be allowed to revoke it.
        foreach (var id in new[] { 6, 7 })
            await store.Leases.LeaseGrantAsync(new() { ID = id, TTL = 600 }, store.Root, cancellationToken: Token);
        await store.PutAsync("a", store.Root, lease: 6);
    }

    public ValueTask DisposeAsync() => store.DisposeAsync();

    [Fact]
    public async Task The_credentials_of_a_backup_agent_allow_taking_backups_and_nothing_else()
    {
        await GrantAsync(Agent);
        var all = MethodRows
            .Table.Methods.Select(row => row.Path[1..])
            .Where(method => !method.StartsWith("grpc.", StringComparison.Ordinal));
        Assert.Equal(
            all.Order(StringComparer.Ordinal),
            Calls.Select(call => call.Method).Distinct().Order(StringComparer.Ordinal)
        );

        var before = await DumpAsync();
        foreach (var (method, request, allowed) in Calls)
        {
            var rejection = await GetRejectionAsync(method, request);
            Assert.Equal((method, allowed ? null : "permission denied"), (method, rejection));
        }
        Assert.Equal(before, await DumpAsync());
    }

    /// <summary>
    /// A request can wait in the queue behind streams that are never read, so it could start days after it was
    /// authorized.
    /// </summary>
    [Fact]
    public async Task Queued_copy_and_snapshot_requests_are_rejected_after_the_backup_role_is_revoked()
    {
        const int MaxConcurrentCopies = 4;
        await GrantAsync(Agent);
        var value = ByteString.CopyFrom(new byte[1_000_000]);
        await store.Keys.PutAsync(new() { Key = Text("a"), Value = value }, store.Root, cancellationToken: Token);
        List<AsyncServerStreamingCall<SnapshotResponse>> unread = [];
        for (var i = 0; i < MaxConcurrentCopies; i++)
        {
            unread.Add(store.Maintenance.Snapshot(new(), store.Bob, cancellationToken: Token));
            await unread[^1].ResponseHeadersAsync;
        }
        using var snapshot = store.Maintenance.Snapshot(new(), store.Bob, cancellationToken: Token);
        using var copy = new Protocol.Backup.Backup.BackupClient(store.Channel).Copy(
            new(),
            store.Bob,
            cancellationToken: Token
        );
        await Wait.UntilAsync(async () => await GetQueuedCountAsync() >= 2);

        await store.Users.UserRevokeRoleAsync(
            new() { Name = Agent, Role = AuthView.Backup },
            store.Root,
            cancellationToken: Token
        );
        unread.ForEach(call => call.Dispose());
        const string Revoked = "etcdserver: users or roles have changed; open the stream again";
        await AssertRejectedAsync(StatusCode.Unavailable, Revoked, () => snapshot.ResponseStream.MoveNext(Token));
        await AssertRejectedAsync(StatusCode.Unavailable, Revoked, () => copy.ResponseStream.MoveNext(Token));
    }

    [Fact]
    public async Task The_backup_role_does_not_restrict_a_user_who_also_has_other_roles()
    {
        await GrantAsync("alice");
        Assert.Null(await GetRejectionAsync("etcdserverpb.Maintenance/Snapshot", new SnapshotRequest(), store.Alice));
        await store.PutAsync("a", store.Alice);
        await store.Leases.LeaseGrantAsync(new() { ID = 8, TTL = 600 }, store.Alice, cancellationToken: Token);
    }

    [Fact]
    public async Task The_backup_role_requires_a_grant_and_unknown_users_or_roles_are_rejected()
    {
        foreach (var method in new[] { "Backup/Copy", "Backup/ServeQueries" })
            Assert.Equal(
                "permission denied",
                await GetRejectionAsync(
                    $"storecluster.backup.{method}",
                    method == "Backup/Copy" ? new CopyRequest() : new AgentResponse()
                )
            );
        Assert.Equal(
            "permission denied",
            await GetRejectionAsync("etcdserverpb.Maintenance/Snapshot", new SnapshotRequest())
        );

        await AssertRejectedAsync(StatusCode.FailedPrecondition, "etcdserver: user name not found", () =>
            GrantAsync("eve")
        );
        await AssertRejectedAsync(StatusCode.FailedPrecondition, "etcdserver: role name not found", () =>
            GrantAsync(Agent, "backup")
        );
        Assert.DoesNotContain(
            AuthView.Backup,
            (await store.Users.RoleListAsync(new(), store.Root, cancellationToken: Token)).Roles
        );
    }

    async Task GrantAsync(string user, string role = AuthView.Backup) =>
        await store.Users.UserGrantRoleAsync(new() { User = user, Role = role }, store.Root, cancellationToken: Token);

    async Task<long> GetQueuedCountAsync()
    {
        const string Name = "storecluster_requests_queued_total ";
        using var http = new HttpClient();
        var page = await http.GetStringAsync(store.Process.ClientUrl + "/metrics", Token);
        var line = page.Split('\n').Single(line => line.StartsWith(Name, StringComparison.Ordinal));
        return long.Parse(line.AsSpan(Name.Length), CultureInfo.InvariantCulture);
    }

    /// <summary>Sends one message to an RPC of any streaming type and waits for the first response.</summary>
    /// <returns>The reason for the rejection, or <c>null</c> if the call was accepted.</returns>
    async Task<string?> GetRejectionAsync(string method, IMessage request, Metadata? credentials = null)
    {
        var names = method.Split('/');
        using var call = store
            .Channel.CreateCallInvoker()
            .AsyncDuplexStreamingCall(
                new Method<byte[], byte[]>(MethodType.DuplexStreaming, names[0], names[1], Bytes, Bytes),
                null,
                new(credentials ?? store.Bob, cancellationToken: Token)
            );
        try
        {
            await SendAsync(call.RequestStream, request);
            // If an agent sends a response without having received a query, the member closes the stream.
            Assert.True(await call.ResponseStream.MoveNext(Token) || request is AgentResponse, method);
            return
                request is WatchRequest
                && WatchResponse.Parser.ParseFrom(call.ResponseStream.Current) is { Canceled: true } watch
                ? watch.CancelReason.Split(": ")[^1]
                : null;
        }
        catch (RpcException rejected)
        {
            return rejected.Status.Detail.Split(": ")[^1];
        }
    }

    /// <summary>
    /// Sends the request and ignores write errors. If the call is rejected immediately, it may close before the request
    /// is written. The response then contains the reason.
    /// </summary>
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

    /// <summary>Returns a dump of all state that the calls could have changed.</summary>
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
