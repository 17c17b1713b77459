using System.Collections.Concurrent;
using Store.Agent.Format;
using Store.Agent.Targets;

namespace Store.Agent.Catalog;

/// <summary>
/// The backups at a target, which are the ones that have a manifest; there is no other index. Manifests are immutable,
/// so each is read once unless the listing shows a change. Thread-safe.
/// </summary>
public sealed class BackupCatalog(IBackupTarget target, BackupKey? key)
{
    const int ListingsMax = 5;

    /// <summary>With what the list told of each when it was read. Of those that were written here it has no time until
    /// they are listed.</summary>
    readonly ConcurrentDictionary<string, (Manifest Manifest, StoredObject Stored)> known = new(StringComparer.Ordinal);

    /// <summary>Of those, the ones whose parts were found missing or cut off, and what is wrong with them.</summary>
    readonly ConcurrentDictionary<string, BackupException> incomplete = new(StringComparer.Ordinal);

    /// <summary>Manifests that were read and cannot be used, as they were then. They are not read again at every look,
    /// but when garbage is collected: the fault may have been one of the way here.</summary>
    readonly ConcurrentDictionary<string, (StoredObject Stored, BackupException Why)> refused = new(
        StringComparer.Ordinal
    );

    /// <param name="folder">Of one cluster; empty for all.</param>
    public async Task<CatalogContent> ReadAsync(string folder, CancellationToken cancellationToken)
    {
        var prefix = folder.Length == 0 ? "" : BackupName.ManifestsOf(folder);
        List<string> before = [];
        for (var look = 1; ; look++)
        {
            List<BackupException> unusable = [];
            var gone = await RefreshAsync(prefix, unusable, cancellationToken);
            // Deltas that are merged disappear after the list was made, and what was made of them is only in the next.
            // Some servers go on listing what they have lost.
            if (gone.Count == 0 || gone.SequenceEqual(before) || look == ListingsMax)
                return BuildContent(prefix, unusable, [.. gone.Intersect(before)]);
            before = gone;
        }
    }

    /// <returns>What was listed and is not there.</returns>
    async Task<List<string>> RefreshAsync(
        string prefix,
        List<BackupException> unusable,
        CancellationToken cancellationToken
    )
    {
        List<string> missing = [];
        var names = (await target.ListAsync(prefix, cancellationToken))
            .Where(stored => BackupName.IsManifest(stored.Name))
            .ToDictionary(stored => stored.Name, StringComparer.Ordinal);
        foreach (
            var gone in known
                .Keys.Concat(refused.Keys)
                .Where(name => name.StartsWith(prefix, StringComparison.Ordinal) && !names.ContainsKey(name))
        )
            Forget(gone);
        foreach (var changed in names.Values.Where(WasChanged))
            Forget(changed.Name);
        var held = names.Where(stored => known.ContainsKey(stored.Key)).Sum(stored => stored.Value.Bytes);
        // The newest first: should there be more than can be held, people miss the oldest.
        foreach (
            var name in names
                .Keys.Where(name => !known.ContainsKey(name))
                .OrderByDescending(BackupName.IdOf, StringComparer.Ordinal)
        )
        {
            var stored = names[name];
            if (refused.TryGetValue(name, out var earlier) && earlier.Stored == stored)
            {
                unusable.Add(earlier.Why);
                continue;
            }
            held += stored.Bytes;
            if (FindDefect(stored, held) is { } wrong)
            {
                held -= stored.Bytes;
                unusable.Add(
                    Unusable(
                        name,
                        new(BackupFailure.Damaged, $"{UntrustedText.Name(name)}: {wrong}; its backup cannot be used")
                    )
                );
                continue;
            }
            try
            {
                // Removed since the list was made: retention is at work.
                if (await ContentAsync(name, cancellationToken) is { } content)
                    known[name] = (Read(name, content), stored);
                else
                    missing.Add(name);
            }
            catch (BackupException e) when (e.Failure is BackupFailure.Damaged or BackupFailure.Misconfigured)
            {
                held -= stored.Bytes;
                var why = Unusable(name, e);
                refused[name] = (stored, why);
                unusable.Add(why);
            }
        }
        return missing;
    }

