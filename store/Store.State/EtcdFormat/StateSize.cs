using Store.Protocol;
using Store.State.Engine;
using Store.State.Leases;
using Store.State.Mvcc;

namespace Store.State.EtcdFormat;

/// <summary>The size of a state, measured without loading it. Users and roles are not counted.</summary>
/// <param name="MemoryBytes">See <see cref="Views.StateView.ResidentBytes"/>.</param>
/// <param name="DataBytes">See <see cref="Views.StateView.LiveBytes"/>.</param>
public readonly record struct StateSize(long MemoryBytes, long DataBytes)
{
    /// <summary>The index that is enough to estimate how well the keys compress.</summary>
    const long SampleIndexBytes = 16 << 20;

    /// <summary>The level whose limits <see cref="MemoryBytes"/> counts toward.</summary>
    public uint FeatureLevel { get; init; } = FeatureLevels.Newest;

    /// <summary>Measures the state that a restore of a backend would create.</summary>
    /// <param name="read">Returns the pairs of a bucket in order.</param>
    /// <param name="maxIndexBytes">The memory of the key index, beyond which the result is an estimate.</param>
    public static StateSize Of(
        Func<string, IEnumerable<BackendPair>> read,
        bool markCompacted,
        long maxIndexBytes = SampleIndexBytes
    )
    {
        var meter = new Meter(markCompacted ? long.MaxValue : BackendRows.CompactedRevision(read), maxIndexBytes);
        foreach (var (id, tombstone, value) in BackendRows.Changes(read(BackendKeys.Key)))
            if (!value.IsEmpty)
                meter.Add(id, BackendRows.Fields(id, tombstone, value.Span), tombstone);
        return meter.Total(leases: read(BackendKeys.Lease).Count(), LevelOf(read));
    }

    public static StateSize Of(IKeyValueEngine engine)
    {
        var stored = StateMetadata.FromRow(engine.Get(Table.Meta, MetaKeys.Applied));
        var meter = new Meter(stored.Compacted, SampleIndexBytes);
        foreach (var (key, value) in engine.Scan(Table.Revisions, default, to: null))
        {
            var row = Row.Checked(value);
            meter.Add(Row.ReadKey(key), Row.Fields(row), Row.IsTombstone(row));
        }
        var leases = engine.Scan(Table.Meta, MetaKeys.Leases, MetaKeys.EndOf(MetaKeys.Leases)).Count();
        return meter.Total(leases, stored.FeatureLevel);
    }

    /// <summary>A restored cluster keeps the level of its backup, but data from etcd starts a new cluster.</summary>
    internal static uint LevelOf(Func<string, IEnumerable<BackendPair>> read) =>
        BackendRows.Meta(read(BackendKeys.Meta)) is (_, not null, var level) ? level : FeatureLevels.Newest;

    /// <summary>Returns the memory of an index together with the lease attachments of its keys.</summary>
    internal static KeyMemory MemoryOf(IndexBuilder index)
    {
        var attachments = new LeaseKeys();
        index.ForEach(entry =>
        {
            if (entry.Change.Lease != 0)
                attachments.Add(entry.Change.Lease, entry.Key);
        });
        var memory = index.Memory.WithAttachments(attachments.Bytes);
        attachments.Clear();
        return memory;
    }

    /// <summary>Samples all keys, and indexes the first ones.</summary>
    sealed class Meter(long compacted, long maxIndexBytes)
    {
        readonly KeySample sample = new(compacted);
        readonly IndexBuilder index = new(compacted);
        bool isPartial;

        public void Add(RowId id, in KeyValueFields fields, bool tombstone)
        {
            sample.Add(id, fields, tombstone);
            isPartial = isPartial || index.Memory.CountedBytes > maxIndexBytes;
            if (!isPartial)
                index.Add(fields.Key, MvccStore.ChangeOf(id, fields, tombstone));
        }

        public StateSize Total(int leases, uint level)
        {
            index.RemoveDeleted(long.MaxValue);
            var estimate = sample.Total(leases, index, level);
            return isPartial
                ? estimate
                : estimate with
                {
                    MemoryBytes = ResidentCost.ChargeAt(level, MemoryOf(index).ChargeAt(level), leases, authBytes: 0),
                };
        }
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
        public void AddIndexed(KeyEntry entry)
        {
            var (key, change, olderRevisions) = (entry.Key, entry.Change, entry.Older.Count);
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

        /// <param name="part">Some of the keys, which show how much of their nominal memory is charged.</param>
        public StateSize Total(int leases, IndexBuilder part, uint level)
        {
            var measured = MemoryOf(part);
            var ratio = (double)measured.ChargeAt(level) / Math.Max(1, measured.NominalBytes);
            var memory = keys.Values.Sum(key => key.Memory + (long)key.Revisions * ResidentCost.OlderRevision);
            return new StateSize(
                ResidentCost.ChargeAt(level, (long)((memory << halvings) * ratio), leases, authBytes: 0),
                (keys.Values.Sum(key => key.Data) << halvings) + (long)leases * LeaseTable.Cost
            )
            {
                FeatureLevel = level,
            };
        }
    }

    /// <param name="Memory">The memory of the latest revision.</param>
    /// <param name="Revisions">The number of older revisions.</param>
    /// <param name="Data">The quota bytes of all revisions.</param>
    readonly record struct KeySize(int Memory, int Revisions, long Data);
}
