namespace EndToEnd.Tests;

/// <summary>The gRPC status code and exact message of each error that etcd clients identify by its message.</summary>
static class ErrorTexts
{
    public const string Table = """
        InvalidArgument: etcdserver: key is not provided
        InvalidArgument: etcdserver: key not found
        InvalidArgument: etcdserver: value is provided
        InvalidArgument: etcdserver: lease is provided
        InvalidArgument: etcdserver: too many operations in txn request
        InvalidArgument: etcdserver: duplicate key given in txn request
        InvalidArgument: etcdserver: invalid client api version
        InvalidArgument: etcdserver: invalid sort option
        OutOfRange: etcdserver: mvcc: required revision has been compacted
        OutOfRange: etcdserver: mvcc: required revision is a future revision
        ResourceExhausted: etcdserver: mvcc: database space exceeded
        NotFound: etcdserver: requested lease not found
        FailedPrecondition: etcdserver: lease already exists
        OutOfRange: etcdserver: too large lease TTL
        Cancelled: etcdserver: watch canceled
        FailedPrecondition: etcdserver: member ID already exist
        FailedPrecondition: etcdserver: Peer URLs already exists
        Unknown: etcdserver: re-configuration failed due to not enough started members
        InvalidArgument: etcdserver: given member URLs are invalid
        NotFound: etcdserver: member not found
        FailedPrecondition: etcdserver: can only promote a learner member
        FailedPrecondition: etcdserver: can only promote a learner member which is in sync with leader
        FailedPrecondition: etcdserver: too many learner members in cluster
        FailedPrecondition: etcdserver: cluster ID mismatch
        InvalidArgument: etcdserver: request is too large
        Unknown: etcdserver: too many requests
        FailedPrecondition: etcdserver: root user does not exist
        FailedPrecondition: etcdserver: root user does not have root role
        FailedPrecondition: etcdserver: user name already exists
        InvalidArgument: etcdserver: user name is empty
        FailedPrecondition: etcdserver: user name not found
        FailedPrecondition: etcdserver: role name already exists
        FailedPrecondition: etcdserver: role name not found
        InvalidArgument: etcdserver: role name is empty
        InvalidArgument: etcdserver: authentication failed, invalid user ID or password
        InvalidArgument: etcdserver: permission not given
        PermissionDenied: etcdserver: permission denied
        FailedPrecondition: etcdserver: role is not granted to the user
        FailedPrecondition: etcdserver: permission is not granted to the role
        FailedPrecondition: etcdserver: authentication is not enabled
        Unauthenticated: etcdserver: invalid auth token
        InvalidArgument: etcdserver: invalid auth management
        InvalidArgument: etcdserver: revision of auth store is old
        Unavailable: etcdserver: no leader
        FailedPrecondition: etcdserver: not leader
        Unavailable: etcdserver: leader changed
        FailedPrecondition: etcdserver: not capable
        Unavailable: etcdserver: server stopped
        Unavailable: etcdserver: request timed out
        Unavailable: etcdserver: request timed out, possibly due to previous leader failure
        Unavailable: etcdserver: request timed out, possibly due to connection lost
        Unavailable: etcdserver: request timed out, waiting for the applied index took too long
        Unavailable: etcdserver: unhealthy cluster
        DataLoss: etcdserver: corrupt cluster
        FailedPrecondition: etcdserver: rpc not supported for learner
        FailedPrecondition: etcdserver: bad leader transferee
        InvalidArgument: etcdserver: wrong downgrade target version format
        InvalidArgument: etcdserver: invalid downgrade target version
        FailedPrecondition: etcdserver: cluster version not found during downgrade
        FailedPrecondition: etcdserver: cluster has a downgrade job in progress
        FailedPrecondition: etcdserver: no inflight downgrade job
        Cancelled: etcdserver: request canceled
        DeadlineExceeded: etcdserver: context deadline exceeded
        """;

    /// <summary>The errors that this test cannot trigger, with the reason for each.</summary>
    public static readonly IReadOnlyDictionary<string, string> Unreachable = new Dictionary<string, string>(
        StringComparer.Ordinal
    )
    {
        ["Cancelled: etcdserver: watch canceled"] = "returned only to a client that has already disconnected",
        ["Cancelled: etcdserver: request canceled"] = "returned only to a client that has already disconnected",
        ["DeadlineExceeded: etcdserver: context deadline exceeded"] =
            "the client enforces its own deadline and reports the error locally",
        ["FailedPrecondition: etcdserver: member ID already exist"] = "new members get random IDs",
        ["FailedPrecondition: etcdserver: cluster ID mismatch"] = "etcd defines this error but never returns it",
        ["FailedPrecondition: etcdserver: not capable"] = "applies only to clusters with members older than etcd 3.0",
        ["FailedPrecondition: etcdserver: cluster version not found during downgrade"] =
            "no downgrade target is valid, because the feature level decides about a rollback",
        ["FailedPrecondition: etcdserver: cluster has a downgrade job in progress"] = "a downgrade is never started",
        ["Unavailable: etcdserver: leader changed"] =
            "reads continue under the next leader; ReplicaTests covers a read that times out during the change",
        ["Unavailable: etcdserver: request timed out, waiting for the applied index took too long"] =
            "confirmed entries are applied before the response is sent, so there is no second wait",
        ["Unavailable: etcdserver: request timed out, possibly due to connection lost"] =
            "requires a connection to the leader that fails while it carries the request and recovers before an"
            + " election; see ConnectionLossTests",
    };
}