    /// <summary>Whether a manifest is another one than was read: only the list shows that.</summary>
    bool WasChanged(StoredObject stored)
    {
        if (!known.TryGetValue(stored.Name, out var read) || read.Stored == stored)
            return false;
        if (read.Stored.Modified != default || read.Stored.Bytes != stored.Bytes)
            return true;
        known.TryUpdate(stored.Name, (read.Manifest, stored), read);
        return false;
    }

    /// <summary>Other files at the location are no backups, and none is missed for them.</summary>
    static BackupException Unusable(string name, BackupException why) =>
        new(why.Failure, why.Message, why)
        {
            ManifestName = BackupName.IsOfBackup(name) ? name : null,
            BelongsTo = why.BelongsTo,
            MayReturn = why.MayReturn,
        };

    async Task<byte[]?> ContentAsync(string name, CancellationToken cancellationToken)
    {
        try
        {
            return await target.GetAsync(name, ManifestValidator.BytesMax, cancellationToken);
        }
        catch (BackupException e) when (e.Failure is BackupFailure.Damaged or BackupFailure.Misconfigured)
        {
            throw new BackupException(e.Failure, e.Message, e) { MayReturn = true };
        }
    }

    /// <param name="unusable">Those that are known to be.</param>
    /// <param name="lost">What was listed again after it was not there.</param>
    CatalogContent BuildContent(string prefix, List<BackupException> unusable, List<string> lost)
    {
        List<Manifest> backups = [];
        foreach (
            var (name, (manifest, _)) in known.Where(each => each.Key.StartsWith(prefix, StringComparison.Ordinal))
        )
            if (incomplete.TryGetValue(name, out var lacks))
                unusable.Add(lacks);
            else
                backups.Add(manifest);
        unusable.AddRange(
            lost.Where(name => !backups.Any(backup => Covers(backup, name)))
                .Select(name => new BackupException(
                    BackupFailure.Damaged,
                    $"{UntrustedText.Name(name)}: it is listed, but it is not there;" + " its backup cannot be used"
                )
                {
                    ManifestName = name,
                })
        );
        return new(backups, unusable);
    }

    /// <summary>Whether a delta was made later that has what a listed one had. That one was removed then, and some
    /// servers list it for longer.</summary>
    static bool Covers(Manifest delta, string removed)
    {
        var (from, to) = BackupName.RevisionsOf(removed);
        return !delta.IsFull
            && (ulong)delta.To >= to
            && (ulong)delta.From <= from
            && string.CompareOrdinal(delta.Id, BackupName.IdOf(removed)) > 0
            && removed.StartsWith(BackupName.ManifestsOf(delta.Folder), StringComparison.Ordinal);
    }

    /// <summary>As far as it shows without reading it.</summary>
    /// <param name="held">By all manifests with this one.</param>
    static string? FindDefect(StoredObject stored, long held) =>
        !BackupName.IsOfBackup(stored.Name) ? "no manifest has such a name"
        : stored.Bytes > ManifestValidator.BytesMax ? $"it has {stored.Bytes} bytes, which no manifest has"
        : held > ManifestValidator.TotalBytesMax
            ? $"there are more than {ManifestValidator.TotalBytesMax >> 20} MiB of manifests; keep every moment of"
                + " fewer days, or remove the folders of clusters that are gone"
        : null;

    void Forget(string name)
    {
        known.TryRemove(name, out _);
        incomplete.TryRemove(name, out _);
        refused.TryRemove(name, out _);
    }

    /// <summary>A manifest only counts in its own place.</summary>
    Manifest Read(string name, byte[] content)
    {
        var shown = UntrustedText.Name(name);
        var manifest = ManifestSerializer.Read(shown, content, key);
        var own = BackupName.Of(manifest);
        if (own == name)
            return manifest;
        if (name.EndsWith("/" + own, StringComparison.Ordinal))
        {
            var place = $"{target.Location.TrimEnd('/')}/{UntrustedText.Name(name[..^(own.Length + 1)])}";
            throw new BackupException(BackupFailure.Misconfigured, $"{shown}: the backup is one of {place}")
            {
                BelongsTo = place,
            };
        }
        throw new BackupException(
            BackupFailure.Damaged,
            $"{shown}: the manifest is that of {own}; its backup cannot be used"
        );
    }

