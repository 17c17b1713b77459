using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Store.Raft;
using Store.State.Engine;
using Store.State.Mvcc;

namespace Store.State.Leases;

/// <summary>
/// Stores the replicated state of all leases: their IDs, TTLs and attached keys. Attachments are not persisted because
/// they can be derived from the keys.
/// </summary>
sealed class LeaseTable(AppliedBatch batch)
{
    /// <summary>The quota cost of one lease, which equals the overhead of one key without a value.</summary>
    public static readonly int Cost = SpaceUsage.CostOf(0, 0);

    const int RowBytes = 21;
    const byte Format = 1;

    static readonly Comparer<Slot> ById = Comparer<Slot>.Create(static (a, b) => a.Id.CompareTo(b.Id));

    /// <summary>
    /// The leases. A SortedSet is used because a SortedDictionary cannot be enumerated from a given ID.
    /// </summary>
    readonly SortedSet<Slot> leases = new(ById);
    readonly Dictionary<uint, SortedSet<LeaseId>> byTenant = [];
    readonly LeaseKeys attachments = new();

    public int Count => leases.Count;

    /// <summary>
    /// The quota bytes used by leases. Leases count toward the quota, because any user can grant them and each lease
    /// uses memory on every member.
    /// </summary>
    public long LiveBytes => (long)Count * Cost;

    /// <summary>The memory of the attached keys. They must be detached when their lease is removed.</summary>
    public long AttachmentBytes => attachments.Bytes;

    /// <summary>A hash of all IDs and granted TTLs, which shows whether a standby's list is still current.</summary>
    public ulong Digest { get; private set; } = 1;

    /// <summary>The lease whose keys are being deleted in slices. It has already been removed from the table.</summary>
    public LeaseInfo? Revoking
    {
        get;
        set
        {
            field = value;
            value?.Keys = attachments;
        }
    }

    /// <summary>All leases, ordered by ID.</summary>
    public IEnumerable<LeaseInfo> All => leases.Select(slot => slot.Lease!);

    /// <summary>Returns the leases whose ID is at least <paramref name="first"/>, in order.</summary>
    public IEnumerable<LeaseInfo> From(LeaseId first) =>
        leases.GetViewBetween(new(first), new(new(long.MaxValue))).Select(slot => slot.Lease!);

    public bool Contains(LeaseId id) => leases.Contains(new(id));

    public LeaseInfo? Find(LeaseId id) => leases.TryGetValue(new(id), out var slot) ? slot.Lease : null;

    public void Restore(IKeyValueEngine engine)
    {
        foreach (var lease in Read(engine.Scan(Table.Meta, MetaKeys.Leases, MetaKeys.EndOf(MetaKeys.Leases))))
            Add(lease);
    }

    /// <summary>Returns the IDs of a tenant's leases in order. The collection is not copied.</summary>
    public IReadOnlyCollection<LeaseId> OwnedBy(uint tenant) =>
        byTenant.TryGetValue(tenant, out var owned) ? owned : [];

    bool Add(LeaseInfo lease)
    {
        if (!leases.Add(new(lease.Id, lease)))
            return false;
        lease.Keys = attachments;
        Digest += HashOf(lease);
        if (lease.Tenant != 0)
            (CollectionsMarshal.GetValueRefOrAddDefault(byTenant, lease.Tenant, out _) ??= []).Add(lease.Id);
        return true;
    }

    /// <summary>Decodes lease rows. The returned leases have no attached keys.</summary>
    public static IEnumerable<LeaseInfo> Read(IEnumerable<EngineRow> rows)
    {
        foreach (var (key, value) in rows)
        {
            if (value.Length == 0 || value[0] != Format)
                throw new StateFormatException(value.Length == 0 ? (byte)0 : value[0], Format);
            Invariant.Require(value.Length == RowBytes);
            yield return new(
                new((long)MetaKeys.ReadNumber(key)),
                BinaryPrimitives.ReadInt64BigEndian(value.AsSpan(1)),
                BinaryPrimitives.ReadInt64BigEndian(value.AsSpan(9))
            )
            {
                Tenant = BinaryPrimitives.ReadUInt32BigEndian(value.AsSpan(17)),
            };
        }
    }

    /// <summary>Adds a lease. Returns <c>LeaseExists</c> if the ID is already in use.</summary>
    public StoreError Grant(LeaseId id, long grantedSeconds, uint tenant)
    {
        var lease = new LeaseInfo(id, grantedSeconds, remainingSeconds: 0) { Tenant = tenant };
        if (!Add(lease))
            return StoreError.LeaseExists;
        Save(batch, lease);
        return StoreError.None;
    }

    public void Remove(LeaseId id)
    {
        if (Find(id) is { } lease)
        {
            leases.Remove(new(id));
            Digest -= HashOf(lease);
            if (byTenant.TryGetValue(lease.Tenant, out var owned) && owned.Remove(id) && owned.Count == 0)
                byTenant.Remove(lease.Tenant);
        }
        batch.Delete(Table.Meta, MetaKeys.Lease(id.Value));
    }

    /// <summary>
    /// Records the remaining TTL of a lease. Unknown IDs are ignored because the lease may have been revoked in the
    /// meantime.
    /// </summary>
    public void Checkpoint(LeaseId id, long remainingSeconds)
    {
        if (Find(id) is not { } lease || lease.RemainingSeconds == remainingSeconds)
            return;
        lease.RemainingSeconds = remainingSeconds;
        Save(batch, lease);
    }

    public void Attach(LeaseId id, ReadOnlySpan<byte> key) => FindWithKeys(id)?.Attach(key);

    public void Detach(LeaseId id, ReadOnlySpan<byte> key) => FindWithKeys(id)?.Detach(key);

    LeaseInfo? FindWithKeys(LeaseId id) => Revoking?.Id == id ? Revoking : Find(id);

    public static void Save(AppliedBatch batch, LeaseInfo lease)
    {
        var row = new byte[RowBytes];
        row[0] = Format;
        BinaryPrimitives.WriteInt64BigEndian(row.AsSpan(1), lease.GrantedSeconds);
        BinaryPrimitives.WriteInt64BigEndian(row.AsSpan(9), lease.RemainingSeconds);
        BinaryPrimitives.WriteUInt32BigEndian(row.AsSpan(17), lease.Tenant);
        batch.Put(Table.Meta, MetaKeys.Lease(lease.Id.Value), row);
    }

    static ulong HashOf(LeaseInfo lease) =>
        AppliedBatch.Fold(0, MemoryMarshal.AsBytes<long>([lease.Id.Value, lease.GrantedSeconds, lease.Tenant]));

    /// <summary>An entry in the lease set.</summary>
    /// <param name="Lease">The lease, or <c>null</c> if the slot is used only as a search key.</param>
    readonly record struct Slot(LeaseId Id, LeaseInfo? Lease = null);
}
