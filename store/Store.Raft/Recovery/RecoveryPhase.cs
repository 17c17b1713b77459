namespace Store.Raft;

/// <summary>The progress of a member that has lost log entries or its vote. The numbers are exported as a
/// metric.</summary>
public enum RecoveryPhase
{
    None = 0,

    /// <summary>The member waits for responses from a quorum of intact voters and takes no part in consensus.</summary>
    WaitingForQuorum = 1,

    /// <summary>The member replicates again. It does not campaign, and it votes only for a candidate that has every
    /// entry that it may have acknowledged.</summary>
    CatchingUp = 2,
}