    /// <summary>Makes the backup exist. That there is such an object already can only mean that an earlier try was done
    /// although it failed.</summary>
    internal async Task PublishAsync(Manifest manifest, CancellationToken cancellationToken)
    {
        var (name, content) = (BackupName.Of(manifest), ManifestSerializer.Write(manifest, key));
        if (
            !await target.PutNewAsync(name, content, cancellationToken)
            && (await target.GetAsync(name, ManifestValidator.BytesMax, cancellationToken))
                .AsSpan()
                .SequenceEqual(content)
                is false
        )
            throw new BackupException(
                BackupFailure.Damaged,
                $"{target.Location}: another object stands at {name}; the backup was not published"
            );
        known[name] = (manifest, new(name, content.Length, default));
    }

    /// <summary>The manifest first: a backup that is listed is whole at every moment.</summary>
    internal async Task RemoveAsync(Manifest manifest, CancellationToken cancellationToken)
    {
        await DeleteAsync(BackupName.Of(manifest), cancellationToken);
        Forget(BackupName.Of(manifest));
        for (var number = 0; number < manifest.Parts.Length; number++)
            await DeleteAsync(BackupName.OfPart(manifest.Folder, manifest.Id, number), cancellationToken);
    }

    /// <summary>Backups go on meanwhile, so that "access denied" alone would puzzle people.</summary>
    async Task DeleteAsync(string name, CancellationToken cancellationToken)
    {
        try
        {
            await target.DeleteAsync(name, cancellationToken);
        }
        catch (BackupException e) when (e.Failure == BackupFailure.Denied)
        {
            throw new BackupException(
                e.Failure,
                $"{e.Message}; old backups cannot be removed: allow deleting there, too. Versioning or Object Lock of a"
                    + " bucket keeps what is deleted",
                e
            );
        }
    }

    /// <summary>
    /// Removes what belongs to no backup: what a crash left behind. It is given time, since another member's backup may
    /// be under way. The other way round, a backup that has lost a part counts as one no longer.
    /// </summary>
    internal async Task<int> CollectGarbageAsync(
        string folder,
        OrphanTracker grace,
        CancellationToken cancellationToken
    )
    {
        refused.Clear();
        // Before the list is made: parts are there before their manifest, so those of these must be in it. One whose
        // backup is removed meanwhile is forgotten at the next look.
        var manifests = known.Where(each => each.Value.Manifest.Folder == folder).ToList();
        var objects = await target.ListAsync(folder + "/", cancellationToken);
        var sizes = objects.ToDictionary(stored => stored.Name, stored => stored.Bytes, StringComparer.Ordinal);
        foreach (var (name, (manifest, _)) in manifests)
        {
            if (FindDefect(manifest, sizes) is { } wrong)
                incomplete[name] = new(BackupFailure.Damaged, $"{name}: {wrong}; its backup cannot be used")
                {
                    ManifestName = name,
                };
            else
                incomplete.TryRemove(name, out _);
        }
        var orphans = grace.Expired(Orphans(objects));
        foreach (var name in orphans)
            await DeleteAsync(name, cancellationToken);
        return orphans.Count;
    }

    /// <summary>What a list of the objects tells; whether their content is right is for verification, drills and
    /// restores.</summary>
    static string? FindDefect(Manifest manifest, Dictionary<string, long> sizes)
    {
        for (var number = 0; number < manifest.Parts.Length; number++)
        {
            var (part, expected) = (
                BackupName.OfPart(manifest.Folder, manifest.Id, number),
                manifest.Parts[number].StoredBytes
            );
            if (!sizes.TryGetValue(part, out var size))
                return $"the object {part} is missing";
            if (size != expected)
                return $"the object {part} has {size} of {expected} bytes";
        }
        return null;
    }

    /// <summary>A list is not of one moment, but a manifest that is missed in it was published after it began, and its
    /// parts are within their grace period.</summary>
    internal static IReadOnlyList<string> Orphans(IReadOnlyList<StoredObject> objects)
    {
        var listed = objects
            .Where(stored => BackupName.IsManifest(stored.Name))
            .Select(stored => BackupName.IdOf(stored.Name))
            .ToHashSet();
        return
        [
            .. objects
                .Where(stored =>
                    !BackupName.IsManifest(stored.Name)
                    && !BackupName.IsVerification(stored.Name)
                    && !listed.Contains(BackupName.IdOf(stored.Name))
                )
                .Select(stored => stored.Name),
        ];
    }
}
