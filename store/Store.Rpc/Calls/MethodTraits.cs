namespace Store.Rpc.Calls;

/// <summary>The Boolean properties of a method in the method table.</summary>
[Flags]
public enum MethodTraits
{
    None = 0,

    /// <summary>
    /// The request may be written to the Raft log, so the authorization stage enforces <c>--max-request-bytes</c>.
    /// </summary>
    Writes = 1 << 0,

    /// <summary>The method can be called on a learner, regardless of the request.</summary>
    OnLearners = 1 << 1,

    /// <summary>
    /// The method can be called while the member is being rebuilt or replays its log. It must not read keys.
    /// </summary>
    WithoutState = 1 << 2,

    /// <summary>
    /// Authentication and authorization errors have the status code Unknown, as in etcd's lock service.
    /// </summary>
    UntypedErrors = 1 << 3,

    /// <summary>
    /// The method manages authentication. Its audit events include the affected users and roles, and are never
    /// rate-limited if the call succeeds.
    /// </summary>
    ManagesAuth = 1 << 4,

    /// <summary>
    /// Calls are recorded in <c>etcd_server_request_duration_seconds</c> under the name of the request type.
    /// </summary>
    Timed = 1 << 5,

    /// <summary>Calls have a child span named after the method in snake case, as in etcd.</summary>
    Traced = 1 << 6,

    /// <summary>
    /// The method is excluded from the <c>grpc_server</c> metrics, because it is not part of the etcd API and must not
    /// trigger alerts that are based on those metrics.
    /// </summary>
    Unmetered = 1 << 7,

    /// <summary>A server stream that never completes, so a shutdown ends it at once, like a duplex stream.</summary>
    Endless = 1 << 8,
}

/// <summary>Specifies how flow control treats a call.</summary>
public enum FlowClass
{
    /// <summary>The call holds a permit from the request limiter until its response is sent.</summary>
    Limited,

    /// <summary>
    /// The call needs no permit, so that probes and backup agent queries do not queue behind other requests.
    /// </summary>
    Exempt,

    /// <summary>
    /// The call can block for hours, so it does not hold a permit. Otherwise, the request that would unblock the call
    /// could be queued behind it. The handler acquires a permit for each unit of work instead.
    /// </summary>
    LongRunning,
}

/// <summary>Specifies which events of a method are written to the audit log.</summary>
public enum AuditPolicy
{
    /// <summary>
    /// Records the completion of each call. For a server stream, also records when the call is authorized.
    /// </summary>
    Call,

    /// <summary>
    /// Records the completion of each call. For a duplex stream, also records each request that has an
    /// audit subject.
    /// </summary>
    EachRequest,

    None,
}
