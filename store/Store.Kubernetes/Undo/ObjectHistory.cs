using Google.Protobuf;
using Store.Client;
using Store.Kubernetes.Objects;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Store.Protocol.Mvccpb;
using Store.State.History;

namespace Store.Kubernetes.Undo;

/// <summary>The stored values of an object at the restored revision and now.</summary>
/// <param name="Current">The current value, or <c>null</c> if the object is deleted.</param>
sealed record ObjectVersions(KubernetesKey Key, ByteString Restored, ByteString? Current)
{
    /// <summary>Whether the object was deleted, and another one was created with its name.</summary>
    public bool IsRecreated { get; init; }

    public bool IsUnchanged { get; init; }

    /// <summary>
    /// The Namespace, CRD or owner through which the object belongs to a restore that does not select it.
    /// </summary>
    public KubernetesKey? Cause { get; init; }

    /// <summary>
    /// Whether the link to <see cref="Cause"/> is unproven, because an object on the way is encrypted.
    /// </summary>
    public bool IsPresumed { get; init; }

    public bool IsDeleted => Current is null || IsRecreated || ObjectHistory.IsTerminating(Current);
}

/// <summary>Reads the stored versions of individual Kubernetes objects.</summary>
sealed class ObjectHistory(IObjectStorage connection, CancellationToken cancellation)
{
    const int MaxDeletions = 100_000;

    /// <summary>The time of each key's first deletion, and their number, for the types that were queried.</summary>
    readonly Dictionary<KubernetesResource, Dictionary<ByteString, (long TimeMs, int Count)>> removals = [];

    /// <summary>Revisions that a list of changes has omitted because no backup has them, or <c>null</c>.</summary>
    public RevisionGap? Gap { get; private set; }

    public async Task<KeyValue?> CurrentAsync(KubernetesKey key) =>
        (await connection.RangeAsync(new RangeRequest { Key = BytesOf(key) }, cancellation)).Kvs.FirstOrDefault();

    public async Task<ByteString?> AtAsync(KubernetesKey key, long revision)
    {
        var request = new ContentRequest
        {
            Key = BytesOf(key),
            At = new() { Revision = revision },
        };
        var found = connection.ContentAsync(request).SelectMany(response => response.Kvs);
        return (await found.LastOrDefaultAsync(cancellation))?.Value;
    }

    /// <summary>Returns the keys under a prefix at a revision.</summary>
    public IAsyncEnumerable<KeyValue> AllAtAsync(string prefix, long revision)
    {
        var start = ByteString.CopyFromUtf8(prefix);
        var request = new ContentRequest
        {
            Key = start,
            RangeEnd = KeySelection.PrefixEnd(start),
            At = new() { Revision = revision },
        };
        return connection.ContentAsync(request).SelectMany(response => response.Kvs);
    }

    /// <summary>Returns the versions that were written after a revision, newest first.</summary>
    public IAsyncEnumerable<KeyValue> SinceAsync(KubernetesKey key, long revision)
    {
        var request = new ChangesRequest
        {
            Key = BytesOf(key),
            Since = new() { Revision = revision },
        };
        return ListAsync(request).Where(change => change.After is not null).Select(change => change.After);
    }

    /// <summary>
    /// Finds the write that began an object's latest deletion, either by removing the key or by setting the
    /// deletionTimestamp. Its <c>Before</c> is the last live version. Returns <c>null</c> if the history has none.
    /// </summary>
    /// <param name="until">The last revision to search, or <c>null</c> for the current revision.</param>
    public async Task<Change?> DeletionAsync(KubernetesKey key, long? until = null) =>
        await ChangesAsync(key, until)
            .FirstOrDefaultAsync(
                change =>
                    change.Before is { } before
                    && !IsTerminating(before.Value)
                    && (change.After is null || IsTerminating(change.After.Value)),
                cancellation
            );

    /// <summary>
    /// Returns the updates that led to an object's version at a revision, newest first. They end at its creation, or
    /// where the history ends.
    /// </summary>
    public IAsyncEnumerable<Change> UpdatesAsync(KubernetesKey key, long revision) =>
        ChangesAsync(key, revision).TakeWhile(change => change is { Before: not null, After: not null });

