namespace Store.State;

/// <summary>
/// The errors with which a request can fail. The server uses a single table to map each error to a gRPC status code and
/// to etcd's exact error message. The names are part of the peer protocol.
/// </summary>
public enum StoreError
{
    None,
    KeyNotProvided,
    KeyNotFound,
    ValueProvided,
    LeaseProvided,
    TooManyOperations,
    DuplicateKey,
    InvalidClientApiVersion,
    InvalidSortOption,
    StreamSorted,
    StreamFiltered,
    Compacted,
    FutureRevision,
    NoSpace,
    LeaseNotFound,
    LeaseExists,
    LeaseTtlTooLarge,
    WatchCanceled,
    MemberExists,
    PeerUrlExists,
    MemberNotEnoughStarted,
    MemberBadUrls,
    MemberNotFound,
    MemberNotLearner,
    LearnerNotReady,
    TooManyLearners,
    ClusterIdMismatch,
    RequestTooLarge,
    TooManyRequests,
    NoLeader,
    NotLeader,
    LeaderChanged,
    NotCapable,
    Stopped,
    Timeout,
    TimeoutDueToLeaderFail,
    TimeoutDueToConnectionLost,
    TimeoutWaitAppliedIndex,
    UnhealthyCluster,
    CorruptCluster,
    NotSupportedForLearner,
    BadLeaderTransferee,
    InvalidAuthManagement,
    PermissionDenied,
    RequestCanceled,
    RootUserNotExist,
    RootRoleNotExist,
    UserAlreadyExists,
    UserEmpty,
    UserNotFound,
    RoleAlreadyExists,
    RoleNotFound,
    RoleEmpty,
    AuthFailed,
    PermissionNotGiven,
    RoleNotGranted,
    PermissionNotGranted,
    AuthNotEnabled,
    InvalidAuthToken,
    AuthRevisionOld,
    NoPasswordUser,
    PasswordTooLong,
    TokenVerifyOnly,
    WrongDowngradeVersionFormat,
    InvalidDowngradeTargetVersion,
    NoInflightDowngrade,
    UnknownMethod,
    DeadlineExceeded,

    /// <summary>A member does not support the feature level of a finalization. This is not an etcd error.</summary>
    FeatureLevelUnsupported,

    /// <summary>
    /// The response would exceed the memory limit. etcd has no such error and would run out of memory instead.
    /// </summary>
    ResponseTooLarge,

    /// <summary>
    /// Keys, leases, users and roles have reached their share of the memory budget. This is not an etcd error.
    /// </summary>
    StateMemoryFull,

    /// <summary>The request would delete too many keys at once. This is not an etcd error.</summary>
    TooManyDeletions,

    /// <summary>
    /// The lease would have too many keys to delete at once when it expires. The limit is enforced in advance because
    /// an expiration cannot be rejected. This is not an etcd error.
    /// </summary>
    LeaseTooLarge,

    /// <summary>
    /// The transaction would scan too many keys and block all other requests. This is not an etcd error.
    /// </summary>
    TransactionTooLong,

    /// <summary>
    /// A key that the restore would write has changed since the restore was planned. No keys were written.
    /// </summary>
    PlanOutdated,

    /// <summary>The caller of a long-running RPC lost a required permission after the RPC started.</summary>
    AuthorizationRevoked,

    /// <summary>The request needs data that is corrupt on this member, and no healthy member is available.</summary>
    StateCorrupt,

    /// <summary>
    /// The command was applied, but the response cannot be built because the values to return are corrupt on this
    /// member.
    /// </summary>
    ResponseCorrupt,

    /// <summary>This member's state is corrupt or has diverged, and is being replaced. Other members keep serving.
    /// </summary>
    MemberRebuilding,

    /// <summary>This member has restarted, and its state may be older than one that it has served before.</summary>
    MemberReplaying,

    /// <summary>The caller's tenant is fenced by a restore, import, deletion or move.</summary>
    TenantUnavailable,
    TenantLeaseLimit,
    TenantMemoryLimit,
    TenantKeyTooLong,
    TenantWatchLimit,
    TenantConnectionLimit,
    TenantWriteRate,
    TenantExists,
    TenantNotFound,
    TenantNameInvalid,
    TenantNotEmpty,

    /// <summary>The change conflicts with a running restore, import or deletion.</summary>
    TenantBusy,

    /// <summary>An administrator has suspended the tenant.</summary>
    TenantSuspended,

    /// <summary>The operation that a batch belongs to has ended or has been replaced.</summary>
    TenantOperationEnded,
    TenantPrefixOverlap,
    TenantKeysReserved,
    TenantRoleManaged,
    TenantUserTaken,

    /// <summary>The user has belonged to another tenant, whose owner may still have its credentials.</summary>
    TenantUserReused,
    TenantUserIsRoot,
    TenantServerNameTaken,
    TenantsRequireAuth,

    /// <summary>An import or move would raise the cluster's revision above the configured limit.</summary>
    SourceRevisionTooHigh,

    /// <summary>
    /// The request touches keys that a sliced command has not changed yet, and had no effect. The member retries it.
    /// </summary>
    KeysLocked,

    /// <summary>The command is being applied in slices. The last slice returns its result.</summary>
    SlicesRemain,

    /// <summary>The cluster is a standby, and the request is a write or a linearizable read.</summary>
    NotPrimary,

    /// <summary>The cluster is a standby whose data is incomplete.</summary>
    StandbyCopying,

    /// <summary>The cluster has been fenced by a switchover, or knows that another cluster has been promoted.</summary>
    ClusterFenced,
    LinkNotFound,

    /// <summary>The request conflicts with what the link is doing.</summary>
    LinkBusy,

    /// <summary>The link or the data has changed since the request was prepared.</summary>
    LinkChanged,

    /// <summary>The source no longer has the identity that the target expects.</summary>
    SourceChanged,

    /// <summary>The source is not the primary, is fenced for another target, or the attempt was canceled.</summary>
    FenceRejected,
    InvalidBatch,
    RoleTenantsDisabled,

    /// <summary>The cluster has not heard from its other sites yet.</summary>
    ClusterWaiting,
}
