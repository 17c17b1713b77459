using System.Collections.Frozen;
using Grpc.Core;
using Store.State;

namespace Store.Rpc.Wire;

/// <summary>
/// The one table from this store's errors to gRPC codes and etcd's exact texts. Clients of etcd compare
/// the texts byte by byte.
/// </summary>
public static class StatusMapping
{
    static readonly FrozenDictionary<StoreError, Status> Rows = new Dictionary<StoreError, Status>
    {
        { StoreError.KeyNotProvided, Row(StatusCode.InvalidArgument, "key is not provided") },
        { StoreError.KeyNotFound, Row(StatusCode.InvalidArgument, "key not found") },
        { StoreError.ValueProvided, Row(StatusCode.InvalidArgument, "value is provided") },
        { StoreError.LeaseProvided, Row(StatusCode.InvalidArgument, "lease is provided") },
        { StoreError.TooManyOperations, Row(StatusCode.InvalidArgument, "too many operations in txn request") },
        { StoreError.DuplicateKey, Row(StatusCode.InvalidArgument, "duplicate key given in txn request") },
        { StoreError.InvalidClientApiVersion, Row(StatusCode.InvalidArgument, "invalid client api version") },
        { StoreError.InvalidSortOption, Row(StatusCode.InvalidArgument, "invalid sort option") },
        // Without etcd's prefix: clients fall back to unary ranges by the code.
        { StoreError.StreamSorted, new(StatusCode.Unimplemented, "RangeStream does not support custom sort orders") },
        { StoreError.StreamFiltered, new(StatusCode.Unimplemented, "RangeStream does not support revision filters") },
        { StoreError.Compacted, Row(StatusCode.OutOfRange, "mvcc: required revision has been compacted") },
        { StoreError.FutureRevision, Row(StatusCode.OutOfRange, "mvcc: required revision is a future revision") },
        { StoreError.NoSpace, Row(StatusCode.ResourceExhausted, "mvcc: database space exceeded") },
        { StoreError.LeaseNotFound, Row(StatusCode.NotFound, "requested lease not found") },
        { StoreError.LeaseExists, Row(StatusCode.FailedPrecondition, "lease already exists") },
        { StoreError.LeaseTtlTooLarge, Row(StatusCode.OutOfRange, "too large lease TTL") },
        { StoreError.WatchCanceled, Row(StatusCode.Cancelled, "watch canceled") },
        { StoreError.MemberExists, Row(StatusCode.FailedPrecondition, "member ID already exist") },
        { StoreError.PeerUrlExists, Row(StatusCode.FailedPrecondition, "Peer URLs already exists") },
        {
            // Unknown, like "too many requests": on the wire, though etcd's own table has other codes for both.
            StoreError.MemberNotEnoughStarted,
            Row(StatusCode.Unknown, "re-configuration failed due to not enough started members")
        },
        { StoreError.MemberBadUrls, Row(StatusCode.InvalidArgument, "given member URLs are invalid") },
        { StoreError.MemberNotFound, Row(StatusCode.NotFound, "member not found") },
        { StoreError.MemberNotLearner, Row(StatusCode.FailedPrecondition, "can only promote a learner member") },
        {
            StoreError.LearnerNotReady,
            Row(StatusCode.FailedPrecondition, "can only promote a learner member which is in sync with leader")
        },
        { StoreError.TooManyLearners, Row(StatusCode.FailedPrecondition, "too many learner members in cluster") },
        { StoreError.ClusterIdMismatch, Row(StatusCode.FailedPrecondition, "cluster ID mismatch") },
        { StoreError.RequestTooLarge, Row(StatusCode.InvalidArgument, "request is too large") },
        { StoreError.TooManyRequests, Row(StatusCode.Unknown, "too many requests") },
        { StoreError.RootUserNotExist, Row(StatusCode.FailedPrecondition, "root user does not exist") },
        { StoreError.RootRoleNotExist, Row(StatusCode.FailedPrecondition, "root user does not have root role") },
        { StoreError.UserAlreadyExists, Row(StatusCode.FailedPrecondition, "user name already exists") },
        { StoreError.UserEmpty, Row(StatusCode.InvalidArgument, "user name is empty") },
        { StoreError.UserNotFound, Row(StatusCode.FailedPrecondition, "user name not found") },
        { StoreError.RoleAlreadyExists, Row(StatusCode.FailedPrecondition, "role name already exists") },
        { StoreError.RoleNotFound, Row(StatusCode.FailedPrecondition, "role name not found") },
        { StoreError.RoleEmpty, Row(StatusCode.InvalidArgument, "role name is empty") },
        {
            StoreError.AuthFailed,
            Row(StatusCode.InvalidArgument, "authentication failed, invalid user ID or password")
        },
        { StoreError.PermissionNotGiven, Row(StatusCode.InvalidArgument, "permission not given") },
        { StoreError.PermissionDenied, Row(StatusCode.PermissionDenied, "permission denied") },
        { StoreError.RoleNotGranted, Row(StatusCode.FailedPrecondition, "role is not granted to the user") },
        {
            StoreError.PermissionNotGranted,
            Row(StatusCode.FailedPrecondition, "permission is not granted to the role")
        },
        { StoreError.AuthNotEnabled, Row(StatusCode.FailedPrecondition, "authentication is not enabled") },
        { StoreError.InvalidAuthToken, Row(StatusCode.Unauthenticated, "invalid auth token") },
        { StoreError.InvalidAuthManagement, Row(StatusCode.InvalidArgument, "invalid auth management") },
        { StoreError.AuthRevisionOld, Row(StatusCode.InvalidArgument, "revision of auth store is old") },
        // These etcd passes on as its libraries word them.
        {
            StoreError.NoPasswordUser,
            new(StatusCode.Unknown, "auth: authentication failed, password was given for no password user")
        },
        { StoreError.PasswordTooLong, new(StatusCode.Unknown, "bcrypt: password length exceeds 72 bytes") },
        { StoreError.TokenVerifyOnly, new(StatusCode.Unknown, "auth: token signing attempted with verify-only key") },
        { StoreError.NoLeader, Row(StatusCode.Unavailable, "no leader") },
        { StoreError.NotLeader, Row(StatusCode.FailedPrecondition, "not leader") },
        { StoreError.LeaderChanged, Row(StatusCode.Unavailable, "leader changed") },
        { StoreError.NotCapable, Row(StatusCode.FailedPrecondition, "not capable") },
        { StoreError.Stopped, Row(StatusCode.Unavailable, "server stopped") },
        { StoreError.Timeout, Row(StatusCode.Unavailable, "request timed out") },
        {
            StoreError.TimeoutDueToLeaderFail,
            Row(StatusCode.Unavailable, "request timed out, possibly due to previous leader failure")
        },
        {
            StoreError.TimeoutDueToConnectionLost,
            Row(StatusCode.Unavailable, "request timed out, possibly due to connection lost")
        },
        {
            StoreError.TimeoutWaitAppliedIndex,
            Row(StatusCode.Unavailable, "request timed out, waiting for the applied index took too long")
        },
        { StoreError.UnhealthyCluster, Row(StatusCode.Unavailable, "unhealthy cluster") },
        { StoreError.CorruptCluster, Row(StatusCode.DataLoss, "corrupt cluster") },
        { StoreError.NotSupportedForLearner, Row(StatusCode.FailedPrecondition, "rpc not supported for learner") },
        { StoreError.BadLeaderTransferee, Row(StatusCode.FailedPrecondition, "bad leader transferee") },
        {
            StoreError.WrongDowngradeVersionFormat,
            Row(StatusCode.InvalidArgument, "wrong downgrade target version format")
        },
        {
            StoreError.InvalidDowngradeTargetVersion,
            Row(StatusCode.InvalidArgument, "invalid downgrade target version")
        },
        {
            StoreError.DowngradeClusterVersionNotFound,
            Row(StatusCode.FailedPrecondition, "cluster version not found during downgrade")
        },
        {
            StoreError.DowngradeInProgress,
            Row(StatusCode.FailedPrecondition, "cluster has a downgrade job in progress")
        },
        { StoreError.NoInflightDowngrade, Row(StatusCode.FailedPrecondition, "no inflight downgrade job") },
        { StoreError.UnknownMethod, Row(StatusCode.Unknown, "unknown method") },
        { StoreError.RequestCanceled, Row(StatusCode.Cancelled, "request canceled") },
        { StoreError.DeadlineExceeded, Row(StatusCode.DeadlineExceeded, "context deadline exceeded") },
        // Ours: etcd ends for lack of memory.
        {
            StoreError.AnswerTooLarge,
            Row(
                StatusCode.ResourceExhausted,
                "the answer takes too much memory: ask for less at a time, delete without prev_kv, or raise"
                    + " --read-response-bytes-max"
            )
        },
        {
            StoreError.StateMemoryFull,
            Row(
                StatusCode.ResourceExhausted,
                "keys, revisions and leases fill the memory budget: delete keys and compact, or raise the memory"
                    + " limit of all members"
            )
        },
        {
            StoreError.TooManyDeletions,
            Row(
                StatusCode.ResourceExhausted,
                "deleting so many keys at once takes more memory than this member has: delete them range by range"
            )
        },
        {
            StoreError.LeaseTooLarge,
            Row(
                StatusCode.ResourceExhausted,
                "the lease has so many keys that this member would lack the memory to delete them: use another lease"
            )
        },
        {
            StoreError.TransactionTooLong,
            Row(
                StatusCode.ResourceExhausted,
                "this transaction reads too much while all others wait (a million keys, or a gigabyte of"
                    + " values that it compares or sorts by): compare and read smaller ranges in it, or read before"
                    + " it"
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
                "keys have changed since the plan was made, and nothing was written: look at a new plan"
            )
        },
        {
            // Unavailable: etcd's clients go to another member, and their watches with them.
            StoreError.MemberRebuilding,
            Row(StatusCode.Unavailable, "the state of this member is corrupt and is being rebuilt; use another member")
        },
        {
            StoreError.StateCorrupt,
            Row(
                StatusCode.DataLoss,
                "the request needs data that is corrupt on this member, and no healthy member is available; try another"
                    + " member, restore a backup, or run store salvage"
            )
        },
        {
            StoreError.ResponseCorrupt,
            Row(StatusCode.DataLoss, "the request was applied, but values for its response are corrupt on this member")
        },
    }.ToFrozenDictionary();

    /// <summary>Every error of the store; <see cref="StoreError.None"/> is OK.</summary>
    public static Status ToStatus(StoreError error) => error == StoreError.None ? Status.DefaultSuccess : Rows[error];

    /// <summary>For handlers on streams, which can only end with an exception.</summary>
    public static RpcException ToException(StoreError error) => new(ToStatus(error));

    public static RpcException ToException(StatusCode code, string text) => new(new(code, text));

    /// <inheritdoc cref="ToException(StoreError)"/>
    public static void ThrowIfFailed(this StoreError error)
    {
        if (error != StoreError.None)
            throw ToException(error);
    }

    static Status Row(StatusCode code, string text) => new(code, "etcdserver: " + text);
}
