using Google.Protobuf;
using Store.Protocol.Mvccpb;
using Store.State.Mvcc;

namespace Store.Simulation;

/// <summary>Counts what each tenant owns in the model.</summary>
sealed class ModelUsage(ModelStore store)
{
    /// <summary>The quota cost of a lease, and of a key in addition to its bytes.</summary>
    public const long RowCost = 256;

    public (uint Id, long Keys, long Leases, long Bytes) Recount(ModelTenant tenant)
    {
        var (keys, owned) = (KeysOf(tenant), LeasesOf(tenant).Count);
        return (tenant.Id, keys.Count, owned, keys.Sum(key => Cost(key.Key, key.Value)) + owned * RowCost);
    }

    public static long Cost(ByteString key, ByteString value) => RowCost + key.Length + value.Length;

    public List<KeyValue> KeysOf(ModelTenant tenant) =>
        [.. store.Live.Values.Where(each => each.Key.Span.StartsWith(tenant.Prefix.Span))];

    /// <summary>Returns the leases of a tenant, or those that no tenant owns.</summary>
    public List<long> LeasesOf(ModelTenant? tenant) =>
        [.. store.Leases.Keys.Where(id => store.Leases[id] == (tenant?.Id ?? 0))];

    /// <summary>Returns the bytes that a revision frees for a tenant. They still count until their slice.</summary>
    public long FreedBy(Revision? revision, ModelTenant tenant) =>
        revision is not { } sliced
            ? 0
            : store
                .Events.Where(change => change.Revision == sliced.Value && change.IsDelete)
                .Where(change => change.KeyValue.Key.Span.StartsWith(tenant.Prefix.Span))
                .Sum(change => Cost(change.Previous!.Key, change.Previous.Value));
}
