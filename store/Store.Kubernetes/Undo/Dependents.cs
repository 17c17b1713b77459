using Google.Protobuf;
using Store.Kubernetes.Objects;
using Store.State.History;

namespace Store.Kubernetes.Undo;

/// <summary>
/// Finds the objects that were affected by the deletion of the selected ones: the contents of a Namespace, the objects
/// of a CRD, the objects of a Helm release, and everything that has one of these as its owner.
/// </summary>
sealed class Dependents(ObjectHistory history, EncryptedValues encrypted, long revision)
{
    /// <summary>
    /// If an object's owners cannot be read, it is checked during the restore, which writes it briefly. That is limited
    /// to objects that were deleted at about the same time as a possible owner. The time is longer than the summary's,
    /// so a restore checks every object that the summary lists with the deletion.
    /// </summary>
    const long PresumptionMs = 5 * 60_000;

    readonly OwnerIndex owners = new();
    readonly Dictionary<KubernetesKey, ObjectVersions> deleted = [];

    /// <summary>One record in <see cref="deleted"/> for each Helm release.</summary>
    readonly Dictionary<(string? Namespace, string? Release), KubernetesKey> releases = [];

    /// <summary>The keys in <see cref="deleted"/> that may own an encrypted object, by namespace.</summary>
    readonly Dictionary<string, List<KubernetesKey>> possibleOwners = new(StringComparer.Ordinal);

    /// <summary>
    /// The deleted Namespaces and CRDs that are not selected. A presumption must not bring them back.
    /// </summary>
    HashSet<KubernetesKey> otherContainers = [];

    /// <summary>The missing objects whose owners are unknown, and that were deleted at another time.</summary>
    public HashSet<KubernetesKey> Unchecked { get; } = [];

    /// <summary>Returns the dependents, each with its <see cref="ObjectVersions.Cause"/>.</summary>
    public async Task<List<ObjectVersions>> FindAsync(SelectedObjects selected)
    {
        selected.Objects.ForEach(Record);
        otherContainers =
        [
            .. selected.Others.Where(each => each.Key.Resource.IsContainer && each.IsDeleted).Select(each => each.Key),
        ];
        List<ObjectVersions> found = [];
        var remaining = selected.Others;
        for (var known = 0; known < deleted.Count; )
        {
            known = deleted.Count;
            List<ObjectVersions> unrelated = [];
            foreach (var candidate in remaining)
                if (await AttributeAsync(candidate) is { } dependent)
                {
                    found.Add(dependent);
                    Record(dependent);
                }
                else
                    unrelated.Add(candidate);
            remaining = unrelated;
        }
        return found;
    }

    void Record(ObjectVersions versions)
    {
        var key = versions.Key;
        Unchecked.Remove(key);
        if (!versions.IsDeleted && !key.Containers().Any(deleted.ContainsKey))
            return;
        deleted[key] = versions;
        if (HelmRecord.Of(key) is { } record && !versions.IsPresumed)
            releases[(record.Namespace, record.Release)] = key;
        owners.Add(key, ObjectMetadata.Read(versions.Restored)?.Uid);
        if (!versions.IsPresumed && !possibleOwners.TryAdd(key.Namespace ?? "", [key]))
            possibleOwners[key.Namespace ?? ""].Add(key);
    }

    async Task<ObjectVersions?> AttributeAsync(ObjectVersions candidate)
    {
        var key = candidate.Key;
        var value = candidate.Restored;
        if (key.Containers().FirstOrDefault(deleted.ContainsKey) is { } container)
            return CausedBy(candidate, container);
        // An existing object is read too, because the garbage collector may delete it during or after the restore.
        if (KubernetesObject.IsEncrypted(value) && PossibleOwnersOf(key).Any())
        {
            candidate = await encrypted.RevealDeletionAsync(candidate);
            var terminating = ObjectHistory.IsTerminating(candidate.Current) ? candidate.Current : null;
            if (((await encrypted.ReadAsync(candidate, revision)).Value ?? terminating) is not { } decrypted)
                return candidate.IsDeleted && !key.Containers().Any(otherContainers.Contains)
                    ? await PresumeAsync(candidate)
                    : null;
            value = decrypted;
        }
        var cause = owners.OwnerOf(key, ObjectMetadata.Read(value)) ?? ReleaseOf(candidate, value);
        return cause is null ? null : CausedBy(candidate, cause);
    }

    /// <summary>Controllers copy the annotations, but their objects belong to the release through an owner.</summary>
    KubernetesKey? ReleaseOf(ObjectVersions candidate, ByteString value) =>
        releases.Count > 0
        && candidate.IsDeleted
        && !candidate.Key.Containers().Any(otherContainers.Contains)
        && ObjectMetadata.Read(value) is { Owners: [] }
            ? releases.GetValueOrDefault(HelmRecord.ReleaseOf(KubernetesObject.Read(value)))
            : null;

    ObjectVersions CausedBy(ObjectVersions dependent, KubernetesKey cause) =>
        dependent with
        {
            Cause = cause,
            IsPresumed = deleted[cause].IsPresumed,
        };

    async Task<ObjectVersions?> PresumeAsync(ObjectVersions candidate)
    {
        var deletedMs = await history.DeletionTimeAsync(candidate.Key, revision);
        foreach (var owner in PossibleOwnersOf(candidate.Key))
        {
            // An object that is still terminating has no time.
            var distance = await history.DeletionTimeAsync(owner, revision) - deletedMs;
            if (Math.Abs(distance ?? 0) <= PresumptionMs)
                return candidate with { Cause = owner, IsPresumed = true };
        }
        if (candidate.Current is null && PossibleOwnersOf(candidate.Key).Any(owner => !owner.Resource.IsContainer))
            Unchecked.Add(candidate.Key);
        return null;
    }

    IEnumerable<KubernetesKey> PossibleOwnersOf(KubernetesKey key) =>
        new[] { key.Namespace ?? "", "" }.Distinct().SelectMany(scope => possibleOwners.GetValueOrDefault(scope) ?? []);
}
