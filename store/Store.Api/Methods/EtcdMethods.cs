using System.Collections.Immutable;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Reflection;
using Store.Api.Auth;
using Store.Api.Clusters;
using Store.Api.Concurrency;
using Store.Api.Health;
using Store.Api.Kv;
using Store.Api.Leases;
using Store.Api.Maintenance;
using Store.Api.Watches;
using Store.Node.Configuration;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.GrpcHealth;
using Store.Protocol.V3electionpb;
using Store.Protocol.V3lockpb;
using Store.Rpc.Audit;
using Store.Rpc.Calls;
using Store.State;
using Store.State.Auth;
using Store.State.Requests;
using Store.State.Views;
using static Store.Rpc.Calls.AccessRule;
using static Store.Rpc.Calls.MethodTraits;
using AlarmAction = Store.Protocol.Etcdserverpb.AlarmRequest.Types.AlarmAction;

namespace Store.Api.Methods;

/// <summary>
/// The method table of the etcd API. Each row identifies a method by its call kind and request type. The row also
/// specifies the method's handler, required permission, <see cref="MethodTraits"/>, and gateway routes. See
/// <see cref="RpcMethod"/> for the optional properties.
/// </summary>
public static class EtcdMethods
{
    const MethodTraits TimedWrite = Writes | Timed | Traced;

    /// <summary>The services whose status the health service reports.</summary>
    public static ImmutableArray<ServiceDescriptor> Services { get; } =
    [
        .. RpcReflection.Descriptor.Services,
        .. LockReflection.Descriptor.Services,
        .. ElectionReflection.Descriptor.Services,
    ];

    public static RpcMethod[] Methods(KvService kv, RangeStreamService ranges)
    {
        var readsRange = Require<RangeRequest>(RequiredAccess.For);
        return
        [
            new Unary<RangeRequest>(kv.RangeAsync, readsRange, Timed | Traced, "kv/range")
            {
                Validate = request => RequestValidation.CheckRange(request),
                LearnerFilter = request => request.Serializable,
                SlowLogKey = RequestKey.FromFirstField,
            },
            new ServerStream<RangeRequest>(ranges.RangeStreamAsync, readsRange, Traced)
            {
                Validate = request => RangeChunks.Check(request),
            },
            new Unary<PutRequest>(kv.PutAsync, Require<PutRequest>(RequiredAccess.For), TimedWrite, "kv/put")
            {
                Validate = request => RequestValidation.CheckPut(request),
                SlowLogKey = RequestKey.FromFirstField,
            },
            new Unary<DeleteRangeRequest>(
                kv.DeleteRangeAsync,
                Require<DeleteRangeRequest>(RequiredAccess.For),
                TimedWrite,
                "kv/deleterange"
            )
            {
                Validate = request => RequestValidation.CheckDeleteRange(request),
                SlowLogKey = RequestKey.FromFirstField,
            },
            new Unary<TxnRequest>(kv.TxnAsync, Require<TxnRequest>(RequiredAccess.For), TimedWrite, "kv/txn")
            {
                BeforeDecoding = kv.LimitTxnParts,
                Validate = kv.ValidateTxn,
                LearnerFilter = RequestValidation.IsSerializable,
                SlowLogKey = RequestKey.FromTxn,
            },
            new Unary<CompactionRequest>(kv.CompactAsync, Require(RequiredAccess.Compact), TimedWrite, "kv/compaction")
            {
                Subject = request => new(request) { Revision = request.Revision },
            },
        ];
    }

    public static RpcMethod[] Methods(WatchService watch) =>
        [
            new Duplex<WatchRequest>(watch.WatchAsync, Require<WatchRequest>(WatchService.AccessOf), Traced, "watch")
            {
                Audit = AuditPolicy.EachRequest,
                Subject = request =>
                    request.CreateRequest is { } create
                        ? new(create, RequiredAccess.Read(create.Key, create.RangeEnd))
                        : null,
            },
        ];

