using Google.Protobuf;
using Store.Client;
using Store.Kubernetes.Objects;
using Store.Protocol;
using Store.Protocol.History;
using Store.State.History;

namespace Store.Kubernetes.Undo;

/// <summary>The objects of the point in time that have changed since, or that Kubernetes is about to delete.</summary>
/// <param name="Objects">The objects that match the request.</param>
/// <param name="Others">The other objects, among which are the dependents.</param>
/// <param name="OtherKeys">The number of changed keys in the range that do not belong to the API server.</param>
sealed record SelectedObjects(
    ResolvedRevision To,
    List<ObjectVersions> Objects,
    List<ObjectVersions> Others,
    int OtherKeys
);

/// <summary>Reads the objects that a request selects, and those that may have been deleted with them.</summary>
sealed class ObjectSelection(
    IObjectStorage connection,
    IUndoCommands commands,
    ObjectHistory history,
    EncryptedValues encrypted,
    ObjectFilter filter,
    CancellationToken cancellation
)
{
    readonly Dictionary<KubernetesKey, ObjectVersions> objects = [];
    int otherKeys;

    /// <param name="point">
    /// The point in time, or <c>null</c> for the one before the deletion of the named objects.
    /// </param>
    /// <param name="requiresMatches">Whether each selector must match an object.</param>
    /// <exception cref="ConfigurationException">A selector matches nothing, or no point in time is found.</exception>
    public async Task<SelectedObjects> ReadAsync(PointInTime? point, bool requiresMatches)
    {
        var to = await ReadChangedAsync(point ?? await BeforeDeletionAsync());
        foreach (var each in objects.Values.Where(each => !each.IsDeleted && filter.Matches(each.Key)).ToList())
            objects[each.Key] = await encrypted.RevealDeletionAsync(each);
        foreach (var alternative in requiresMatches ? filter.Alternatives() : [])
            await RequireMatchAsync(alternative, to.Revision);
        if (objects.Values.Any(each => each.IsDeleted && (filter.Matches(each.Key) || each.Key == filter.NamespaceKey)))
            await ReadUnchangedAsync(to.Revision);
        var isSelected = objects.Values.ToLookup(each =>
            filter.Matches(each.Key) && (!each.IsUnchanged || IsDoomed(each.Key))
        );
        return new(to, [.. isSelected[true]], [.. isSelected[false]], otherKeys);
    }

    async Task<ResolvedRevision> ReadChangedAsync(PointInTime from)
    {
        var range = new KeySelection(filter.Prefix, HasPrefixFlag: true);
        var request = new DifferenceRequest
        {
            Key = range.Key,
            RangeEnd = range.RangeEnd,
            From = from,
        };
        ResolvedRevision? to = null;
        await foreach (var response in connection.DifferenceAsync(request).WithCancellation(cancellation))
        {
            to ??= response.From;
            foreach (var change in response.Changes.Where(change => change.Before is not null))
                Add(change);
        }
        return to!;
    }

    void Add(Change change)
    {
        if (KeyOf(change.Key, change.Before.Value) is not { } key)
        {
            otherKeys += filter.HasKey(change.Key.ToStringUtf8()) ? 1 : 0;
            return;
        }
        var versions = new ObjectVersions(key, change.Before.Value, change.After?.Value)
        {
            IsRecreated = change.After is { } after && after.CreateRevision != change.Before.CreateRevision,
        };
        if (filter.Matches(key) || versions.IsDeleted || MayHaveOwners(versions.Restored))
            objects[key] = versions;
    }

    /// <summary>
    /// Some consequences of a deletion may not be in the history yet. The garbage collector can be behind, and it
    /// cannot resolve an owner whose CRD is missing, so it would delete those dependents right after the restore.
    /// </summary>
    async Task ReadUnchangedAsync(long revision)
    {
        await foreach (var stored in history.AllAtAsync(filter.Prefix, revision).WithCancellation(cancellation))
            if (KeyOf(stored.Key, stored.Value) is { } key && (IsDoomed(key) || MayHaveOwners(stored.Value)))
                objects.TryAdd(key, new(key, stored.Value, stored.Value) { IsUnchanged = true });
    }

    bool IsDoomed(KubernetesKey key) =>
        key.Containers().Any(container => ObjectHistory.IsTerminating(objects.GetValueOrDefault(container)?.Current));

    async Task RequireMatchAsync(ObjectFilter alternative, long revision)
    {
        if (
            !objects.Keys.Any(alternative.Matches)
            && !await history
                .AllAtAsync(alternative.Start, revision)
                .AnyAsync(
                    stored => KeyOf(stored.Key, stored.Value) is { } key && alternative.Matches(key),
                    cancellation
                )
        )
            throw new ConfigurationException(
                $"revision {revision} has no {alternative}; check the names and the point in time. To list the"
                    + $" deletions, run: {commands.ListDeletions()}"
            );
    }

    async Task<PointInTime> BeforeDeletionAsync()
    {
        Dictionary<KubernetesKey, Change> deletions = [];
        foreach (var key in filter.NamedObjects())
            deletions[key] = await DeletionAsync(key);
        var revision = deletions.Values.Min(deletion => deletion.Position.Revision) - 1;
        foreach (var (key, deletion) in deletions)
            if (deletion.Before.ModRevision > revision && !await HadVersionAsync(key, deletion.Before.Value, revision))
                throw new ConfigurationException(
                    $"{ObjectText.Title(key)} was written after another selected object was deleted, so it could"
                        + " return in an earlier version; restore them one at a time"
                );
        return new() { Revision = revision };
    }

    async Task<bool> HadVersionAsync(KubernetesKey key, ByteString version, long revision) =>
        await history.AtAsync(key, revision) is { } stored
        && KubernetesObject.Read(stored) is { } earlier
        && KubernetesObject.Read(version) is { } later
        && ServerManagedFields.AreEquivalent(key, earlier, later);

    /// <summary>
    /// Returns the write with which an object's latest deletion began. For an encrypted object it may be too late,
    /// which <see cref="DeletionMarks"/> finds out.
    /// </summary>
    async Task<Change> DeletionAsync(KubernetesKey key)
    {
        var current = await history.CurrentAsync(key);
        var isMarked =
            current is not null
            && KubernetesObject.IsEncrypted(current.Value)
            && (await encrypted.CurrentAsync(key)).IsTerminating();
        var name = ObjectText.Title(key);
        var deletion = isMarked
            ? await history.UpdatesAsync(key, current!.ModRevision).FirstOrDefaultAsync(cancellation)
            : await history.DeletionAsync(key);
        if (deletion is null)
            throw new ConfigurationException(
                $"the recent history contains no deletion of {name}; check the name, or specify a point in time with"
                    + " --at. To search older backups, run:"
                    + $" {commands.ListOlderChanges(key)}"
            );
        // Decrypting a terminating container would show it to the controller that empties containers.
        return key.Resource.IsContainer && KubernetesObject.IsEncrypted(deletion.Before.Value)
            ? throw new ConfigurationException(
                $"{name} is encrypted, so the start of its deletion is unknown; use --at"
            )
            : deletion;
    }

    /// <summary>An unknown directory can be the prefix of another API server, so its values must confirm it.</summary>
    KubernetesKey? KeyOf(ByteString stored, ByteString value) =>
        KubernetesKey.Under(filter.Prefix, stored.ToStringUtf8()) is { } key
        && (key.Resource.Group is not null || KubernetesKey.Of(stored.Span, value.Span) == key)
            ? key
            : null;

    static bool MayHaveOwners(ByteString value) => ObjectMetadata.Read(value) is not { Owners: [] };
}
