using Store.Protocol.History;
using Store.Protocol.Mvccpb;
using Store.Protocol.Replicated;
using Store.State;

namespace Store.Simulation;

/// <summary>Applies root's restores of keys outside all tenants to the model.</summary>
sealed class ModelKeyUndo(ModelStore store, ModelTenants tenants)
{
    public StoreError Apply(Restore restore, RestoreTotals totals)
    {
        if (restore.ToRevision < tenants.Regions[0].Floor)
            return StoreError.Compacted;
        if (restore.ToRevision > store.Revision)
            return StoreError.FutureRevision;
        var old = store.At(restore.ToRevision);
        var written = old
            .Keys.Union(store.Live.Keys)
            .Where(key => ModelStore.InRange(key, restore.Key, restore.RangeEnd))
            .Order(StringComparer.Ordinal)
            .Where(key => IsRestored(restore, totals, old.GetValueOrDefault(key), store.Live.GetValueOrDefault(key)))
            .ToList();
        if (restore.PlannedRevision != 0 && written.Exists(key => LastChangeOf(key) > restore.PlannedRevision))
            return StoreError.PlanOutdated;
        if (written.Count > 0)
            store.Revision++;
        foreach (var key in written)
        {
            if (old.TryGetValue(key, out var before))
                store.Set(new() { Key = before.Key, Value = before.Value });
            else
                store.Remove(key);
        }
        return StoreError.None;
    }

    /// <summary>Returns whether the restore writes a key, and counts the key in the totals.</summary>
    static bool IsRestored(Restore restore, RestoreTotals totals, KeyValue? before, KeyValue? now)
    {
        if (Equals(before, now))
            return false;
        var writes = totals.Recreated + totals.Changed + totals.Deleted;
        if (before is { Lease: not 0 } || now is { Lease: not 0 })
            totals.Leased++;
        else if (now is null)
            totals.Recreated++;
        else if (before is not null)
            totals.Changed += before.Value == now.Value ? 0 : 1;
        else if (restore.DeleteNew)
            totals.Deleted++;
        else
            totals.Kept++;
        return totals.Recreated + totals.Changed + totals.Deleted > writes;
    }

    long LastChangeOf(string key) => store.Events.Last(change => change.KeyValue.Key.ToStringUtf8() == key).Revision;
}
