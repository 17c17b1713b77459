using Store.Raft;

namespace Store.State;

/// <content>Snapshots: what a copy of the engine stands for, and how it replaces this state.</content>
public sealed partial class StateMachine
{
    /// <summary>The other state takes the place of this one, whose engine may be closed from now on. Readers that find
    /// it closed go on with the other state.</summary>
    public void GiveWayTo(StateMachine next) => published.GiveWayTo(next.published);

    /// <summary>The point in the log that the engine's rows are the state of, read without opening it: for a checkpoint
    /// made beside the writer.</summary>
    public static SnapshotMetadata PointOf(IKeyValueEngine engine)
    {
        var applied = StateMetadata.Of(engine.Get(Table.Meta, MetaKeys.Applied));
        var members = new ClusterTable(new());
        members.Restore(engine);
        return new(new(applied.Index), new(applied.Term), members.Config);
    }

    /// <summary>The same of a copy that somebody else has made, with all that <see cref="Open"/> reads but for the
    /// keys, which may be very many. Throws what that would throw.</summary>
    public static SnapshotMetadata CheckedPointOf(IKeyValueEngine engine)
    {
        var batch = new AppliedBatch();
        new AuthTable(batch).Restore(engine);
        new LeaseTable(batch).Restore(engine);
        return PointOf(engine);
    }
}
