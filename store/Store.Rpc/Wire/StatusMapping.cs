using System.Collections.Frozen;
using Grpc.Core;
using Store.State;
using Store.State.Keyspaces;

namespace Store.Rpc.Wire;

/// <summary>
/// Maps every <see cref="StoreError"/> to its gRPC status code and etcd's exact error message. etcd clients compare
/// these messages byte for byte.
/// </summary>
public static class StatusMapping
{
    static readonly FrozenDictionary<StoreError, Status> Statuses = new Dictionary<StoreError, Status>
    {
        { StoreError.KeyNotProvided, EtcdStatus(StatusCode.InvalidArgument, "key is not provided") },
        { StoreError.KeyNotFound, EtcdStatus(StatusCode.InvalidArgument, "key not found") },
        { StoreError.ValueProvided, EtcdStatus(StatusCode.InvalidArgument, "value is provided") },
        { StoreError.LeaseProvided, EtcdStatus(StatusCode.InvalidArgument, "lease is provided") },
        { StoreError.TooManyOperations, EtcdStatus(StatusCode.InvalidArgument, "too many operations in txn request") },
        { StoreError.DuplicateKey, EtcdStatus(StatusCode.InvalidArgument, "duplicate key given in txn request") },
        { StoreError.InvalidClientApiVersion, EtcdStatus(StatusCode.InvalidArgument, "invalid client api version") },
        { StoreError.InvalidSortOption, EtcdStatus(StatusCode.InvalidArgument, "invalid sort option") },
        // These messages have no "etcdserver:" prefix. Clients use the status code to fall back to a unary Range.
        { StoreError.StreamSorted, new(StatusCode.Unimplemented, "RangeStream does not support custom sort orders") },
        { StoreError.StreamFiltered, new(StatusCode.Unimplemented, "RangeStream does not support revision filters") },
        { StoreError.Compacted, EtcdStatus(StatusCode.OutOfRange, "mvcc: required revision has been compacted") },
        {
            StoreError.FutureRevision,
            EtcdStatus(StatusCode.OutOfRange, "mvcc: required revision is a future revision")
        },
        { StoreError.NoSpace, EtcdStatus(StatusCode.ResourceExhausted, "mvcc: database space exceeded") },
        { StoreError.LeaseNotFound, EtcdStatus(StatusCode.NotFound, "requested lease not found") },
        { StoreError.LeaseExists, EtcdStatus(StatusCode.FailedPrecondition, "lease already exists") },
        { StoreError.LeaseTtlTooLarge, EtcdStatus(StatusCode.OutOfRange, "too large lease TTL") },
        { StoreError.WatchCanceled, EtcdStatus(StatusCode.Cancelled, "watch canceled") },
        { StoreError.MemberExists, EtcdStatus(StatusCode.FailedPrecondition, "member ID already exist") },
        { StoreError.PeerUrlExists, EtcdStatus(StatusCode.FailedPrecondition, "Peer URLs already exists") },
        {
            // etcd sends this error and "too many requests" with the code Unknown, although its own error table lists
            // other codes for both.
            StoreError.MemberNotEnoughStarted,
            EtcdStatus(StatusCode.Unknown, "re-configuration failed due to not enough started members")
        },
        { StoreError.MemberBadUrls, EtcdStatus(StatusCode.InvalidArgument, "given member URLs are invalid") },
        { StoreError.MemberNotFound, EtcdStatus(StatusCode.NotFound, "member not found") },
        { StoreError.MemberNotLearner, EtcdStatus(StatusCode.FailedPrecondition, "can only promote a learner member") },
        {
            StoreError.LearnerNotReady,
            EtcdStatus(StatusCode.FailedPrecondition, "can only promote a learner member which is in sync with leader")
        },
        {
            StoreError.TooManyLearners,
            EtcdStatus(StatusCode.FailedPrecondition, "too many learner members in cluster")
        },
        { StoreError.ClusterIdMismatch, EtcdStatus(StatusCode.FailedPrecondition, "cluster ID mismatch") },
        { StoreError.RequestTooLarge, EtcdStatus(StatusCode.InvalidArgument, "request is too large") },
        { StoreError.TooManyRequests, EtcdStatus(StatusCode.Unknown, "too many requests") },
        { StoreError.RootUserNotExist, EtcdStatus(StatusCode.FailedPrecondition, "root user does not exist") },
        { StoreError.RootRoleNotExist, EtcdStatus(StatusCode.FailedPrecondition, "root user does not have root role") },
        { StoreError.UserAlreadyExists, EtcdStatus(StatusCode.FailedPrecondition, "user name already exists") },
        { StoreError.UserEmpty, EtcdStatus(StatusCode.InvalidArgument, "user name is empty") },
        { StoreError.UserNotFound, EtcdStatus(StatusCode.FailedPrecondition, "user name not found") },
        { StoreError.RoleAlreadyExists, EtcdStatus(StatusCode.FailedPrecondition, "role name already exists") },
        { StoreError.RoleNotFound, EtcdStatus(StatusCode.FailedPrecondition, "role name not found") },
        { StoreError.RoleEmpty, EtcdStatus(StatusCode.InvalidArgument, "role name is empty") },
        {
            StoreError.AuthFailed,
            EtcdStatus(StatusCode.InvalidArgument, "authentication failed, invalid user ID or password")
        },
        { StoreError.PermissionNotGiven, EtcdStatus(StatusCode.InvalidArgument, "permission not given") },
        { StoreError.PermissionDenied, EtcdStatus(StatusCode.PermissionDenied, "permission denied") },
        { StoreError.RoleNotGranted, EtcdStatus(StatusCode.FailedPrecondition, "role is not granted to the user") },
        {
            StoreError.PermissionNotGranted,
            EtcdStatus(StatusCode.FailedPrecondition, "permission is not granted to the role")
        },
        { StoreError.AuthNotEnabled, EtcdStatus(StatusCode.FailedPrecondition, "authentication is not enabled") },
        { StoreError.InvalidAuthToken, EtcdStatus(StatusCode.Unauthenticated, "invalid auth token") },
        { StoreError.InvalidAuthManagement, EtcdStatus(StatusCode.InvalidArgument, "invalid auth management") },
        { StoreError.AuthRevisionOld, EtcdStatus(StatusCode.InvalidArgument, "revision of auth store is old") },
        // etcd passes these errors through from its libraries unchanged.
        {
            StoreError.NoPasswordUser,
            new(StatusCode.Unknown, "auth: authentication failed, password was given for no password user")
        },
        { StoreError.PasswordTooLong, new(StatusCode.Unknown, "bcrypt: password length exceeds 72 bytes") },
        { StoreError.TokenVerifyOnly, new(StatusCode.Unknown, "auth: token signing attempted with verify-only key") },
        { StoreError.NoLeader, EtcdStatus(StatusCode.Unavailable, "no leader") },
        { StoreError.NotLeader, EtcdStatus(StatusCode.FailedPrecondition, "not leader") },
        { StoreError.LeaderChanged, EtcdStatus(StatusCode.Unavailable, "leader changed") },
        { StoreError.NotCapable, EtcdStatus(StatusCode.FailedPrecondition, "not capable") },
        { StoreError.Stopped, EtcdStatus(StatusCode.Unavailable, "server stopped") },
        { StoreError.Timeout, EtcdStatus(StatusCode.Unavailable, "request timed out") },
        {
            StoreError.TimeoutDueToLeaderFail,
            EtcdStatus(StatusCode.Unavailable, "request timed out, possibly due to previous leader failure")
        },
        {
            StoreError.TimeoutDueToConnectionLost,
            EtcdStatus(StatusCode.Unavailable, "request timed out, possibly due to connection lost")
        },
        {
            StoreError.TimeoutWaitAppliedIndex,
            EtcdStatus(StatusCode.Unavailable, "request timed out, waiting for the applied index took too long")
        },
        { StoreError.UnhealthyCluster, EtcdStatus(StatusCode.Unavailable, "unhealthy cluster") },
        { StoreError.CorruptCluster, EtcdStatus(StatusCode.DataLoss, "corrupt cluster") },
        {
            StoreError.NotSupportedForLearner,
            EtcdStatus(StatusCode.FailedPrecondition, "rpc not supported for learner")
        },
        { StoreError.BadLeaderTransferee, EtcdStatus(StatusCode.FailedPrecondition, "bad leader transferee") },
        {
            StoreError.WrongDowngradeVersionFormat,
            EtcdStatus(StatusCode.InvalidArgument, "wrong downgrade target version format")
        },
        {
            StoreError.InvalidDowngradeTargetVersion,
            EtcdStatus(StatusCode.InvalidArgument, "invalid downgrade target version")
        },
        { StoreError.NoInflightDowngrade, EtcdStatus(StatusCode.FailedPrecondition, "no inflight downgrade job") },
        { StoreError.UnknownMethod, EtcdStatus(StatusCode.Unknown, "unknown method") },
        { StoreError.RequestCanceled, EtcdStatus(StatusCode.Cancelled, "request canceled") },
        { StoreError.DeadlineExceeded, EtcdStatus(StatusCode.DeadlineExceeded, "context deadline exceeded") },
        // The following errors are specific to StoreCluster. etcd does not enforce these memory limits and can run out
        // of memory instead.
        {
            StoreError.ResponseTooLarge,
            EtcdStatus(
                StatusCode.ResourceExhausted,
                "the response requires too much memory: request fewer keys at a time, delete without prev_kv, or"
                    + " increase --max-read-response-bytes"
            )
        },
        {
            StoreError.StateMemoryFull,
            EtcdStatus(
                StatusCode.ResourceExhausted,
                "the memory budget for keys, revisions and leases is exhausted: delete keys and compact, or raise the"
                    + " memory limit of all members"
            )
        },
        {
            StoreError.TooManyDeletions,
            EtcdStatus(
                StatusCode.ResourceExhausted,
                "deleting this many keys at once requires more memory than this member has: delete them in smaller"
                    + " ranges"
            )
        },
        {
            StoreError.LeaseTooLarge,
            EtcdStatus(
                StatusCode.ResourceExhausted,
                "the lease has too many keys for this member to delete within its memory limit: attach new keys to"
                    + " another lease"
            )
        },
        {
            StoreError.FeatureLevelUnsupported,
            EtcdStatus(StatusCode.FailedPrecondition, "a member does not support the feature level; upgrade it first")
        },
        { StoreError.KeysLocked, EtcdStatus(StatusCode.Unavailable, "a large request is changing these keys; retry") },
        { StoreError.SlicesRemain, EtcdStatus(StatusCode.Unavailable, "the request is still being applied") },
        {
            StoreError.TransactionTooLong,
            EtcdStatus(
                StatusCode.ResourceExhausted,
                "the transaction would block other requests for too long, because it scans too many keys or reads too"
                    + " many values: use smaller ranges, or read the data before the transaction"
            )
        },
        {
            StoreError.AuthorizationRevoked,
            new(StatusCode.Unavailable, "etcdserver: users or roles have changed; open the stream again")
        },
        {
            StoreError.PlanOutdated,
            new(
                StatusCode.Aborted,
                "keys have changed since the restore plan was created, so nothing was written: create and review a new"
                    + " plan"
            )
        },
        {
            // The Unavailable code causes etcd clients to fail over to another member and resume their watches there.
            StoreError.MemberRebuilding,
            EtcdStatus(
                StatusCode.Unavailable,
                "this member's database is corrupt and is being rebuilt; use another member"
            )
        },
        {
            StoreError.MemberReplaying,
            EtcdStatus(
                StatusCode.Unavailable,
                "this member has restarted and needs a quorum to replay its log; use another member, or start the"
                    + " stopped members"
            )
        },
        {
            StoreError.StateCorrupt,
            EtcdStatus(
                StatusCode.DataLoss,
                "the request needs data that is corrupt on this member, and no healthy member is available; try another"
                    + " member, restore a backup, or run 'store salvage'"
            )
        },
        {
            StoreError.ResponseCorrupt,
            EtcdStatus(
                StatusCode.DataLoss,
                "the request was applied, but the values needed for its response are corrupt on this member"
            )
        },
        {
            StoreError.TenantUnavailable,
            EtcdStatus(
                StatusCode.Unavailable,
                "the tenant is being restored, imported, moved or deleted; try again later"
            )
        },
        {
            StoreError.TenantWatchLimit,
            EtcdStatus(
                StatusCode.ResourceExhausted,
                "the tenant has too many watches on this member: cancel watches, or raise its watch limit"
            )
        },
        {
            StoreError.TenantConnectionLimit,
            EtcdStatus(
                StatusCode.ResourceExhausted,
                "the tenant has too many connections to this member: close connections, or raise its connection limit"
            )
        },
        {
            StoreError.TenantWriteRate,
            EtcdStatus(
                StatusCode.ResourceExhausted,
                "the tenant has exceeded its write rate: try again later, or raise its write rate limit"
            )
        },
        {
            StoreError.TenantMemoryLimit,
            EtcdStatus(
                StatusCode.ResourceExhausted,
                "the tenant's keys and leases use its whole share of the cluster's memory: delete keys, or have the"
                    + " administrator raise the memory limit of all members"
            )
        },
        {
            StoreError.TenantKeyTooLong,
            EtcdStatus(StatusCode.InvalidArgument, $"a tenant's key must not exceed {Tenant.MaxKeyBytes} bytes")
        },
        {
            StoreError.TenantLeaseLimit,
            EtcdStatus(
                StatusCode.ResourceExhausted,
                "the tenant has too many leases: revoke leases, or raise its lease limit"
            )
        },
        {
            StoreError.TenantExists,
            EtcdStatus(StatusCode.AlreadyExists, "a tenant with this name already exists: choose another name")
        },
        { StoreError.TenantNotFound, EtcdStatus(StatusCode.NotFound, "tenant not found") },
        {
            StoreError.TenantNameInvalid,
            EtcdStatus(
                StatusCode.InvalidArgument,
                "invalid tenant name: use up to 320 letters, digits, '.', '-' and '_', and start with a letter or digit"
            )
        },
        {
            StoreError.TenantNotEmpty,
            EtcdStatus(StatusCode.FailedPrecondition, "the tenant has keys: confirm that they may be deleted")
        },
        {
            StoreError.TenantSuspended,
            EtcdStatus(
                StatusCode.FailedPrecondition,
                "the tenant is suspended: the cluster's administrator can resume it with 'store tenant resume'"
            )
        },
        {
            StoreError.TenantBusy,
            EtcdStatus(
                StatusCode.FailedPrecondition,
                "the tenant is being restored, imported, moved or deleted: wait until that operation has ended"
            )
        },
        {
            StoreError.TenantOperationEnded,
            EtcdStatus(StatusCode.Aborted, "the tenant's operation has ended or was replaced by another")
        },
        {
            StoreError.TenantPrefixOverlap,
            EtcdStatus(
                StatusCode.FailedPrecondition,
                "the role's prefix overlaps the prefix of another tenant: choose a prefix that no other tenant's prefix"
                    + " starts with or extends"
            )
        },
        {
            StoreError.TenantKeysReserved,
            EtcdStatus(
                StatusCode.FailedPrecondition,
                "keys at or after \\xff\\xfftenants/ are reserved for tenants: move or delete these keys first"
            )
        },
        {
            StoreError.TenantRoleManaged,
            EtcdStatus(
                StatusCode.FailedPrecondition,
                "the role belongs to a tenant, so its permissions are fixed: use another role, or run 'store tenant"
                    + " delete'"
            )
        },
        {
            StoreError.TenantUserReused,
            EtcdStatus(
                StatusCode.FailedPrecondition,
                "a user has belonged to another tenant, whose owner may still have its credentials: choose another"
                    + " name, or delete the user and revoke its certificates first"
            )
        },
        {
            StoreError.TenantUserTaken,
            EtcdStatus(
                StatusCode.FailedPrecondition,
                "a user can belong to only one tenant: remove the user from its current tenant first"
            )
        },
        {
            StoreError.TenantUserIsRoot,
            EtcdStatus(
                StatusCode.FailedPrecondition,
                "a user with the root role cannot belong to a tenant: use another user"
            )
        },
        {
            StoreError.TenantServerNameTaken,
            EtcdStatus(
                StatusCode.FailedPrecondition,
                "the server name belongs to another tenant's endpoint: choose another name"
            )
        },
        {
            StoreError.SourceRevisionTooHigh,
            EtcdStatus(
                StatusCode.FailedPrecondition,
                "the source's revision is implausibly high, and all tenants would share it permanently: copy the keys"
                    + " with a client instead or, if you trust the source, raise the limit with 'store tenant"
                    + " configure --max-source-revision'"
            )
        },
        {
            StoreError.TenantsRequireAuth,
            EtcdStatus(
                StatusCode.FailedPrecondition,
                "tenants require authentication: run 'etcdctl auth enable' before you create one, and delete all"
                    + " tenants and disable role tenants before you disable it"
            )
        },
        {
            StoreError.NotPrimary,
            EtcdStatus(
                StatusCode.Unavailable,
                "this cluster is a standby: it serves serializable reads (--consistency=s), so send writes and"
                    + " linearizable reads to the primary"
            )
        },
        {
            StoreError.StandbyCopying,
            EtcdStatus(StatusCode.Unavailable, "this cluster is a standby that is copying its source: try again later")
        },
        {
            StoreError.ClusterFenced,
            EtcdStatus(
                StatusCode.Unavailable,
                "this cluster has been fenced or its history has changed: connect to the primary"
            )
        },
        {
            StoreError.ClusterWaiting,
            EtcdStatus(
                StatusCode.Unavailable,
                "this cluster is waiting for its other sites: see 'store standby status'"
            )
        },
        {
            StoreError.LinkNotFound,
            EtcdStatus(StatusCode.FailedPrecondition, "the cluster has no sites, or the tenant is not moving")
        },
        {
            StoreError.LinkBusy,
            EtcdStatus(
                StatusCode.FailedPrecondition,
                "the link is in use: wait for its copy or cancellation, and promote a standby before you detach it"
            )
        },
        {
            StoreError.LinkChanged,
            EtcdStatus(
                StatusCode.Aborted,
                "the link or the data has changed in the meantime: check the status and try again"
            )
        },
        {
            StoreError.SourceChanged,
            EtcdStatus(StatusCode.Aborted, "the source has changed since the target last described it")
        },
        {
            StoreError.FenceRejected,
            EtcdStatus(
                StatusCode.FailedPrecondition,
                "the source is not the primary, is fenced for another target, or the switchover was canceled"
            )
        },
        {
            StoreError.InvalidBatch,
            EtcdStatus(StatusCode.InvalidArgument, "the replicated changes are malformed or out of order")
        },
        {
            StoreError.RoleTenantsDisabled,
            EtcdStatus(
                StatusCode.FailedPrecondition,
                "the source is a role tenant: enable role tenants in this cluster with 'store tenant configure'"
            )
        },
    }.ToFrozenDictionary();

    /// <summary>Returns the gRPC status for an error. <see cref="StoreError.None"/> maps to OK.</summary>
    public static Status ToStatus(StoreError error) =>
        error == StoreError.None ? Status.DefaultSuccess : Statuses[error];

    /// <summary>
    /// Converts an error to an exception for stream handlers, which can report failures only by throwing.
    /// </summary>
    public static RpcException ToException(StoreError error) => new(ToStatus(error));

    public static RpcException ToException(StatusCode code, string text) => new(new Status(code, text));

    /// <inheritdoc cref="ToException(StoreError)"/>
    public static void ThrowIfFailed(this StoreError error)
    {
        if (error != StoreError.None)
            throw ToException(error);
    }

    static Status EtcdStatus(StatusCode code, string text) => new(code, "etcdserver: " + text);
}
