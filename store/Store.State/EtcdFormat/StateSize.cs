using Store.State.Engine;
using Store.State.Leases;
using Store.State.Mvcc;

namespace Store.State.EtcdFormat;

/// <summary>The size of a state, measured without loading it. Users and roles are not counted.</summary>
/// <param name="MemoryBytes">See <see cref="Views.StateView.ResidentBytes"/>.</param>
/// <param name="DataBytes">See <see cref="Views.StateView.LiveBytes"/>.</param>
public readonly record struct StateSize(long MemoryBytes, long DataBytes)
{
    /// <summary>Measures the state that a restore of a backend would create.</summary>
    /// <inheritdoc cref="StateRestore.Run" path="/param[@name='read']"/>
    public static StateSize Of(Func<string, IEnumerable<BackendPair>> read, bool markCompacted)
    {
        var keys = new KeySample(markCompacted ? long.MaxValue : BackendRows.CompactedRevision(read));
        foreach (var (id, tombstone, value) in BackendRows.Changes(read(BackendKeys.Key)))
            if (!value.IsEmpty)
                keys.Add(id, BackendRows.Fields(id, tombstone, value.Span), tombstone);
        return keys.Total(leases: read(BackendKeys.Lease).Count());
    }

    public static StateSize Of(IKeyValueEngine engine)
    {
        var keys = new KeySample(StateMetadata.FromRow(engine.Get(Table.Meta, MetaKeys.Applied)).Compacted);
        foreach (var (key, value) in engine.Scan(Table.Revisions, default, to: null))
        {
            var row = Row.Checked(value);
            keys.Add(Row.ReadKey(key), Row.Fields(row), Row.IsTombstone(row));
        }
        return keys.Total(leases: engine.Scan(Table.Meta, MetaKeys.Leases, MetaKeys.EndOf(MetaKeys.Leases)).Count());
    }

    /// <summary>
    /// Adds up the changes of each key by its hash. To bound its own memory, it halves the range of hashes that it
    /// tracks whenever there are too many, and scales the total accordingly.
    /// </summary>
    internal sealed class KeySample(long compacted)
    {
        const int MaxKeys = 300_000;

        readonly Dictionary<ulong, KeySize> keys = [];
        int halvings;

        ulong MaxHash => ulong.MaxValue >> halvings;

        public void Add(RowId id, in KeyValueFields fields, bool tombstone)
        {
            var hash = AppliedBatch.Fold(0, fields.Key);
            if (hash > MaxHash)
                return;
            var keepsOlder = keys.Remove(hash, out var older) && id.Main.Value > compacted;
            if (tombstone && !keepsOlder)
                return;
            var data = tombstone ? 0 : SpaceUsage.CostOf(fields.Key.Length, fields.Value.Length);
            var memory = (int)ResidentCost.ForLiveKey(fields.Key.Length, fields.Lease);
            Set(hash, keepsOlder ? new(memory, older.Revisions + 1, older.Data + data) : new(memory, 0, data));
        }

        /// <summary>Adds a key whose earlier changes were tracked elsewhere. Their data is not counted.</summary>
        public void AddIndexed(ReadOnlySpan<byte> key, KeyChange change, int olderRevisions)
        {
            var hash = AppliedBatch.Fold(0, key);
            if (hash > MaxHash || (change.Tombstone && olderRevisions == 0))
                return;
            var data = change.Tombstone ? 0 : SpaceUsage.CostOf(key.Length, change.ValueBytes);
            Set(hash, new KeySize((int)ResidentCost.ForLiveKey(key.Length, change.Lease), olderRevisions, data));
        }

        void Set(ulong hash, KeySize size)
        {
            keys[hash] = size;
            if (keys.Count <= MaxKeys)
                return;
            halvings++;
            foreach (var dropped in keys.Keys.Where(each => each > MaxHash))
                keys.Remove(dropped);
        }

        public StateSize Total(int leases)
        {
            var memory = keys.Values.Sum(key => key.Memory + (long)key.Revisions * ResidentCost.OlderRevision);
            return new StateSize(
                ResidentCost.Total(memory << halvings, leases, authBytes: 0),
                (keys.Values.Sum(key => key.Data) << halvings) + (long)leases * LeaseTable.Cost
            );
        }
    }

    /// <param name="Memory">The memory of the latest revision.</param>
    /// <param name="Revisions">The number of older revisions.</param>
    /// <param name="Data">The quota bytes of all revisions.</param>
    readonly record struct KeySize(int Memory, int Revisions, long Data);
}
