using Store.Kubernetes.Api;
using Store.Kubernetes.Objects;
using Store.State.History;

namespace Store.Kubernetes.Undo;

/// <summary>
/// A set of objects in which owner references are looked up. Users can write any UID into a reference, and the UID of
/// an encrypted object may be unknown, so a reference must name the object's key.
/// </summary>
sealed class OwnerIndex
{
    readonly Dictionary<string, Dictionary<KubernetesKey, string?>> byName = new(StringComparer.Ordinal);

    /// <param name="uid">The UID at the restored revision, or <c>null</c> if it is unknown.</param>
    public void Add(KubernetesKey key, string? uid)
    {
        if (!byName.TryGetValue(key.Name, out var keys))
            keys = byName[key.Name] = [];
        keys[key] = uid;
    }

    /// <summary>
    /// Returns the object that a reference of <paramref name="dependent"/> points to, or <c>null</c>.
    /// </summary>
    public KubernetesKey? Find(OwnerReference owner, KubernetesKey dependent) =>
        byName
            .GetValueOrDefault(owner.Name)
            ?.FirstOrDefault(each =>
                (each.Key.Namespace is null || each.Key.Namespace == dependent.Namespace)
                && (each.Key.Resource.Group is not { } group || group == ApiType.GroupOf(owner.ApiVersion))
                && (each.Value is { } uid ? uid == owner.Uid : each.Key.Resource.MayHaveKind(owner.Kind))
            )
            .Key;

    /// <summary>Returns whether a reference has both the key and the UID of an object in the set.</summary>
    /// <param name="type">The type that the reference names.</param>
    public bool Proves(OwnerReference owner, ApiType type, KubernetesKey dependent) =>
        Find(owner, dependent) is { } key && byName[key.Name][key] is not null && key.Resource.Plural == type.Plural;

    /// <summary>Returns the first owner of an object that is in the set, or <c>null</c>.</summary>
    public KubernetesKey? OwnerOf(KubernetesKey dependent, ObjectMetadata? metadata) =>
        metadata?.Owners.Select(owner => Find(owner, dependent)).FirstOrDefault(found => found is not null);
}