    public static RpcMethod[] Methods(LeaseService leases) =>
        [
            new Unary<LeaseGrantRequest>(
                leases.GrantAsync,
                Require(RequiredAccess.GrantLease),
                TimedWrite,
                "lease/grant"
            )
            {
                Subject = request => new(request, RequiredAccess.WriteLease(new(request.ID))),
            },
            new Unary<LeaseRevokeRequest>(
                leases.RevokeAsync,
                Require<LeaseRevokeRequest>(request => RequiredAccess.WriteLease(new(request.ID))),
                TimedWrite,
                "lease/revoke",
                "kv/lease/revoke"
            ),
            new Duplex<LeaseKeepAliveRequest>(
                leases.KeepAliveAsync,
                Require<LeaseKeepAliveRequest>(request => RequiredAccess.WriteLease(new(request.ID))),
                Traced,
                "lease/keepalive"
            ),
            new Unary<LeaseTimeToLiveRequest>(
                leases.TimeToLiveAsync,
                Require<LeaseTimeToLiveRequest>(request =>
                    request.Keys ? RequiredAccess.ReadLeases([new(request.ID)]) : RequiredAccess.Authenticated
                ),
                Traced,
                "lease/timetolive",
                "kv/lease/timetolive"
            )
            {
                Subject = request => new(request, RequiredAccess.ReadLeases([new(request.ID)])),
            },
            new Unary<LeaseLeasesRequest>(
                leases.ListAsync,
                Require(RequiredAccess.ReadEveryLease),
                Traced,
                "lease/leases",
                "kv/lease/leases"
            ),
        ];

    public static RpcMethod[] Methods(ClusterService cluster) =>
        [
            new Unary<MemberAddRequest>(cluster.AddAsync, RootOnly, Writes, "cluster/member/add")
            {
                Validate = request =>
                    MemberUrls.AreValid(request.PeerURLs) ? StoreError.None : StoreError.MemberBadUrls,
            },
            new Unary<MemberRemoveRequest>(cluster.RemoveAsync, RootOnly, Writes, "cluster/member/remove"),
            new Unary<MemberUpdateRequest>(cluster.UpdateAsync, RootOnly, Writes, "cluster/member/update"),
            new Unary<MemberPromoteRequest>(cluster.PromoteAsync, RootOnly, Writes, "cluster/member/promote"),
            new Unary<MemberListRequest>(cluster.ListAsync, AnyUser, WithoutState, "cluster/member/list"),
        ];

    public static RpcMethod[] Methods(MaintenanceService member, SnapshotService snapshots) =>
        [
            new Unary<AlarmRequest>(
                member.AlarmAsync,
                Require<AlarmRequest>(request =>
                    request.Action == AlarmAction.Get ? RequiredAccess.Authenticated : RequiredAccess.Administrative
                ),
                Writes | Timed,
                "maintenance/alarm"
            ),
            new Unary<StatusRequest>(member.StatusAsync, AnyUser, OnLearners | WithoutState, "maintenance/status"),
            new Unary<DefragmentRequest>(member.DefragmentAsync, RootOnly, OnLearners, "maintenance/defragment"),
            new Unary<HashRequest>(member.HashAsync, RootOnly, None, "maintenance/hash"),
            new Unary<HashKVRequest>(member.HashKvAsync, RootOnly, None, "maintenance/hashkv"),
            new ServerStream<SnapshotRequest>(
                snapshots.SnapshotAsync,
                Require(RequiredAccess.Backup),
                OnLearners,
                "maintenance/snapshot"
            ),
            new Unary<MoveLeaderRequest>(
                member.MoveLeaderAsync,
                RootOnly,
                WithoutState,
                "maintenance/transfer-leadership"
            ),
            new Unary<DowngradeRequest>(MaintenanceService.DowngradeAsync, RootOnly, Writes, "maintenance/downgrade"),
        ];

    public static RpcMethod[] Methods(AuthService auth)
    {
        const MethodTraits Read = ManagesAuth | Timed,
            Write = Read | Writes;
        return
        [
            new Unary<AuthenticateRequest>(auth.AuthenticateAsync, Public, Read, "auth/authenticate"),
            new Unary<AuthStatusRequest>(auth.StatusAsync, Public, Timed, "auth/status"),
            new Unary<AuthEnableRequest>(auth.EnableAsync, RootOnly, Write, "auth/enable"),
            new Unary<AuthDisableRequest>(auth.DisableAsync, RootOnly, Write, "auth/disable"),
            new Unary<AuthUserAddRequest>(auth.AddUserAsync, RootOnly, Write, "auth/user/add"),
            new Unary<AuthUserGetRequest>(
                auth.GetUserAsync,
                Require<AuthUserGetRequest>(request => RequiredAccess.ReadUser(request.Name)),
                Read,
                "auth/user/get"
            ),
            new Unary<AuthUserListRequest>(auth.ListUsersAsync, RootOnly, Read, "auth/user/list"),
            new Unary<AuthUserDeleteRequest>(auth.DeleteUserAsync, RootOnly, Write, "auth/user/delete"),
            new Unary<AuthUserChangePasswordRequest>(auth.ChangePasswordAsync, RootOnly, Write, "auth/user/changepw"),
            new Unary<AuthUserGrantRoleRequest>(auth.GrantRoleAsync, RootOnly, Write, "auth/user/grant"),
            new Unary<AuthUserRevokeRoleRequest>(auth.RevokeRoleAsync, RootOnly, Write, "auth/user/revoke"),
            new Unary<AuthRoleAddRequest>(auth.AddRoleAsync, RootOnly, Write, "auth/role/add"),
            new Unary<AuthRoleGetRequest>(
                auth.GetRoleAsync,
                Require<AuthRoleGetRequest>(request => RequiredAccess.ReadRole(request.Role)),
                Read,
                "auth/role/get"
            ),
            new Unary<AuthRoleListRequest>(auth.ListRolesAsync, RootOnly, Read, "auth/role/list"),
            new Unary<AuthRoleDeleteRequest>(auth.DeleteRoleAsync, RootOnly, Write, "auth/role/delete"),
            new Unary<AuthRoleGrantPermissionRequest>(auth.GrantPermissionAsync, RootOnly, Write, "auth/role/grant"),
            new Unary<AuthRoleRevokePermissionRequest>(auth.RevokePermissionAsync, RootOnly, Write, "auth/role/revoke"),
        ];
    }

