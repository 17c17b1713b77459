using System.Collections.Immutable;
using Store.State.Engine;
using Store.State.Keyspaces;
using Store.State.Membership;
using Store.State.Mvcc;

namespace Store.State.StateMachines;

/// <content>Discards the keys and leases when a standby begins to copy its source.</content>
public sealed partial class StateMachine
{
    /// <summary>
    /// Writes the current batch together with the deletion of all data, and reopens the state. Users stay until the
    /// copy replaces them, so that authentication is never disabled in between.
    /// </summary>
    void Reset()
    {
        var empty = StateMetadata.New with
        {
            Index = Applied.Value,
            Term = AppliedTerm.Value,
            RejectedCost = quota.RejectedCost,
            Hash = batch.Hash,
        };
        // Readers must have a state to retry with before the rows of their views disappear.
        var (next, never) = (CreateSources(), RevisionMap.Uniform(RevisionMap.Never));
        next.Latest = new(next, new KeyIndex().Freeze(), empty, never, cluster.View, auth.View)
        {
            HistoryFloors = never,
            Usage = ImmutableDictionary<uint, KeyspaceUsage>.Empty,
            Replication = replication.View,
        };
        published.ReplaceWith(next);
        published.Engine.Revoke();

        batch.Writes.DeleteRange(Table.Revisions, Row.EngineKey(RowId.None), Row.EngineKey(new(new(long.MaxValue), 0)));
        foreach (var kind in MetaKeys.Data)
            batch.Writes.DeleteRange(Table.Meta, kind, MetaKeys.EndOf(kind));
        batch.Writes.Put(
            Table.Meta,
            MetaKeys.Applied,
            empty.Encode(StateFormat.ForClusterVersion(ClusterVersions.Parse(cluster.View.Version)))
        );
        engine.Write(batch.Writes);
        batch.Writes.Clear();
        Load(next);
    }
}
