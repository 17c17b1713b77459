namespace Store.State;

/// <summary>
/// Every outcome that is not success, by meaning. The server has the one table from here to gRPC codes and etcd's exact
/// texts.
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
    DowngradeClusterVersionNotFound,
    DowngradeInProgress,
    NoInflightDowngrade,
    UnknownMethod,
    DeadlineExceeded,

    /// <summary>No error of etcd's: it would end for lack of memory.</summary>
    AnswerTooLarge,

    /// <summary>Not an etcd error: keys, leases, users and roles fill their share of the memory budget.</summary>
    StateMemoryFull,

    /// <summary>Nor is this.</summary>
    TooManyDeletions,

    /// <summary>Nor this: the lease will run out, and nobody can refuse that.</summary>
    LeaseTooLarge,

    /// <summary>Nor this: everybody would wait for it.</summary>
    TransactionTooLong,

    /// <summary>Of a restore: a key that it would write has changed since its plan was made. Nothing is
    /// written.</summary>
    PlanOutdated,

    /// <summary>The caller of a long-lived call has lost a permission since it was admitted.</summary>
    AuthorizationRevoked,

    /// <summary>The request needs data that is corrupt on this member, and no healthy member is available.</summary>
    StateCorrupt,

    /// <summary>The command was applied, but values that its response should contain are corrupt here.</summary>
    ResponseCorrupt,

    /// <summary>This member's state is corrupt or has diverged, and is being replaced. Other members keep serving.
    /// </summary>
    MemberRebuilding,
}