    /// <summary>
    /// As in etcd, these handlers run each step as a transaction. <see cref="LockQueue"/> checks the permissions for
    /// the keys in each transaction.
    /// </summary>
    public static RpcMethod[] Methods(LockService locks, ElectionService elections, ElectionObservers observers)
    {
        const MethodTraits Write = Writes | UntypedErrors;
        var readsQueue = Require<LeaderRequest>(request =>
            RequiredAccess.For(LockQueue.First(request.Name).RequestRange)
        );
        return
        [
            new Unary<LockRequest>(locks.LockAsync, AnyUser, Write, "lock/lock")
            {
                Flow = FlowClass.LongRunning,
                Subject = request => WriteSubject(request, request.Name),
            },
            new Unary<UnlockRequest>(locks.UnlockAsync, AnyUser, Write, "lock/unlock")
            {
                Subject = request => WriteSubject(request, request.Key),
            },
            new Unary<CampaignRequest>(elections.CampaignAsync, AnyUser, Write, "election/campaign")
            {
                Flow = FlowClass.LongRunning,
                Subject = request => WriteSubject(request, request.Name),
            },
            new Unary<ProclaimRequest>(elections.ProclaimAsync, AnyUser, Write, "election/proclaim")
            {
                Validate = request => ElectionService.RequireLeader(request.Leader),
                Subject = request => WriteSubject(request, request.Leader?.Key),
            },
            new Unary<ResignRequest>(elections.ResignAsync, AnyUser, Write, "election/resign")
            {
                Validate = request => ElectionService.RequireLeader(request.Leader),
                Subject = request => WriteSubject(request, request.Leader?.Key),
            },
            new Unary<LeaderRequest>(elections.LeaderAsync, AnyUser, UntypedErrors, "election/leader")
            {
                Subject = ReadName,
            },
            new ServerStream<LeaderRequest>(
                observers.ObserveAsync,
                readsQueue,
                UntypedErrors | Endless,
                "election/observe"
            )
            {
                Subject = ReadName,
            },
        ];

        static AuditSubject WriteSubject(IMessage request, ByteString? key) =>
            new(
                request,
                new(AccessKind.Keys) { Keys = [new(Writes: true, key ?? ByteString.Empty, ByteString.Empty)] }
            );

        static AuditSubject ReadName(LeaderRequest request) =>
            new(request, RequiredAccess.Read(request.Name, ByteString.Empty));
    }

    /// <summary>
    /// Returns the rows for the standard gRPC services. Health checks are not audited, because probes call them
    /// constantly.
    /// </summary>
    public static RpcMethod[] Methods(HealthService health)
    {
        const MethodTraits Standard = OnLearners | Unmetered;
        ServiceDescriptor[] described = [.. Services, .. HealthReflection.Descriptor.Services];
        var v1 = new ReflectionV1ServiceImpl(described);
        var v1Alpha = new ReflectionServiceImpl(described);
        return
        [
            new Unary<HealthCheckRequest>(health.CheckAsync, Public, Standard | WithoutState)
            {
                Flow = FlowClass.Exempt,
                Audit = AuditPolicy.None,
            },
            new ServerStream<HealthCheckRequest>(health.WatchAsync, Public, Standard | WithoutState | Endless)
            {
                Audit = AuditPolicy.None,
            },
            new Duplex<Grpc.Reflection.V1.ServerReflectionRequest>(
                (requests, call) => v1.ServerReflectionInfo(requests, call.Stream!, call.Stream!.Context),
                Public,
                Standard
            ),
            new Duplex<Grpc.Reflection.V1Alpha.ServerReflectionRequest>(
                (requests, call) => v1Alpha.ServerReflectionInfo(requests, call.Stream!, call.Stream!.Context),
                Public,
                Standard
            ),
        ];
    }
}
