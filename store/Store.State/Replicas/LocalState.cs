using Store.Raft;
using Store.Raft.Log;
using Store.State.StateMachines;
using Store.State.Views;

namespace Store.State.Replicas;

/// <summary>
/// Holds the member's current state machine. A snapshot replaces the state machine, so the parts of a replica refer to
/// it only through this class.
/// </summary>
sealed class LocalState(StateMachine initial)
{
    /// <summary>The snapshot that the host is installing, or <c>null</c> if there is none.</summary>
    SnapshotMetadata? restoring;

    public StateMachine Machine { get; private set; } = initial;

    public StateView View => Machine.View;

    public LogIndex Applied => Machine.Applied;

    public bool IsRestoring => restoring is not null;

    /// <summary>
    /// Whether the state machine failed in the middle of a batch or could not be loaded. If so, the state must be
    /// replaced before any more entries can be applied.
    /// </summary>
    public bool IsHalted { get; private set; }

    public bool IsCorrupt => IsHalted || Machine.IsCorrupt;

    public void Halt() => IsHalted = true;

    public void BeginRestore(SnapshotMetadata snapshot) => restoring = snapshot;

    public void CompleteRestore(StateMachine restored)
    {
        Invariant.Require(restoring is not null && restored.Applied == restoring.Index);
        Machine.ReplaceWith(restored);
        Machine = restored;
        restoring = null;
        IsHalted = false;
    }
}
