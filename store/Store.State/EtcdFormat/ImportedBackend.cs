using System.Text;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Tenants;
using Store.State.History;
using Store.State.Keyspaces;
using Store.State.Leases;
using Store.State.Mvcc;

namespace Store.State.EtcdFormat;

/// <summary>
/// The current keys and leases of an etcd backend, to be imported into a tenant. The constructor validates every row
/// and throws <see cref="BackendFormatException"/> for invalid data. Keys are kept in memory, but values are not.
/// </summary>
public sealed class ImportedBackend
{
    readonly Func<string, IEnumerable<BackendPair>> read;
    readonly Dictionary<ByteString, (RowId Id, int Bytes, long Lease)> live = new(SeededHash.Comparer);
    readonly Dictionary<long, LeaseInfo> leases;

    /// <param name="read">
    /// Returns the pairs of a bucket in order, or an empty sequence if the bucket does not exist.
    /// </param>
    /// <param name="keys">The keys to import: a role tenant's prefix, or all keys.</param>
    public ImportedBackend(Func<string, IEnumerable<BackendPair>> read, KeySpan keys)
    {
        this.read = read;
        Revision = Math.Max(1, BackendRows.Meta(read(BackendKeys.Meta)).Compacted);
        foreach (var (id, tombstone, value) in BackendRows.Changes(read(BackendKeys.Key)))
        {
            Revision = Math.Max(Revision, id.Main.Value);
            if (!value.IsEmpty)
                Add(id, tombstone, BackendRows.Fields(id, tombstone, value.Span));
        }
        live.Remove(ByteString.CopyFrom(KubernetesKey.CompactRevision));
        SkippedKeys = live.Keys.Count(key => !keys.Contains(key.Span) && live.Remove(key));
        // In a snapshot that other clients share, a lease without any of the imported keys is not the tenant's.
        var used = live.Values.Select(key => key.Lease).ToHashSet(SeededHash.Comparer);
        leases = read(BackendKeys.Lease)
            .Select(BackendRows.Lease)
            .Where(lease => SkippedKeys == 0 || used.Contains(lease.Id.Value))
            .ToDictionary(lease => lease.Id.Value);
    }

    /// <summary>The revision of the backend.</summary>
    public long Revision { get; }

    public int Keys => live.Count;

    /// <summary>The number of current keys that are outside the imported span.</summary>
    public int SkippedKeys { get; }

    /// <summary>Whether the backend is a snapshot of a whole cluster that has tenants.</summary>
    public bool HasTenants =>
        read(BackendKeys.AuthRoles).Any(role => role.Key.Span.StartsWith(Encoding.UTF8.GetBytes(Tenant.RolePrefix)));

    /// <summary>The leases, which start again with their full TTL.</summary>
    public IEnumerable<LeaseGrantRequest> Leases =>
        leases.Values.Select(lease => new LeaseGrantRequest
        {
            ID = lease.Id.Value,
            TTL = Math.Max(1, lease.GrantedSeconds),
        });

    /// <summary>The keys, in the order in which they were last written.</summary>
    public IEnumerable<PutRequest> Puts =>
        BackendRows
            .Changes(read(BackendKeys.Key))
            .Where(row => !row.Tombstone && !row.Value.IsEmpty)
            .Select(row => PutOf(row.Id, row.Value.Span))
            .OfType<PutRequest>();

    /// <summary>Returns the first message of an import, with the size of the content.</summary>
    public TenantImportStart Describe(string tenant) =>
        new()
        {
            Name = tenant,
            Revision = Revision,
            Keys = Keys,
            Leases = leases.Count,
            Bytes = live.Values.Sum(key => (long)key.Bytes),
            LargestBytes = live.Values.Select(key => key.Bytes).DefaultIfEmpty().Max(),
            MemoryBytes = ResidentCost.Total(
                live.Sum(key => ResidentCost.ForLiveKey(key.Key.Length, key.Value.Lease)),
                leases.Count,
                authBytes: 0
            ),
        };

    void Add(RowId id, bool tombstone, in KeyValueFields fields)
    {
        if (tombstone)
            live.Remove(ByteString.CopyFrom(fields.Key));
        else
            live[ByteString.CopyFrom(fields.Key)] = (id, fields.Key.Length + fields.Value.Length, fields.Lease);
    }

    /// <summary>
    /// Returns <c>null</c> unless the row is current. As in etcd, a key whose lease is missing stays.
    /// </summary>
    PutRequest? PutOf(RowId id, ReadOnlySpan<byte> row)
    {
        var fields = BackendRows.Fields(id, tombstone: false, row);
        var key = ByteString.CopyFrom(fields.Key);
        return live.GetValueOrDefault(key).Id != id
            ? null
            : new()
            {
                Key = key,
                Value = ByteString.CopyFrom(fields.Value),
                Lease = leases.ContainsKey(fields.Lease) ? fields.Lease : 0,
            };
    }
}
