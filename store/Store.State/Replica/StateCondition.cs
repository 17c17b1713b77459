namespace Store.State;

/// <summary>What a member's state can be used for. In every condition the member votes and acknowledges entries,
/// because its log is intact.</summary>
public enum StateCondition
{
    Healthy,

    /// <summary>Files are corrupt and there is no healthy leader or the last rebuild attempt has failed. The member
    /// applies entries and serves every request that does not need the corrupt data.</summary>
    Degraded,

    /// <summary>Like <see cref="Degraded"/>, but the next entry needs corrupt data. Only serializable reads are served.
    /// </summary>
    Halted,

    /// <summary>The member waits for the state of a healthy member, and serves nothing.</summary>
    Rebuilding,
}
