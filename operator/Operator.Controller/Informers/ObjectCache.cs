using System.Collections.Immutable;
using System.Globalization;
using k8s;
using k8s.Models;
using Operator.Controller.KubernetesApi;

namespace Operator.Controller.Informers;

/// <summary>The objects of one kind as last seen, with an index by the StoreCluster they belong to. Readers see one
/// immutable snapshot.</summary>
/// <remarks>
/// Answers to the operator's own writes go in here too, so that the next pass does not decide from what was before
/// them. That is safe because an object never goes back: of two versions of one object the one with the higher resource
/// version stays.
///   1. a pass applies a StatefulSet, the answer (version 12) is put in;
///   2. the watch, a little behind, delivers version 11: ignored;
///   3. the watch delivers 12, or 13: taken.
/// Nor does it come back from its end:
///   1. status is written (version 12), and the answer is on its way;
///   2. somebody deletes the StoreCluster, and the watch is faster: it is gone at version 13;
///   3. the answer arrives. Were it put in, no watch would ever take it out again, and it would be looked after until
///      the next list.
/// </remarks>
sealed class ObjectCache<T>(Func<T, ObjectKey?> owner)
    where T : class, IKubernetesObject<V1ObjectMeta>
{
    sealed record Snapshot(
        ImmutableDictionary<ObjectKey, T> Items,
        ImmutableDictionary<ObjectKey, ImmutableSortedDictionary<string, T>> ByOwner
    );

    /// <summary>Far more than can end while an answer is on its way.</summary>
    const int MaxTombstones = 1000;

    readonly Lock gate = new();

    /// <summary>The versions at which the last objects ended.</summary>
    readonly Dictionary<ObjectKey, ulong> ends = [];
    volatile Snapshot snapshot = new([], []);
    volatile ImmutableDictionary<ObjectKey, Unreadable> unreadable = [];

    public int Count => snapshot.Items.Count;

    /// <summary>What is wrong with the present version of an object; null when nothing is. The last version that could
    /// be read stays where it was.</summary>
    public Unreadable? UnreadableAt(ObjectKey key) => unreadable.GetValueOrDefault(key);

    /// <summary>Those that concern this StoreCluster.</summary>
    public IEnumerable<Unreadable> UnreadableOf(ObjectKey cluster) =>
        unreadable.IsEmpty ? [] : unreadable.Values.Where(flaw => flaw.Cluster == cluster);

    public IEnumerable<T> All => snapshot.Items.Values;

    public T? Get(ObjectKey key) => snapshot.Items.GetValueOrDefault(key);

    /// <summary>In order of name.</summary>
    public IReadOnlyList<T> OwnedBy(ObjectKey key) =>
        snapshot.ByOwner.TryGetValue(key, out var owned) ? [.. owned.Values] : [];

    /// <summary>Whom a change of this object concerns.</summary>
    public ObjectKey? OwnerOf(T item) => owner(item);

    /// <summary>False when a newer version is there already, or it has ended since.</summary>
    public bool Upsert(T item)
    {
        // Nobody here reads them, and they are half of an object's memory.
        item.Metadata.ManagedFields = null;
        lock (gate)
        {
            var key = ObjectKey.Of(item);
            if (snapshot.Items.TryGetValue(key, out var there) && Version(there) > Version(item))
                return false;
            if (ends.TryGetValue(key, out var end) && end >= Version(item))
                return false;
            ends.Remove(key);
            if (unreadable.TryGetValue(key, out var flaw) && Parse(flaw.Version) <= Version(item))
                unreadable = unreadable.Remove(key);
            snapshot = Put(snapshot, key, item);
            return true;
        }
    }

    /// <summary>Whether some could be read if there were room for them.</summary>
    public bool OverQuota => unreadable.Values.Any(flaw => flaw.OverQuota);

    /// <summary>Notes an object that cannot be read, unless a newer version of it is there already. Where there is no
    /// room for it, the version before goes, too: our own writes put it there. Of a StoreCluster and its like it stays:
    /// else they would be taken for deleted.</summary>
    public void Reject(Unreadable flaw)
    {
        lock (gate)
        {
            var version = Parse(flaw.Version);
            if (
                (snapshot.Items.TryGetValue(flaw.Key, out var there) && Version(there) > version)
                || (ends.TryGetValue(flaw.Key, out var end) && end >= version)
            )
                return;
            if (flaw.OverQuota && there is not null && !ObjectReader.IsCustom<T>())
                snapshot = Drop(snapshot, flaw.Key, there);
            unreadable = unreadable.SetItem(flaw.Key, flaw);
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

            End(key, version);
        }
    }

    /// <summary>Nobody may say any more what became of them. They may be back at any version.</summary>
    /// <returns>Those that were there.</returns>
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

    /// <summary>Takes a whole list made at <paramref name="resourceVersion"/>. What is newer than the list stays: the
    /// watch that follows the list tells its end.</summary>
    /// <returns>The objects that are no longer there.</returns>
    /// <param name="flaws">Of the same list, those that could not be read.</param>
    /// <param name="scope">The namespace that was listed; null for all.</param>
    public IReadOnlyList<T> Replace(
        IReadOnlyList<T> items,
        string resourceVersion,
        IReadOnlyList<Unreadable>? flaws = null,
        string? scope = null
    )
    {
        var listedAt = Parse(resourceVersion);
        bool IsCovered(ObjectKey key, ulong version) =>
            (scope is null || key.Namespace == scope) && version <= listedAt;
        List<T> gone;
        lock (gate)
        {
            var listed = items.Select(ObjectKey.Of).Concat(flaws?.Select(flaw => flaw.Key) ?? []).ToHashSet();
            unreadable = unreadable.RemoveRange(
                unreadable.Keys.Where(key => IsCovered(key, Parse(unreadable[key].Version)))
            );
            gone =
            [
                .. All.Where(item =>
                    !listed.Contains(ObjectKey.Of(item)) && IsCovered(ObjectKey.Of(item), Version(item))
                ),
            ];
            foreach (var item in gone)
            {
                snapshot = Drop(snapshot, ObjectKey.Of(item), item);
                End(ObjectKey.Of(item), listedAt);
            }
        }

        foreach (var item in items)
            Upsert(item);
        foreach (var flaw in flaws ?? [])
            Reject(flaw);
        return gone;
    }

    void End(ObjectKey key, ulong version)
    {
        unreadable = unreadable.Remove(key);
        ends[key] = version;
        if (ends.Count > MaxTombstones)
            ends.Remove(ends.MinBy(end => end.Value).Key);
    }

    Snapshot Put(Snapshot snapshot, ObjectKey key, T item)
    {
        if (snapshot.Items.TryGetValue(key, out var there))
            snapshot = Drop(snapshot, key, there);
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

    /// <summary>Resource versions of one resource are ordered numbers: Kubernetes says so since 1.35, and etcd's
    /// revisions always were.</summary>
    static ulong Parse(string? version) =>
        ulong.TryParse(version, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
