namespace Store.State.Replicas;

/// <summary>
/// The health of a member's state machine. The member votes and acknowledges entries in every condition, because its
/// log is intact.
/// </summary>
public enum StateCondition
{
    Healthy,

    /// <summary>
    /// Some files are corrupt, and either there is no healthy leader or the last rebuild attempt failed. The member
    /// applies entries and serves all requests that do not need the corrupt data.
    /// </summary>
    Degraded,

    /// <summary>
    /// The member is degraded and cannot apply the next entry, because doing so requires reading corrupt data. Only
    /// serializable reads are served.
    /// </summary>
    Halted,

    /// <summary>The member is waiting for a snapshot from a healthy member and serves no requests.</summary>
    Rebuilding,
}
