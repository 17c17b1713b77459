using Google.Protobuf;
using Store.State.Keyspaces;
using Store.State.Mvcc;
using Store.State.Views;

namespace Store.State.History;

/// <summary>The part of a key range's history that a caller may read.</summary>
/// <param name="Horizon">The oldest revision that the caller may read, or -1 if nothing has been compacted.</param>
/// <param name="Floor">The horizon that the caller would have with the <see cref="AuthView.History"/> role.</param>
/// <param name="Created">
/// The revision at which the caller's tenant was created, or 0 if the caller has none. Earlier history is hidden,
/// because a role tenant's prefix may have had another owner.
/// </param>
public readonly record struct HistoryScope(long Horizon, long Floor, long Created)
{
    static readonly ByteString Unbounded = ByteString.CopyFrom(0);

    /// <summary>Returns the scope that includes the retained history of a range in etcd API form.</summary>
    public static HistoryScope Retained(StateView view, ByteString key, ByteString rangeEnd) =>
        Of(view, key, rangeEnd, tenant: null, mayReadRetained: true);

    /// <summary>
    /// Returns a caller's scope for a range of stored keys. If the range spans several keyspaces, the one with the
    /// shortest history determines the horizon.
    /// </summary>
    public static HistoryScope Of(
        StateView view,
        ByteString key,
        ByteString rangeEnd,
        Tenant? tenant,
        bool mayReadRetained
    )
    {
        var created = tenant?.Record.CreatedRevision ?? RevisionMap.Never;
        var floor = Math.Max(created, view.HistoryFloors.HighestIn(key.Span, rangeEnd.Span));
        var point = Math.Max(floor, view.CompactionPoints.HighestIn(key.Span, rangeEnd.Span));
        return new(mayReadRetained ? floor : point, floor, Math.Max(0, created));
    }

    /// <summary>Returns the range of all stored keys that a caller can address, in etcd API form.</summary>
    public static (ByteString Key, ByteString RangeEnd) KeysOf(Tenant? tenant, Keyspace keyspace) =>
        tenant is null ? keyspace.ToStored(Unbounded, Unbounded) : (tenant.Keys.From, tenant.Keys.RangeEnd);
}
