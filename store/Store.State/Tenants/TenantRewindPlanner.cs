using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Mvccpb;
using Store.Protocol.Tenants;
using Store.State.History;
using Store.State.Keyspaces;
using Store.State.Leases;
using Store.State.Mvcc;
using Store.State.Requests;
using Store.State.Views;

namespace Store.State.Tenants;

/// <summary>
/// Decides how the restore of a tenant changes each key, and adds up the result. Unlike the restore of a key range, it
/// includes pods and keys with leases, because the tenant's clients list everything again afterward.
/// </summary>
/// <param name="leases">The tenant's current leases.</param>
public sealed class TenantRewindPlanner(Tenant tenant, KeyspaceUsage usage, IReadOnlySet<LeaseId> leases)
{
    const int PageKeys = 256,
        PageBytes = 1 << 20;

    readonly ByteString compactionKey = tenant.Keyspace.ToStored(ByteString.CopyFrom(KubernetesKey.CompactRevision));

    /// <summary>The totals of the keys that have been planned so far.</summary>
    public TenantRestorePlan Totals { get; } = new() { UsedBytes = usage.Bytes };

    /// <summary>An upper bound for the bytes by which the tenant grows at any time during the restore.</summary>
    public long GrowthBytes { get; private set; }

    /// <summary>The memory of the keys that the restore recreates.</summary>
    public long GrowthMemoryBytes { get; private set; }

    /// <summary>The size of the largest key, together with its value, that the restore writes.</summary>
    public long LargestBytes { get; private set; }

    /// <summary>
    /// Returns the first keys of a span that were written after a revision, with their versions at that revision and
    /// now. The size of the result is bounded, and it is empty only if there are no such keys.
    /// </summary>
    /// <param name="revision">A revision at or above the span's history floor, or 0 to list the current keys.</param>
    public static List<KeyVersions> ChangedSince(PinnedView view, KeySpan keys, long revision)
    {
        var reader = view.RetainedReader;
        var scanner = new ChangedKeyScanner(reader, keys.From.Memory, keys.RangeEnd.Memory, revision, reader.Current);
        var page = new List<KeyVersions>();
        var bytes = 0L;
        foreach (var key in scanner.Next(PageKeys).TakeWhile(_ => bytes < PageBytes))
            page.Add(new(key.Existed ? Load(key, key.Before) : null, key.Exists ? Load(key, key.After) : null));
        return page;

        KeyValue Load(ChangedKey key, RowId id)
        {
            var row = reader.LoadPinned(key.Entry.Found(id));
            bytes += row.Length;
            return Responses.KeyValueOf(row);
        }
    }

    /// <summary>Plans one key, and returns whether it must change.</summary>
    /// <param name="put">The version to write, or <c>null</c> if the key must be deleted.</param>
    public bool Plan(KeyVersions key, out PutRequest? put)
    {
        put = null;
        var (old, current) = key;
        if (key.Key == compactionKey || (!key.Differs && old!.Lease == current!.Lease))
            return false;
        if (old is { Lease: not 0 } && !leases.Contains(new(old.Lease)))
        {
            Totals.Expired++;
            old = null;
        }
        var growth = CostOf(old) - CostOf(current);
        Totals.UsedBytes += growth;
        GrowthBytes += Math.Max(0, growth);
        if (old is null)
        {
            Totals.Deleted += current is null ? 0 : 1;
            return current is not null;
        }
        if (current is null)
        {
            Totals.Recreated++;
            GrowthMemoryBytes += ResidentCost.ForLiveKey(old.Key.Length, old.Lease);
        }
        else
            Totals.Changed++;
        LargestBytes = Math.Max(LargestBytes, tenant.Keyspace.ToClient(old.Key).Length + old.Value.Length);
        put = new()
        {
            Key = old.Key,
            Value = old.Value,
            Lease = old.Lease,
        };
        return true;
    }

    static long CostOf(KeyValue? version) =>
        version is null ? 0 : SpaceUsage.CostOf(version.Key.Length, version.Value.Length);
}
