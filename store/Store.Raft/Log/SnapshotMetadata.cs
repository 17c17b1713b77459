using Store.Raft.Membership;

namespace Store.Raft.Log;

/// <summary>
/// Identifies the log position that a state machine snapshot covers (Raft §7). The snapshot data is transferred outside
/// the Raft core.
/// </summary>
public sealed record SnapshotMetadata(LogIndex Index, Term Term, MembershipConfig Config);
