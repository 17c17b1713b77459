using Google.Protobuf;
using Google.Protobuf.Reflection;
using Store.Protocol.Backup;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.GrpcHealth;
using Store.Protocol.History;
using Store.Protocol.V3electionpb;
using Store.Protocol.V3lockpb;

namespace Store.Server.Tests;

/// <summary>The keys and the lease at which an attacker aims.</summary>
/// <param name="Since">A revision after which the victims have written.</param>
sealed record Target(ByteString Key, ByteString End, long Lease, long Since);

/// <summary>The requests with which <see cref="TenantIsolationTests"/> attacks each RPC.</summary>
static class IsolationCases
{
    /// <summary>The lease ID that the victims and the attackers all grant.</summary>
    public const long Lease = 7;

    /// <summary>The requests that change nothing. Their responses must not depend on other tenants' data.</summary>
    public static (string Method, IMessage Request)[] Reads(Target at) =>
        [
            ("KV/Range", Range(at)),
            ("KV/Range", new RangeRequest(Range(at)) { CountOnly = true }),
            ("KV/Range", new RangeRequest(Range(at)) { Revision = at.Since + 2 }),
            ("KV/RangeStream", Range(at)),
            ("KV/Txn", new TxnRequest { Compare = { IsUnchanged(at) } }),
            ("KV/Txn", Nested(new() { RequestRange = Range(at) })),
            (
                "Watch/Watch",
                new WatchRequest
                {
                    CreateRequest = new()
                    {
                        Key = at.Key,
                        RangeEnd = at.End,
                        StartRevision = at.Since,
                        PrevKv = true,
                    },
                }
            ),
            ("Lease/LeaseTimeToLive", new LeaseTimeToLiveRequest { ID = at.Lease }),
            ("Lease/LeaseTimeToLive", new LeaseTimeToLiveRequest { ID = at.Lease, Keys = true }),
            ("Lease/LeaseKeepAlive", new LeaseKeepAliveRequest { ID = at.Lease }),
            ("Election/Leader", new LeaderRequest { Name = at.Key }),
            (
                "HistoryService/Changes",
                new ChangesRequest
                {
                    Key = at.Key,
                    RangeEnd = at.End,
                    Since = Since(at),
                }
            ),
            (
                "HistoryService/Difference",
                new DifferenceRequest
                {
                    Key = at.Key,
                    RangeEnd = at.End,
                    From = Since(at),
                }
            ),
            (
                "HistoryService/Content",
                new ContentRequest
                {
                    Key = at.Key,
                    RangeEnd = at.End,
                    At = new() { Revision = at.Since + 2 },
                }
            ),
            ("HistoryService/Timeline", new TimelineRequest { Key = at.Key, RangeEnd = at.End }),
            (
                "HistoryService/Activity",
                new ActivityRequest
                {
                    Key = at.Key,
                    RangeEnd = at.End,
                    Since = Since(at),
                }
            ),
            ("HistoryService/Usage", new UsageRequest { Key = at.Key, RangeEnd = at.End }),
            (
                "HistoryService/Search",
                new SearchRequest
                {
                    Key = at.Key,
                    RangeEnd = at.End,
                    WithDeleted = true,
                }
            ),
            ("HistoryService/Permissions", new PermissionsRequest()),
            ("HistoryService/Health", new HealthRequest()),
            ("HistoryService/Restore", new RestoreRequest(Restore(at)) { DryRun = true }),
            ("HistoryService/Revert", new RevertRequest { Revision = at.Since + 2, DryRun = true }),
            ("Lease/LeaseLeases", new LeaseLeasesRequest()),
            ("HistoryService/Bounds", new BoundsRequest()),
            ("HistoryService/Backups", new BackupsRequest()),
            ("Maintenance/Status", new StatusRequest()),
            ("Maintenance/Alarm", new AlarmRequest()),
            ("Cluster/MemberList", new MemberListRequest()),
            ("Auth/AuthStatus", new AuthStatusRequest()),
            ("Auth/Authenticate", new AuthenticateRequest { Name = "victim", Password = "guess" }),
            ("SessionService/LogOut", new Protocol.Sessions.LogOutRequest { Token = "guess.1" }),
            ("Backup/Role", new RoleRequest()),
            ("Health/Check", new HealthCheckRequest()),
            ("Health/Watch", new HealthCheckRequest()),
            (
                "ServerReflection/ServerReflectionInfo",
                new Grpc.Reflection.V1.ServerReflectionRequest { ListServices = "*" }
            ),
        ];

