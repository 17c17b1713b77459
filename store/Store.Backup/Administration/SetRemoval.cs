using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Restore;
using Store.Client;
using Store.Protocol.Backup;

namespace Store.Backup.Administration;

/// <summary>Removes a former backup set with everything in its directory, at any feature level.</summary>
static class SetRemoval
{
    public static async Task<AdministerResponse> RunAsync(
        ManagedLocation location,
        AdministerRequest request,
        CancellationToken cancellationToken
    )
    {
        var all = await location.Catalog.ReadAsync("", cancellationToken);
        // A key marks the location as encrypted, which would stop the agents of one that is not.
        if (location is { Key: not null, Cluster: null } && !all.All.Any() && all.Unusable is [var first, ..])
            throw new BackupException(first.Failure, $"no backup can be read: {first.Message}");
        var sets = BackupSet.FindAll(all);
        var directory = await FindAsync(location, request.BackupSet, sets, cancellationToken);
        var objects = await location.Target.ListAsync(directory + "/", cancellationToken);
        var content = await location.Catalog.ReadAsync(directory, cancellationToken);
        // The set may be from before the location had a key.
        if (location.Key is not null && !content.All.Any())
            content = await new BackupCatalog(location.Target, key: null).ReadAsync(directory, cancellationToken);
        if (
            content.Unusable.FirstOrDefault(error => error.Failure != BackupFailure.Damaged) is { } foreign
            && !content.All.Any()
        )
            throw new BackupException(foreign.Failure, $"the backup set cannot be read: {foreign.Message}");
        var holds = objects
            .Select(stored => BackupName.ParseHold(stored.Name))
            .OfType<(string Manifest, string Name)>();
        if (holds.Where(hold => objects.Any(stored => stored.Name == hold.Manifest)).ToList() is [_, ..] active)
            throw Refusal(
                $"it has the holds {string.Join(", ", active.Select(hold => hold.Name))}; release them first"
            );
        // The log can be newer than every readable manifest.
        var lastWrite = content is { Backups: [_, ..], Unusable: [] }
            ? content.Backups.Max(backup => backup.Time)
            : objects.Where(stored => IsBackup(stored.Name)).Select(stored => stored.Modified).DefaultIfEmpty().Max();
        var hasClaim = objects.Any(stored =>
            BackupName.ParseClaim(stored.Name) is { } claim
            && location.Time.GetUtcNow() - claim.Time < RecoveryWindow.MinGap
        );
        if (hasClaim || MayBeRunning(location, directory, lastWrite, sets))
            throw Refusal("its cluster may still be running, because it has a recent backup and no successor");

        var result = await BackupListing.DescribeAsync(location, content, [.. content.All], cancellationToken);
        var bytes = objects.Sum(stored => stored.Bytes);
        result.Summary =
            $"{(request.DryRun ? "would remove" : "removed")} backup set {request.BackupSet}: {objects.Count} objects,"
            + $" {BackupAdministration.FormatSize(bytes)}";
        if (request.DryRun)
            return result;
        foreach (var marker in SuccessorMarkers(directory, sets))
            await location.Target.PutNewAsync(marker, "\n"u8.ToArray(), cancellationToken);
        await location.Catalog.RemoveAllAsync(
            objects,
            new ProgressLine(location.Progress, "removed", bytes).Advance,
            cancellationToken
        );
        return result;
    }

    /// <summary>Without a marker, a time in the removed set would select the last state of an earlier one.</summary>
    static IEnumerable<string> SuccessorMarkers(string directory, IReadOnlyList<BackupSet> sets) =>
        from removed in sets
        where removed.Backups[0].DirectoryPath == directory
        from earlier in SetSelection.RelativesOf(removed, sets)
        where earlier.Incarnation != removed.Incarnation && earlier.Ended <= removed.Began
        select BackupName.ForSuccessor(earlier.Backups[0].DirectoryPath, removed.Began);

    static bool IsBackup(string name) => BackupName.IsManifest(name) || LogName.Parse(name) is not null;

    static async Task<string> FindAsync(
        ManagedLocation location,
        string id,
        IReadOnlyList<BackupSet> sets,
        CancellationToken cancellationToken
    )
    {
        if (sets.FirstOrDefault(set => set.HasClone && set.Id == id) is { } clone)
            throw Refusal($"it shares backups with a clone; to remove both, specify --backup-set {clone.Incarnation}");
        var found = (await BackupSet.DirectoriesAsync(location.Target, cancellationToken))
            .Where(directory => directory == id || ManagedLocation.IncarnationOf(directory) == id)
            .Where(directory => location.IsAccessible(directory, sets))
            .ToList();
        if (found is not [var only])
            throw new BackupException(BackupFailure.NotRecoverable, $"backup set {id} was not found");
        return only == location.Cluster?.Member.DirectoryPath ? throw Refusal("this cluster writes to it") : only;
    }

    /// <summary>An idle cluster writes only its full backups. A set has ended if a successor began after it.</summary>
    static bool MayBeRunning(
        ManagedLocation location,
        string directory,
        DateTimeOffset lastWrite,
        IReadOnlyList<BackupSet> sets
    )
    {
        var incarnation = ManagedLocation.IncarnationOf(directory);
        var own = sets.FirstOrDefault(set => set.Incarnation == incarnation);
        var successors = sets.Where(set =>
                set.Incarnation != incarnation
                && set.ClusterName == own?.ClusterName
                && (set.ClusterName is not null || set.DescendsFrom(incarnation))
            )
            .Select(set => set.Began);
        if (
            location.Cluster?.Member.Ancestry is { Restore: { } restore } ancestry
            && ancestry.Incarnations.Contains(incarnation)
        )
            successors = successors.Append(restore.Time);
        return location.Time.GetUtcNow() - lastWrite < 2 * location.FullInterval
            && !successors.Any(began => began >= lastWrite);
    }

    static BackupException Refusal(string reason) =>
        new(BackupFailure.Misconfigured, $"the backup set cannot be removed: {reason}");
}
