using Store.Raft.Log;
using Store.State.Auth;
using Store.State.Engine;
using Store.State.Leases;
using Store.State.Membership;
using Store.State.Mvcc;

namespace Store.State.StateMachines;

/// <content>Reads snapshot metadata and switches to the new state after a snapshot is installed.</content>
public sealed partial class StateMachine
{
    /// <summary>
    /// Replaces this state with <paramref name="next"/>, after which this state's engine may be closed. Readers that
    /// find the engine closed retry against the new state.
    /// </summary>
    public void ReplaceWith(StateMachine next) => published.ReplaceWith(next.published);

    /// <summary>
    /// Reads the log position and membership that are stored in the engine, without opening the state machine. This
    /// method is used for checkpoints that are created while the writer is running.
    /// </summary>
    public static SnapshotMetadata ReadSnapshotMetadata(IKeyValueEngine engine)
    {
        var applied = StateMetadata.FromRow(engine.Get(Table.Meta, MetaKeys.Applied));
        var members = new ClusterTable(new());
        members.Restore(engine);
        return new(new(applied.Index), new(applied.Term), members.Config);
    }

    /// <summary>
    /// Reads and validates the metadata of a snapshot from an external source. This method validates the same data as
    /// <see cref="Open"/> and throws the same exceptions. The keys are not validated, because there can be very many of
    /// them.
    /// </summary>
    public static SnapshotMetadata ValidateSnapshot(IKeyValueEngine engine)
    {
        var batch = new AppliedBatch();
        new AuthTable(batch).Restore(engine);
        new LeaseTable(batch).Restore(engine);
        return ReadSnapshotMetadata(engine);
    }
}
