using Store.Raft;
using Store.Raft.Log;
using Store.State.Auth;
using Store.State.Engine;
using Store.State.Leases;
using Store.State.Membership;
using Store.State.Mvcc;

namespace Store.State.StateMachines;

/// <summary>Reads the metadata of a state from its engine, without opening the state machine.</summary>
public static class StoredMetadata
{
    /// <summary>
    /// Reads the log position and the membership. This method is used for checkpoints that are created while the writer
    /// is running.
    /// </summary>
    public static SnapshotMetadata Read(IKeyValueEngine engine)
    {
        var applied = StateMetadata.FromRow(engine.Get(Table.Meta, MetaKeys.Applied));
        var members = new ClusterTable(new AppliedBatch());
        members.Restore(engine);
        return new(new LogIndex(applied.Index), new Term(applied.Term), members.Config);
    }

    /// <summary>
    /// Reads and validates the metadata of a snapshot from an external source. This method validates the same data as
    /// <see cref="StateMachine.Open"/> and throws the same exceptions. The keys are not validated, because there can be
    /// very many of them.
    /// </summary>
    public static SnapshotMetadata ReadAndValidate(IKeyValueEngine engine)
    {
        var batch = new AppliedBatch();
        new AuthTable(batch).Restore(engine);
        new LeaseTable(batch).Restore(engine);
        return Read(engine);
    }
}
