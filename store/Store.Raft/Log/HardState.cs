namespace Store.Raft.Log;

/// <summary>
/// The state that must be durable before any message that depends on it is sent (Raft, figure 2, "persistent state").
/// </summary>
/// <param name="Commit">
/// The commit index, persisted so that a restarted member can apply committed entries immediately.
/// </param>
/// <param name="Recovering">Whether the member has lost log entries or its vote and has not completed recovery.</param>
public readonly record struct HardState(Term Term, NodeId VotedFor, LogIndex Commit, bool Recovering = false);
