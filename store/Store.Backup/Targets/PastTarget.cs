using System.Collections.Concurrent;
using System.Runtime.CompilerServices;

namespace Store.Backup.Targets;

/// <summary>A read-only view of a versioned bucket as it was at a time, according to the server's clock.</summary>
sealed class PastTarget(ObjectStoreTarget bucket, DateTimeOffset time) : IBackupTarget
{
    /// <summary>The versions that listings have found. The past does not change, so they stay valid.</summary>
    readonly ConcurrentDictionary<string, ObjectVersion> known = new(StringComparer.Ordinal);
    volatile bool isVersioned;

    public string Location => $"{bucket.Location} as of {time.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss.FFFFFFF}Z";

    public async Task<byte[]?> GetAsync(string name, int maxBytes, CancellationToken cancellationToken) =>
        await ResolveAsync(name, cancellationToken) is { } version
            ? await bucket.GetVersionAsync(name, version.Id, maxBytes, cancellationToken)
            : null;

    public async Task<byte[]?> GetAsync(string name, long from, int bytes, CancellationToken cancellationToken) =>
        await ResolveAsync(name, cancellationToken) is { } version
            ? await bucket.GetVersionAsync(name, version.Id, from, bytes, cancellationToken)
            : null;

    public Task<IReadOnlyList<StoredObject>> ListAsync(string prefix, CancellationToken cancellationToken) =>
        CollectAsync(prefix, after: null, cancellationToken);

    public Task<IReadOnlyList<StoredObject>> ListAsync(
        string prefix,
        string after,
        CancellationToken cancellationToken
    ) => CollectAsync(prefix, after, cancellationToken);

    public async Task<IReadOnlyList<string>> ListDirectoriesAsync(string prefix, CancellationToken cancellationToken)
    {
        await RequireVersioningAsync(cancellationToken);
        var directories = new List<string>();
        foreach (var directory in await bucket.ListVersionedDirectoriesAsync(prefix, cancellationToken))
        {
            if (await ExistingAsync($"{prefix}{directory}/", null, cancellationToken).AnyAsync(cancellationToken))
                directories.Add(directory);
        }
        return directories;
    }

    public Task PutAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        Task.FromException(ReadOnly());

    public Task<bool> PutNewAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        Task.FromException<bool>(ReadOnly());

    public Task DeleteAsync(string name, CancellationToken cancellationToken) => Task.FromException(ReadOnly());

    public void Dispose() => bucket.Dispose();

    async Task<IReadOnlyList<StoredObject>> CollectAsync(
        string prefix,
        string? after,
        CancellationToken cancellationToken
    )
    {
        await RequireVersioningAsync(cancellationToken);
        var objects = new List<StoredObject>();
        long nameChars = 0;
        await foreach (var version in ExistingAsync(prefix, after, cancellationToken))
        {
            nameChars += version.Name.Length;
            ObjectListing.RequireBounded(Location, nameChars);
            known[version.Name] = version;
            objects.Add(new(version.Name, version.Bytes, version.Created));
        }
        return [.. objects.DistinctBy(stored => stored.Name, StringComparer.Ordinal)];
    }

    async IAsyncEnumerable<ObjectVersion> ExistingAsync(
        string prefix,
        string? after,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        await foreach (var (_, history) in bucket.ListHistoriesAsync(prefix, after, time, cancellationToken))
        {
            if (history.Current is { } version)
                yield return version;
        }
    }

    async Task<ObjectVersion?> ResolveAsync(string name, CancellationToken cancellationToken)
    {
        if (known.TryGetValue(name, out var listed))
            return listed;
        await RequireVersioningAsync(cancellationToken);
        // A name sorts before all others that start with it, so the listing can end after its first object.
        var first = await bucket
            .ListHistoriesAsync(name, after: null, time, cancellationToken)
            .FirstOrDefaultAsync(cancellationToken);
        return first.Name == name && first.History.Current is { } version ? known.GetOrAdd(name, version) : null;
    }

    async Task RequireVersioningAsync(CancellationToken cancellationToken)
    {
        if (!isVersioned && !await bucket.KeepsVersionsAsync(cancellationToken))
            throw new BackupException(
                BackupFailure.Misconfigured,
                $"{bucket.Location}: --location-as-of requires versioning, which is not enabled for this location"
            );
        isVersioned = true;
    }

    BackupException ReadOnly() => new(BackupFailure.Misconfigured, $"{Location}: a past state cannot be changed");
}
