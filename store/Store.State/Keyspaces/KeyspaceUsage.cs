using System.Buffers.Binary;
using Store.State.Leases;
using Store.State.Mvcc;

namespace Store.State.Keyspaces;

/// <summary>
/// What a tenant currently stores. For the keys outside all tenants, only <paramref name="History"/> is tracked.
/// </summary>
/// <param name="KeyValueBytes">The size of the current keys and values. See <see cref="SpaceUsage"/>.</param>
/// <param name="IndexBytes">The memory that the current keys use in the index.</param>
public readonly record struct KeyspaceUsage(
    long Keys,
    long KeyValueBytes,
    long IndexBytes,
    long Leases,
    HistoryLedger History
)
{
    const int Numbers = 6;

    public static KeyspaceUsage Empty { get; } = new(0, 0, 0, 0, HistoryLedger.Empty);

    /// <summary>The bytes that count toward the tenant's quota.</summary>
    public long Bytes => KeyValueBytes + Leases * LeaseTable.Cost;

    /// <summary>The number of keys that the running or most recent operation has changed.</summary>
    public long OperationChanges { get; init; }

    /// <summary>The <see cref="Bytes"/> at which the tenant's latest overdraft began. See <c>TenantQuota</c>.</summary>
    internal long OverdraftStart { get; init; }

    /// <summary>The memory that trimming history cannot free, in bytes.</summary>
    public long ResidentBytes => IndexBytes + Leases * ResidentCost.Lease;

    /// <summary>Returns the <see cref="Bytes"/> of a tenant that has only the content of an import.</summary>
    public static long BytesOf(Protocol.Tenants.TenantImportStart import, bool isRoleTenant) =>
        import.Bytes
        + import.Keys * SpaceUsage.CostOf(isRoleTenant ? 0 : Keyspace.PrefixBytes, 0)
        + import.Leases * LeaseTable.Cost;

    /// <summary>Returns the <see cref="ResidentBytes"/> of a tenant that has only the content of an import.</summary>
    public static long ResidentBytesOf(Protocol.Tenants.TenantImportStart import, bool isRoleTenant) =>
        import.MemoryBytes + import.Keys * (isRoleTenant ? 0 : Keyspace.PrefixBytes);

    /// <summary>Adds or subtracts a live key.</summary>
    internal KeyspaceUsage Count(int sign, int keyBytes, in KeyChange change) =>
        this with
        {
            Keys = Keys + sign,
            KeyValueBytes = KeyValueBytes + sign * SpaceUsage.CostOf(keyBytes, change.ValueBytes),
            IndexBytes = IndexBytes + sign * ResidentCost.ForKey(keyBytes, 0, change),
        };

    internal byte[] Encode()
    {
        Span<byte> bytes = stackalloc byte[Numbers * sizeof(long)];
        ReadOnlySpan<long> numbers = [Keys, KeyValueBytes, IndexBytes, Leases, OperationChanges, OverdraftStart];
        for (var i = 0; i < Numbers; i++)
            BinaryPrimitives.WriteInt64BigEndian(bytes[(i * sizeof(long))..], numbers[i]);
        return [.. bytes, .. History.Encode()];
    }

    internal static KeyspaceUsage Decode(byte[] row)
    {
        long Number(int i) => BinaryPrimitives.ReadInt64BigEndian(row.AsSpan(i * sizeof(long)));
        var history = HistoryLedger.Decode(row.AsSpan(Numbers * sizeof(long)));
        return new(Number(0), Number(1), Number(2), Number(3), history)
        {
            OperationChanges = Number(4),
            OverdraftStart = Number(5),
        };
    }
}
