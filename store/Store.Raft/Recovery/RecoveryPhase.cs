namespace Store.Raft.Recovery;

/// <summary>
/// The recovery progress of a member that has lost log entries or its vote. The numeric values are exported as a
/// metric.
/// </summary>
public enum RecoveryPhase
{
    None = 0,

    /// <summary>
    /// The member is waiting for responses from a quorum of intact voters and does not participate in consensus.
    /// </summary>
    WaitingForQuorum = 1,

    /// <summary>
    /// The member has resumed replication but does not campaign. It votes for a candidate only if the candidate's log
    /// contains every entry that the member may have acknowledged before the data loss.
    /// </summary>
    CatchingUp = 2,
}
