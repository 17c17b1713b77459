using Google.Protobuf;
using Store.Protocol.Replication;
using Store.State.EtcdFormat;
using Store.State.Mvcc;

namespace Store.State.Links;

/// <summary>
/// Converts the buckets of an etcd backend to batches. Every kind of source copies through this class: a live state and
/// an etcd snapshot. Invalid data causes a <see cref="BackendFormatException"/>.
/// </summary>
public static class BackendChanges
{
    const int BatchBytes = 256 << 10;

    /// <summary>Returns the batches of a whole backend. Only the last has its revision set.</summary>
    /// <param name="read">Returns the pairs of a bucket in order, or nothing if the bucket does not exist.</param>
    /// <param name="auth">The users, roles and tenants for the first batch, if they are replicated.</param>
    /// <param name="foundBump">Receives the ID of each empty row with which etcdutl has bumped the revision.</param>
    /// <param name="partBytes">The size at which a revision is divided into parts.</param>
    public static IEnumerable<ChangeBatch> Read(
        Func<string, IEnumerable<BackendPair>> read,
        AuthState? auth,
        Action<RowId>? foundBump = null,
        int partBytes = int.MaxValue
    )
    {
        var leases = read(BackendKeys.Lease).Select(pair => ChangeReader.Of(BackendRows.Lease(pair))).ToList();
        yield return new() { Auth = auth, Leases = { leases } };
        var changes = new ChangeCodec();
        var latest = Revision.Initial.Value;
        var revisionStart = 0;
        var isDivided = false;
        foreach (var (id, tombstone, value) in BackendRows.Changes(read(BackendKeys.Key)))
        {
            if (id.Main.Value > latest)
            {
                if (isDivided || changes.Bytes >= BatchBytes)
                    yield return new() { Changes = changes.Take(), Part = isDivided ? new() { IsLast = true } : null };
                revisionStart = changes.Bytes;
                isDivided = false;
            }
            else if (changes.Bytes - revisionStart >= partBytes && !value.IsEmpty)
            {
                var taken = changes.Take().Memory;
                if (revisionStart > 0)
                    yield return new() { Changes = UnsafeByteOperations.UnsafeWrap(taken[..revisionStart]) };
                var part = UnsafeByteOperations.UnsafeWrap(taken[revisionStart..]);
                yield return new()
                {
                    Changes = part,
                    Part = new() { IsFirst = !isDivided },
                };
                revisionStart = 0;
                isDivided = true;
            }
            latest = Math.Max(latest, id.Main.Value);
            if (value.IsEmpty)
                foundBump?.Invoke(id);
            else
                changes.Add(new(id, tombstone, value));
        }
        if (isDivided)
            yield return new()
            {
                Changes = changes.Take(),
                Part = new() { IsLast = true },
            };
        var compacted = BackendRows.Meta(read(BackendKeys.Meta)).Compacted;
        RevisionSegment[] points = [new() { Revision = compacted }];
        yield return new()
        {
            Changes = changes.Take(),
            Revision = Math.Max(latest, compacted),
            Leases = { leases },
            HasAllLeases = true,
            CompactionPoints = { points },
            HistoryFloors = { points },
        };
    }

    /// <summary>Returns a backend's users, roles and tenants.</summary>
    public static AuthState AuthOf(Func<string, IEnumerable<BackendPair>> read)
    {
        var state = AuthStates.Of(AuthRestore.Read(read));
        var bucket = new TenantBucket(read(BackendKeys.Tenants));
        state.Catalog = bucket.Catalog;
        state.Tenants.Add(bucket.Tenants);
        return state;
    }
}
