using System.Collections.Concurrent;
using Store.Backup.Format;
using Store.Backup.Targets;
using Store.Client;

namespace Store.Backup.Catalog;

/// <summary>The result of reading a listed manifest. If it has neither, the manifest no longer exists.</summary>
sealed record ListedManifest(StoredObject Stored, Manifest? Manifest, BackupException? Error = null)
{
    /// <summary>Whether the set's <see cref="CatalogIndex"/> has the manifest.</summary>
    public bool IsIndexed { get; init; }
}

/// <summary>
/// Reads manifests in parallel and remembers them. A manifest is immutable, so it is read again only if a listing shows
/// that its object has changed. This class is thread-safe.
/// </summary>
sealed class ManifestCache(ManifestReader reader)
{
    public const int ParallelReads = 32;

    /// <summary>The number of manifests after which the memory limit is updated with their abridged sizes.</summary>
    const int BatchSize = 512;

    /// <summary>The most that a manifest's fixed fields, or one of its points, parts or files, takes as JSON.</summary>
    const int FixedBytes = 1024,
        ItemBytes = 200;

    /// <summary>A manifest that was not found through a listing has no modification time until it is listed.</summary>
    readonly ConcurrentDictionary<string, ListedManifest> entries = new(StringComparer.Ordinal);

    public Manifest? Find(string name) => entries.GetValueOrDefault(name)?.Manifest;

    public bool Has(StoredObject stored) => Lookup(stored) is not null;

    public IEnumerable<ListedManifest> Below(string prefix) =>
        entries.Where(each => each.Key.StartsWith(prefix, StringComparison.Ordinal)).Select(each => each.Value);

    public void Add(ListedManifest entry) => entries[entry.Stored.Name] = entry;

    public void Remove(string name) => entries.TryRemove(name, out _);

    /// <summary>Forgets the manifests below a prefix that a listing no longer has.</summary>
    public void Retain(string prefix, IEnumerable<StoredObject> listing)
    {
        foreach (var name in Below(prefix).Select(entry => entry.Stored.Name).Except(listing.Select(each => each.Name)))
            Remove(name);
    }

    /// <summary>Forgets the unusable manifests, which may have been corrupted in transit.</summary>
    public void ForgetErrors()
    {
        foreach (var entry in entries.Where(each => each.Value.Error is not null))
            entries.TryRemove(entry);
    }

    public async Task<List<ListedManifest>> ReadAsync(
        IEnumerable<StoredObject> listing,
        CancellationToken cancellationToken
    )
    {
        var known = listing.Select(stored => (Stored: stored, Entry: Lookup(stored))).ToList();
        List<ListedManifest> found = [.. known.Select(each => each.Entry).OfType<ListedManifest>()];
        // Read the newest manifests first, so that only the oldest are dropped if the memory limit is reached.
        var unread = known
            .Where(each => each.Entry is null)
            .Select(each => each.Stored)
            .OrderByDescending(stored => BackupName.IdOf(stored.Name), StringComparer.Ordinal);
        foreach (var batch in unread.Chunk(BatchSize))
            found.AddRange(await ReadBatchAsync(batch, cancellationToken));
        return found;
    }

    async Task<IEnumerable<ListedManifest>> ReadBatchAsync(StoredObject[] batch, CancellationToken cancellationToken)
    {
        var totalBytes = entries.Sum(each => MemoryOf(each.Value));
        var results = new ListedManifest?[batch.Length];
        foreach (var (i, stored) in batch.Index())
        {
            if (FindDefect(stored, totalBytes) is { } defect)
                results[i] = Unusable(
                    stored,
                    new(BackupFailure.Damaged, $"{UntrustedText.Name(stored.Name)}: {defect}; the backup is unusable")
                );
            else if (BackupName.IsManifest(stored.Name))
                totalBytes += stored.Bytes;
        }
        await Parallel.ForAsync(
            0,
            batch.Length,
            new ParallelOptions { MaxDegreeOfParallelism = ParallelReads, CancellationToken = cancellationToken },
            async (i, token) => results[i] ??= await ReadOneAsync(batch[i], token)
        );
        return results!;
    }

    async Task<ListedManifest> ReadOneAsync(StoredObject stored, CancellationToken cancellationToken)
    {
        try
        {
            if (await reader.ReadAsync(stored.Name, cancellationToken) is not { } manifest)
                return new(stored, Manifest: null);
            return entries[stored.Name] = new(stored, manifest.Abridge());
        }
        catch (BackupException e) when (e.Failure is BackupFailure.Damaged or BackupFailure.Misconfigured)
        {
            return entries[stored.Name] = Unusable(stored, e);
        }
    }

    ListedManifest? Lookup(StoredObject stored)
    {
        if (!entries.TryGetValue(stored.Name, out var entry) || entry.Stored == stored)
            return entry;
        if (entry.Stored.Modified == default && entry.Stored.Bytes == stored.Bytes)
            return entries[stored.Name] = entry with { Stored = stored };
        Remove(stored.Name);
        return null;
    }

    static long MemoryOf(ListedManifest entry) =>
        entry.Manifest switch
        {
            null => 0,
            { IsAbridged: false, IsInLog: false } => entry.Stored.Bytes,
            var kept => FixedBytes + (long)ItemBytes * (kept.Points.Length + kept.Parts.Length + kept.Contents.Length),
        };

    /// <summary>Returns a defect that shows without reading the manifest, or <c>null</c> if there is none.</summary>
    /// <param name="totalBytes">The memory of the other manifests.</param>
    static string? FindDefect(StoredObject stored, long totalBytes)
    {
        var isInLog = LogName.Parse(stored.Name) is not null;
        if (!isInLog && !BackupName.IsValidManifestName(stored.Name))
            return "not a valid manifest name";
        if (!isInLog && stored.Bytes > ManifestValidator.MaxBytes)
            return $"{stored.Bytes} bytes is too large for a manifest";
        return totalBytes + (isInLog ? 0 : stored.Bytes) > ManifestValidator.MaxTotalBytes
            ? $"the manifests exceed {ManifestValidator.MaxTotalBytes >> 20} MiB in total; reduce --pitr-retention-days"
                + $" or remove the directories of deleted clusters"
            : null;
    }

    /// <summary>
    /// If the object is an unrelated file at the backup location, its error has no manifest name, so the file is not
    /// reported as a missing backup.
    /// </summary>
    static ListedManifest Unusable(StoredObject stored, BackupException error) =>
        new(
            stored,
            Manifest: null,
            new(error.Failure, error.Message, error)
            {
                ManifestName =
                    BackupName.IsValidManifestName(stored.Name) || LogName.Parse(stored.Name) is not null
                        ? stored.Name
                        : null,
                ActualLocation = error.ActualLocation,
                IsTemporarilyUnreadable = error.IsTemporarilyUnreadable,
            }
        );
}
