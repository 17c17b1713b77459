namespace Store.Rpc.Calls;

/// <summary>The yes-or-no columns of the method table. Each flag names the stage that reads it.</summary>
[Flags]
public enum MethodTraits
{
    None = 0,

    /// <summary>Authorization: the request may become a log entry, so --max-request-bytes applies.</summary>
    Writes = 1 << 0,

    /// <summary>Preconditions: learners serve every request of the method.</summary>
    OnLearners = 1 << 1,

    /// <summary>Preconditions: a member serves it while its corrupt state is rebuilt. It must not read keys.</summary>
    WhileRebuilding = 1 << 2,

    /// <summary>Authentication and authorization: denials have the code Unknown, as in etcd's lock service.</summary>
    UntypedErrors = 1 << 3,

    /// <summary>Audit: lines name the affected users and roles, and successful calls are never rate limited.</summary>
    ManagesAuth = 1 << 4,

    /// <summary>Telemetry: recorded in etcd_server_request_duration_seconds, under the request type's name.</summary>
    Timed = 1 << 5,

    /// <summary>Telemetry: has a child span with the method's name in snake case, as in etcd.</summary>
    Traced = 1 << 6,

    /// <summary>Telemetry: not part of etcd's API, so it must not trigger alerts on the grpc_server metrics.</summary>
    Unmetered = 1 << 7,
}

/// <summary>How flow control treats a call.</summary>
public enum FlowClass
{
    /// <summary>Holds a permit of the request limiter until the response is sent.</summary>
    Limited,

    /// <summary>Takes no permit, so that a probe or a query to the backup agent does not queue behind
    /// requests.</summary>
    Exempt,

    /// <summary>Can block for hours, and the call that unblocks it must not queue behind it. It takes no permit; its
    /// handler takes one for each piece of work.</summary>
    LongRunning,
}

/// <summary>Which events of a method are written to the audit log.</summary>
public enum AuditPolicy
{
    /// <summary>The end of each call. A server stream also has a line when it is authorized.</summary>
    Call,

    /// <summary>The end of each call, and each request of a duplex stream that has an audit subject.</summary>
    EachRequest,

    None,
}
