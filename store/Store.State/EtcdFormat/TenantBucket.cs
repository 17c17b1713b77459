using System.Buffers.Binary;
using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.State.Engine;
using Store.State.Mvcc;
using Store.State.Views;

namespace Store.State.EtcdFormat;

/// <summary>
/// The content of the bucket that StoreCluster adds to a snapshot for tenants. etcd ignores unknown buckets, so it
/// restores the tenants' keys as ordinary keys with their prefixes.
/// </summary>
/// <remarks>
/// <code>
///   catalog       TenantCatalog
///   removed...    RemovedTenant, only in incremental backups
///   revision      the revision at which the snapshot was taken
///   tenant + ID   TenantRecord
///   until         the earlier revision at which a BackendChain is read, if any
/// </code>
/// </remarks>
sealed class TenantBucket
{
    static ReadOnlySpan<byte> CatalogKey => "catalog"u8;
    static ReadOnlySpan<byte> RemovedPrefix => "removed"u8;
    static ReadOnlySpan<byte> RevisionKey => "revision"u8;
    static ReadOnlySpan<byte> TenantPrefix => "tenant"u8;
    static ReadOnlySpan<byte> UntilKey => "until"u8;

    /// <summary>Decodes the bucket. Throws <see cref="BackendFormatException"/> if a row is malformed.</summary>
    public TenantBucket(IEnumerable<BackendPair> pairs)
    {
        foreach (var pair in pairs)
        {
            var key = pair.Key.Span;
            if (key.SequenceEqual(CatalogKey))
                Catalog = AuthRestore.Parse(TenantCatalog.Parser, pair.Value);
            else if (key.StartsWith(TenantPrefix))
                Tenants.Add(AuthRestore.Parse(TenantRecord.Parser, pair.Value));
            else if (IsRemoved(pair) && ParseRemoved(pair) is { Tenant.Operation: not null } removed)
                Removed.Add(removed);
            else if (key.SequenceEqual(RevisionKey) || key.SequenceEqual(UntilKey))
                (Revision, IsRewound) = (Number(pair), key.SequenceEqual(UntilKey));
            else
                throw BackendRows.Malformed(BackendKeys.Tenants, key);
        }
    }

    public TenantCatalog Catalog { get; } = new();

    public List<TenantRecord> Tenants { get; } = [];

    public List<RemovedTenant> Removed { get; } = [];

    /// <summary>The revision of the keys.</summary>
    public long Revision { get; } = long.MaxValue;

    /// <summary>Whether the keys are from an earlier point in time than the tenants.</summary>
    public bool IsRewound { get; }

    /// <summary>Returns the bucket, or nothing if the cluster has never used tenants.</summary>
    /// <param name="after">See <see cref="EtcdBackend.Buckets"/>.</param>
    public static IEnumerable<BackendBucket> Export(PinnedView view, Revision after) =>
        view.View.Auth.Tenants.Catalog.CalculateSize() == 0 ? [] : [new(BackendKeys.Tenants, Pairs(view, after))];

    /// <summary>Returns the last backup's bucket with the removed tenants of all backups.</summary>
    public static IEnumerable<BackendPair> Combine(IReadOnlyList<ChainLink> links, Revision until)
    {
        var removed = links
            .SkipLast(1)
            .SelectMany(link =>
                link.Read(BackendKeys.Tenants)
                    .TakeWhile(pair => !pair.Key.Span.StartsWith(TenantPrefix))
                    .Where(IsRemoved)
            );
        var pairs = links[^1].Read(BackendKeys.Tenants).Concat(removed).ToList();
        if (pairs.Count > 0 && until < links[^1].To)
            pairs.Add(new(UntilKey.ToArray(), BigEndian.GetBytes(until.Value)));
        return EtcdBackend.Sorted(pairs.DistinctBy(pair => ByteString.CopyFrom(pair.Key.Span)));
    }

    static IEnumerable<BackendPair> Pairs(PinnedView view, Revision after)
    {
        var tenants = view.View.Auth.Tenants;
        yield return new(CatalogKey.ToArray(), tenants.Catalog.ToByteArray());
        foreach (var (key, value) in after == Mvcc.Revision.None ? [] : view.RemovedTenants(after))
            yield return new((byte[])[.. RemovedPrefix, .. key], value);
        yield return new(RevisionKey.ToArray(), BigEndian.GetBytes(view.View.Revision.Value));
        foreach (var tenant in tenants.All.OrderBy(tenant => tenant.Id))
            yield return new(
                (byte[])[.. TenantPrefix, .. BigEndian.GetBytes((long)tenant.Id)],
                tenant.Record.ToByteArray()
            );
    }

    static bool IsRemoved(BackendPair pair) => pair.Key.Span.StartsWith(RemovedPrefix);

    static RemovedTenant ParseRemoved(BackendPair pair) => AuthRestore.Parse(RemovedTenant.Parser, pair.Value);

    static long Number(BackendPair pair) =>
        pair.Value.Length == sizeof(long) && BinaryPrimitives.ReadInt64BigEndian(pair.Value.Span) is > 0 and var number
            ? number
            : throw BackendRows.Malformed(BackendKeys.Tenants, pair.Key.Span);
}
