using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Protocol.Backup;

namespace Store.Backup.Administration;

/// <summary>Creates and releases holds. Within a backup set, a name keeps one backup.</summary>
static class BackupHolds
{
    public static async Task<AdministerResponse> KeepAsync(
        ManagedLocation location,
        AdministerRequest request,
        CancellationToken cancellationToken
    )
    {
        var content = await location.ReadAsync(request, cancellationToken);
        var full = content.All.FirstOrDefault(backup => backup.IsFull && backup.Id == request.Backup)
            ?? throw Refusal($"there is no full backup with the ID {request.Backup}; list the backups to find it");
        RequireFree(content, full.DirectoryPath, request.Hold, full.Id);
        await location.Catalog.HoldAsync(full, request.Hold, cancellationToken);
        // Retention may have removed the backup before it could see the hold.
        content = await location.Catalog.ReadAsync(full.DirectoryPath, cancellationToken);
        if (!content.Holds.Any(hold => hold.Name == request.Hold && hold.Backup.Id == full.Id))
            throw Refusal($"backup {full.Id} has just expired");
        var result = await BackupListing.DescribeAsync(location, content, [full], cancellationToken);
        result.Summary = $"backup {full.Id} is kept until the hold {request.Hold} is released";
        return result;
    }

    /// <summary>Only one hold is released, because other clusters at the location may use the same name.</summary>
    public static async Task<AdministerResponse> ReleaseAsync(
        ManagedLocation location,
        AdministerRequest request,
        CancellationToken cancellationToken
    )
    {
        var content = await location.ReadAsync(request, cancellationToken);
        var held = content.Holds.Where(hold => hold.Name == request.Hold).Select(hold => hold.Backup).ToList();
        if (held is [])
            throw Refusal($"no backup has the hold {request.Hold}; list the backups to see their holds");
        if (held.Select(backup => backup.Incarnation).Distinct().ToList() is [_, _, ..] sets)
            throw Refusal($"the backup sets {string.Join(", ", sets)} have this hold; select one with --backup-set");
        var markers = held.ConvertAll(backup => BackupName.ForHold(BackupName.ForManifest(backup), request.Hold));
        foreach (var marker in markers)
            await location.Target.DeleteAsync(marker, cancellationToken);
        content = content with { Markers = [.. content.Markers.Except(markers)] };
        var result = await BackupListing.DescribeAsync(location, content, held, cancellationToken);
        result.Summary = $"released the hold {request.Hold}";
        return result;
    }

    /// <summary>Checks that a hold has a valid name, which no other backup of the set has.</summary>
    public static void RequireFree(CatalogContent content, string directory, string name, string? backupId)
    {
        if (!BackupName.IsValidHold(name))
            throw Refusal("the name of a hold must have up to 100 lowercase letters, digits, dots and hyphens");
        foreach (var (_, other) in content.Holds.Where(hold => hold.Name == name))
            if (other.DirectoryPath == directory && other.Id != backupId)
                throw Refusal($"the hold {name} already keeps backup {other.Id}; release it or choose another name");
    }

    static BackupException Refusal(string reason) => new(BackupFailure.Misconfigured, reason);
}
