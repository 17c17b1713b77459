using System.Buffers.Binary;
using Store.Raft;

namespace Store.State;

/// <summary>
/// The replicated part of leases: which there are, with which time to live, and which keys hang on them.
/// Attachments are not stored; they follow from the keys.
/// </summary>
sealed class LeaseTable(AppliedBatch batch)
{
    /// <summary>Of quota, for each: as much as a key without a value.</summary>
    public static readonly int Cost = SpaceUsage.CostOf(0, 0);

    const int RowBytes = 17;
    const byte Format = 1;

    static readonly Comparer<Slot> ById = Comparer<Slot>.Create(static (a, b) => a.Id.CompareTo(b.Id));

    /// <summary>A set, because a SortedDictionary cannot be walked from an id on.</summary>
    readonly SortedSet<Slot> leases = new(ById);

    public int Count => leases.Count;

    /// <summary>What the quota counts for them: every user may grant leases, and each takes memory on all
    /// members.</summary>
    public long LiveBytes => (long)Count * Cost;

    public LargeLeases Crowded { get; private set; } = LargeLeases.None;

    /// <summary>In order of their ids.</summary>
    public IEnumerable<LeaseInfo> All => leases.Select(slot => slot.Lease!);

    /// <summary>Those with this id or a higher one, in order.</summary>
    public IEnumerable<LeaseInfo> From(LeaseId first) =>
        leases.GetViewBetween(new(first), new(new(long.MaxValue))).Select(slot => slot.Lease!);

    public bool Contains(LeaseId id) => leases.Contains(new(id));

    public LeaseInfo? Find(LeaseId id) => leases.TryGetValue(new(id), out var slot) ? slot.Lease : null;

    public void Restore(IKeyValueEngine engine)
    {
        foreach (var lease in Read(engine.Scan(Table.Meta, MetaKeys.Leases, MetaKeys.EndOf(MetaKeys.Leases))))
            leases.Add(new(lease.Id, lease));
    }

    /// <summary>The leases of these rows, without their keys.</summary>
    public static IEnumerable<LeaseInfo> Read(IEnumerable<EngineRow> rows)
    {
        foreach (var (key, value) in rows)
        {
            if (value.Length == 0 || value[0] != Format)
                throw new StateFormatException(value.Length == 0 ? (byte)0 : value[0], Format);
            Invariant.Require(value.Length == RowBytes);
            yield return new(
                new((long)MetaKeys.NumberIn(key)),
                BinaryPrimitives.ReadInt64BigEndian(value.AsSpan(1)),
                BinaryPrimitives.ReadInt64BigEndian(value.AsSpan(9))
            );
        }
    }

    /// <summary>LeaseExists.</summary>
    public StoreError Grant(LeaseId id, long grantedSeconds)
    {
        var lease = new LeaseInfo(id, grantedSeconds, remainingSeconds: 0);
        if (!leases.Add(new(id, lease)))
            return StoreError.LeaseExists;
        Save(batch, lease);
        return StoreError.None;
    }

    public void Remove(LeaseId id)
    {
        if (Find(id) is { } lease)
        {
            leases.Remove(new(id));
            Crowded = Crowded.Without(lease);
        }
        batch.Delete(Table.Meta, MetaKeys.Lease(id));
    }

    /// <summary>Unknown leases were revoked meanwhile.</summary>
    public void Checkpoint(LeaseId id, long remainingSeconds)
    {
        if (Find(id) is not { } lease || lease.RemainingSeconds == remainingSeconds)
            return;
        lease.RemainingSeconds = remainingSeconds;
        Save(batch, lease);
    }

    public void Attach(LeaseId id, byte[] key)
    {
        if (Find(id) is not { } lease)
            return;
        lease.Attach(key);
        if (lease.KeyCount == LargeLeases.KeysMin)
            Crowded = Crowded.With(lease);
    }

    public void Detach(LeaseId id, byte[] key) => Find(id)?.Detach(key);

    public static void Save(AppliedBatch batch, LeaseInfo lease)
    {
        var row = new byte[RowBytes];
        row[0] = Format;
        BinaryPrimitives.WriteInt64BigEndian(row.AsSpan(1), lease.GrantedSeconds);
        BinaryPrimitives.WriteInt64BigEndian(row.AsSpan(9), lease.RemainingSeconds);
        batch.Put(Table.Meta, MetaKeys.Lease(lease.Id), row);
    }

    /// <param name="Lease">Null in a slot that is only searched for.</param>
    readonly record struct Slot(LeaseId Id, LeaseInfo? Lease = null);
}
