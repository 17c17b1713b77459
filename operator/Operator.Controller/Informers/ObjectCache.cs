using System.Collections.Immutable;
using System.Globalization;
using k8s;
using k8s.Models;
using Operator.Controller.KubernetesApi;

namespace Operator.Controller.Informers;

/// <summary>
/// Caches the objects of one kind, indexed by the StoreCluster that they belong to. Readers see an immutable snapshot.
/// </summary>
/// <remarks>
/// Responses to the operator's own writes are also stored, so that the next reconcile does not act on the state before
/// the write. This is safe because the cache always keeps the higher resource version of an object:
/// 1. A reconcile applies a StatefulSet, and the response (version 12) is stored.
/// 2. The lagging watch delivers version 11, which is ignored.
/// 3. The watch delivers version 12 or 13, which is stored.
/// Tombstones keep a deleted object from reappearing:
/// 1. A status is written (version 12), and the response is in flight.
/// 2. A user deletes the StoreCluster, and the watch delivers the deletion (version 13) first.
/// 3. The response arrives. If it were stored, no watch event would remove it, and the object would be reconciled until
///    the next list.
/// </remarks>
sealed class ObjectCache<T>(Func<T, ObjectKey?> owner)
    where T : class, IKubernetesObject<V1ObjectMeta>
{
    sealed record Snapshot(
        ImmutableDictionary<ObjectKey, T> Items,
        ImmutableDictionary<ObjectKey, ImmutableSortedDictionary<string, T>> ByOwner
    );

    /// <summary>
    /// The maximum number of tombstones. It far exceeds the number of objects that can be deleted while a response is
    /// in flight.
    /// </summary>
    const int MaxTombstones = 1000;

    readonly Lock gate = new();

    /// <summary>The resource versions at which the most recently deleted objects were removed.</summary>
    readonly Dictionary<ObjectKey, ulong> tombstones = [];
    volatile Snapshot snapshot = new([], []);
    volatile ImmutableDictionary<ObjectKey, Unreadable> unreadable = [];

    public int Count => snapshot.Items.Count;

    /// <summary>
    /// Returns the error for an object whose current version is unreadable, or <c>null</c> if it is readable. The last
    /// readable version stays in the cache.
    /// </summary>
    public Unreadable? UnreadableAt(ObjectKey key) => unreadable.GetValueOrDefault(key);

    /// <summary>Returns the unreadable objects that belong to a StoreCluster.</summary>
    public IEnumerable<Unreadable> UnreadableOf(ObjectKey cluster) =>
        unreadable.IsEmpty ? [] : unreadable.Values.Where(entry => entry.Cluster == cluster);

    public IEnumerable<T> All => snapshot.Items.Values;

    public T? Get(ObjectKey key) => snapshot.Items.GetValueOrDefault(key);

    /// <summary>Returns the objects that belong to a StoreCluster, ordered by name.</summary>
    public IReadOnlyList<T> OwnedBy(ObjectKey key) =>
        snapshot.ByOwner.TryGetValue(key, out var owned) ? [.. owned.Values] : [];

    /// <summary>Returns the key to reconcile when <paramref name="item"/> changes.</summary>
    public ObjectKey? OwnerOf(T item) => owner(item);

    /// <summary>
    /// Stores an object. Returns <c>false</c> if a newer version is cached or the object has already been deleted.
    /// </summary>
    public bool Upsert(T item)
    {
        // Managed fields are never read from the cache, and they account for half of an object's memory.
        item.Metadata.ManagedFields = null;
        lock (gate)
        {
            var key = ObjectKey.Of(item);
            if (snapshot.Items.TryGetValue(key, out var existing) && Version(existing) > Version(item))
                return false;
            if (tombstones.TryGetValue(key, out var end) && end >= Version(item))
                return false;
            tombstones.Remove(key);
            if (unreadable.TryGetValue(key, out var entry) && Parse(entry.Version) <= Version(item))
                unreadable = unreadable.Remove(key);
            snapshot = Put(snapshot, key, item);
            return true;
        }
    }

    /// <summary>Whether any object is unreadable only because it exceeds the cache quota.</summary>
    public bool OverQuota => unreadable.Values.Any(entry => entry.OverQuota);

    /// <summary>
    /// Records an unreadable object, unless a newer version is cached. If the object exceeds the quota, any previous
    /// version that was cached from the operator's own writes is evicted. The previous version of a custom resource is
    /// always kept, because the resource would otherwise appear to be deleted.
    /// </summary>
    public void Reject(Unreadable entry)
    {
        lock (gate)
        {
            var version = Parse(entry.Version);
            if (
                (snapshot.Items.TryGetValue(entry.Key, out var existing) && Version(existing) > version)
                || (tombstones.TryGetValue(entry.Key, out var end) && end >= version)
            )
                return;
            if (entry.OverQuota && existing is not null && !ObjectReader.IsCustom<T>())
                snapshot = Drop(snapshot, entry.Key, existing);
            unreadable = unreadable.SetItem(entry.Key, entry);
        }
    }

    public void Remove(Unreadable deleted) => Remove(deleted.Key, Parse(deleted.Version));

    public void Remove(T deleted) => Remove(ObjectKey.Of(deleted), Version(deleted));

    void Remove(ObjectKey key, ulong version)
    {
        lock (gate)
        {
            if (snapshot.Items.TryGetValue(key, out var cached))
            {
                if (Version(cached) > version)
                    return;
                snapshot = Drop(snapshot, key, cached);
            }

            AddTombstone(key, version);
        }
    }

    /// <summary>
    /// Removes all objects of a namespace that can no longer be watched. No tombstones are kept, so the objects can
    /// reappear at any version.
    /// </summary>
    /// <returns>The removed objects.</returns>
    public IReadOnlyList<T> Forget(string @namespace)
    {
        lock (gate)
        {
            var forgotten = snapshot.Items.Values.Where(item => item.Namespace() == @namespace).ToList();
            foreach (var item in forgotten)
                snapshot = Drop(snapshot, ObjectKey.Of(item), item);
            return forgotten;
        }
    }

    /// <summary>
    /// Replaces the contents of the cache with a list that was read at <paramref name="resourceVersion"/>. Cached
    /// objects that are newer than the list are kept. If such an object has been deleted, the subsequent watch reports
    /// the deletion.
    /// </summary>
    /// <param name="unreadableItems">The unreadable objects in the same list.</param>
    /// <param name="scope">The namespace that was listed, or <c>null</c> for all namespaces.</param>
    /// <returns>The objects that no longer exist.</returns>
    public IReadOnlyList<T> Replace(
        IReadOnlyList<T> items,
        string resourceVersion,
        IReadOnlyList<Unreadable>? unreadableItems = null,
        string? scope = null
    )
    {
        var listedAt = Parse(resourceVersion);
        bool IsCovered(ObjectKey key, ulong version) =>
            (scope is null || key.Namespace == scope) && version <= listedAt;
        List<T> removed;
        lock (gate)
        {
            var listed = items
                .Select(ObjectKey.Of)
                .Concat(unreadableItems?.Select(entry => entry.Key) ?? [])
                .ToHashSet();
            unreadable = unreadable.RemoveRange(
                unreadable.Keys.Where(key => IsCovered(key, Parse(unreadable[key].Version)))
            );
            removed =
            [
                .. All.Where(item =>
                    !listed.Contains(ObjectKey.Of(item)) && IsCovered(ObjectKey.Of(item), Version(item))
                ),
            ];
            foreach (var item in removed)
            {
                snapshot = Drop(snapshot, ObjectKey.Of(item), item);
                AddTombstone(ObjectKey.Of(item), listedAt);
            }
        }

        foreach (var item in items)
            Upsert(item);
        foreach (var entry in unreadableItems ?? [])
            Reject(entry);
        return removed;
    }

    /// <summary>
    /// Updates the objects of one StoreCluster from a list of all of them, without waiting for the watch. Cached
    /// objects that are newer than the list are kept.
    /// </summary>
    /// <param name="isIncluded">Selects the names of the objects to update.</param>
    public void Refresh(ObjectKey cluster, Listing<T> listing, Func<string, bool> isIncluded)
    {
        var listed = listing.Items.Select(ObjectKey.Of).Concat(listing.Unreadable.Select(entry => entry.Key));
        foreach (var key in OwnedBy(cluster).Select(ObjectKey.Of).Except(listed).Where(key => isIncluded(key.Name)))
            Remove(key, Parse(listing.ResourceVersion));
        foreach (var item in listing.Items.Where(item => isIncluded(item.Name())))
            Upsert(item);
        foreach (var entry in listing.Unreadable.Where(entry => isIncluded(entry.Key.Name)))
            Reject(entry);
    }

    void AddTombstone(ObjectKey key, ulong version)
    {
        unreadable = unreadable.Remove(key);
        tombstones[key] = version;
        if (tombstones.Count > MaxTombstones)
            tombstones.Remove(tombstones.MinBy(end => end.Value).Key);
    }

    Snapshot Put(Snapshot snapshot, ObjectKey key, T item)
    {
        if (snapshot.Items.TryGetValue(key, out var existing))
            snapshot = Drop(snapshot, key, existing);
        var index = snapshot.ByOwner;
        if (owner(item) is { } owning)
            index = index.SetItem(
                owning,
                index
                    .GetValueOrDefault(owning, ImmutableSortedDictionary.Create<string, T>(StringComparer.Ordinal))
                    .SetItem(key.Name, item)
            );
        return new Snapshot(snapshot.Items.SetItem(key, item), index);
    }

    Snapshot Drop(Snapshot snapshot, ObjectKey key, T item)
    {
        var index = snapshot.ByOwner;
        if (owner(item) is { } owning && index.TryGetValue(owning, out var owned))
        {
            owned = owned.Remove(key.Name);
            index = owned.IsEmpty ? index.Remove(owning) : index.SetItem(owning, owned);
        }

        return new Snapshot(snapshot.Items.Remove(key), index);
    }

    static ulong Version(T item) => Parse(item.Metadata.ResourceVersion);

    /// <summary>
    /// Parses a resource version as a number. Kubernetes 1.35 and later guarantee that the versions of a resource are
    /// ordered numbers. Earlier releases use etcd revisions, which are also ordered.
    /// </summary>
    static ulong Parse(string? version) =>
        ulong.TryParse(version, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