    /// <summary>Returns the deletions of the keys under a prefix, newest first.</summary>
    public IAsyncEnumerable<Change> DeletionsAsync(string prefix, PointInTime? since, bool keysOnly = false)
    {
        var range = new KeySelection(prefix, HasPrefixFlag: true);
        var request = new ChangesRequest
        {
            Key = range.Key,
            RangeEnd = range.RangeEnd,
            Since = since,
            DeletionsOnly = true,
            KeysOnly = keysOnly,
            Limit = MaxDeletions,
        };
        return ListAsync(request);
    }

    /// <summary>Returns when a key was first deleted after a revision, in Unix milliseconds, or <c>null</c>.</summary>
    /// <param name="revision">Must be the same in all calls.</param>
    public async Task<long?> DeletionTimeAsync(KubernetesKey key, long revision) =>
        await RemovalsAsync(key, revision) is { Count: > 0 } found ? found.TimeMs : null;

    /// <summary>
    /// Returns the revision at which the latest deletion of a missing or terminating object began, if the object was
    /// deleted and created again after a revision. Otherwise, returns <c>null</c>.
    /// </summary>
    /// <param name="revision">Must be the same in all calls.</param>
    public async Task<long?> RepeatedDeletionAsync(PlannedObject planned, long revision) =>
        (await RemovalsAsync(planned.Key, revision)).Count > (planned.Current is null ? 1 : 0)
        && await DeletionAsync(planned.Key) is { } latest
        && latest.Before.CreateRevision > revision
            ? latest.Position.Revision
            : null;

    public static bool IsTerminating(ByteString? value) =>
        value is not null && ObjectMetadata.Read(value) is { IsTerminating: true };

    public static ByteString BytesOf(KubernetesKey key) => ByteString.CopyFromUtf8(key.ToString());

    /// <summary>Returns the key of a cluster-scoped built-in object under the same prefix as another key.</summary>
    public static KubernetesKey ClusterKey(KubernetesKey sibling, string directory, string name) =>
        new(sibling.Prefix, KubernetesResource.BuiltIn[directory], Namespace: null, name);

    async Task<(long TimeMs, int Count)> RemovalsAsync(KubernetesKey key, long revision)
    {
        if (!removals.TryGetValue(key.Resource, out var byKey))
        {
            byKey = removals[key.Resource] = [];
            var deletions = DeletionsAsync(
                $"{key.Prefix}{key.Resource.Directory}/",
                new() { Revision = revision },
                keysOnly: true
            );
            await foreach (var deletion in deletions.WithCancellation(cancellation))
                byKey[deletion.Key] = (deletion.TimeMs, byKey.GetValueOrDefault(deletion.Key).Count + 1);
        }
        return byKey.GetValueOrDefault(BytesOf(key));
    }

    /// <summary>
    /// Omits the changes made while the key had an undo record of <see cref="TemporaryWrites"/>. The rollback, or a
    /// controller's reaction to the temporary value, would look like the object's deletion.
    /// </summary>
    async IAsyncEnumerable<Change> ChangesAsync(KubernetesKey key, long? until)
    {
        var temporary = await ChangesAsync(TemporaryWrites.RecordKey(key), until: null)
            .Where(record => record is { Before: not null, After: null })
            .Select(record => (First: record.Before.CreateRevision, Last: record.Position.Revision))
            .ToListAsync(cancellation);
        await foreach (var change in ChangesAsync(BytesOf(key), until).WithCancellation(cancellation))
            if (change.Position.Revision is var at && !temporary.Exists(each => each.First <= at && at <= each.Last))
                yield return change;
    }

    IAsyncEnumerable<Change> ChangesAsync(ByteString key, long? until)
    {
        var request = new ChangesRequest
        {
            Key = key,
            Before = until is { } last ? new() { Revision = last + 1 } : null,
        };
        return ListAsync(request);
    }

    /// <summary>A gap must not prevent a restore to the state before it, which the backups have in full.</summary>
    IAsyncEnumerable<Change> ListAsync(ChangesRequest request) =>
        connection
            .ChangesAsync(new(request) { WithBackups = true, AllowGaps = true })
            .SelectMany(response =>
            {
                Gap ??= response.Gap;
                return response.Changes;
            });
}