    /// <summary>
    /// The requests that may change the attacker's own data, in an order in which none of them blocks.
    /// </summary>
    public static (string Method, IMessage Request)[] Writes(Target at) =>
        [
            ("KV/DeleteRange", Delete(at)),
            ("Lease/LeaseGrant", new LeaseGrantRequest { ID = Lease, TTL = 60 }),
            ("KV/Put", new PutRequest { Key = at.Key, PrevKv = true }),
            ("KV/Put", new PutRequest { Key = at.Key, Lease = at.Lease }),
            ("Lock/Lock", new LockRequest { Name = at.Key, Lease = at.Lease }),
            ("Election/Campaign", new CampaignRequest { Name = at.Key, Lease = Lease }),
            ("Election/Observe", new LeaderRequest { Name = at.Key }),
            ("Election/Proclaim", new ProclaimRequest { Leader = Leader(at) }),
            ("Election/Resign", new ResignRequest { Leader = Leader(at) }),
            ("Lock/Unlock", new UnlockRequest { Key = at.Key }),
            ("KV/Txn", Nested(new() { RequestDeleteRange = Delete(at) })),
            ("HistoryService/Restore", Restore(at)),
            ("HistoryService/Revert", new RevertRequest { Revision = at.Since + 2 }),
            ("Lease/LeaseRevoke", new LeaseRevokeRequest { ID = at.Lease }),
            ("KV/Compact", new CompactionRequest { Revision = at.Since + 4, Physical = true }),
        ];

    /// <summary>The RPCs that must be denied.</summary>
    public static readonly string[] Denied =
    [
        .. Names("Cluster", "MemberAdd MemberRemove MemberUpdate MemberPromote"),
        .. Names("Maintenance", "Alarm Defragment Hash HashKV Snapshot MoveLeader Downgrade"),
        .. Names("Auth", "AuthEnable AuthDisable UserAdd UserGet UserList UserDelete UserChangePassword"),
        .. Names("Auth", "UserGrantRole UserRevokeRole RoleAdd RoleGet RoleList RoleDelete"),
        .. Names("Auth", "RoleGrantPermission RoleRevokePermission"),
        .. Names("Backup", "Copy Cluster ServeQueries Administer"),
        .. Names("TenantService", "Create Update Get List Delete Configure Restore Export Import"),
        .. Names(
            "ReplicationService",
            "Status Follow Promote Resume Cancel Rejoin LostWrites AuthorizeMove EraseHistory"
        ),
        .. Names("ReplicationSource", "Describe Copy Pull Digest Fence Unfence Revoke Epochs"),
        .. Names("UpgradeService", "Status Finalize"),
    ];

    /// <summary>Returns a valid request for a denied RPC, which names the victim in every string field.</summary>
    public static IMessage DeniedRequest(MessageDescriptor type)
    {
        var request = type.Parser.ParseFrom(ByteString.Empty);
        foreach (var field in type.Fields.InDeclarationOrder())
            if (field is { FieldType: FieldType.String, IsRepeated: false })
                field.Accessor.SetValue(request, "victim");
        (request as Protocol.Tenants.TenantRestoreRequest)?.To = new() { Revision = 1 };
        (request as MemberAddRequest)?.PeerURLs.Add("http://127.0.0.1:1");
        (request as AlarmRequest)?.Action = AlarmRequest.Types.AlarmAction.Activate;
        return request;
    }

    static IEnumerable<string> Names(string service, string methods) =>
        methods.Split(' ').Select(method => $"{service}/{method}");

    static RangeRequest Range(Target at) => new() { Key = at.Key, RangeEnd = at.End };

    static DeleteRangeRequest Delete(Target at) =>
        new()
        {
            Key = at.Key,
            RangeEnd = at.End,
            PrevKv = true,
        };

    static Compare IsUnchanged(Target at) =>
        new()
        {
            Key = at.Key,
            RangeEnd = at.End,
            Result = Compare.Types.CompareResult.Less,
            Target = Compare.Types.CompareTarget.Mod,
            ModRevision = at.Since + TenantIsolationTests.RevisionsPerRound,
        };

    static TxnRequest Nested(RequestOp operation) =>
        new() { Success = { new RequestOp { RequestTxn = new() { Success = { operation } } } } };

    static PointInTime Since(Target at) => new() { Revision = at.Since };

    static RestoreRequest Restore(Target at) =>
        new()
        {
            Key = at.Key,
            RangeEnd = at.End,
            To = Since(at),
            DeleteNew = true,
        };

    static LeaderKey Leader(Target at) =>
        new()
        {
            Name = at.Key,
            Key = at.Key,
            Lease = at.Lease,
            Rev = at.Since + 1,
        };
}
