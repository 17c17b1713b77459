using Store.Backup.Format;

namespace Store.Backup.Catalog;

/// <summary>The result of reading a <see cref="BackupCatalog"/>.</summary>
/// <param name="Backups">The usable backups of all clusters that were read.</param>
/// <param name="Unusable">
/// The errors of unusable manifests. The corresponding backups are not included in the <paramref name="Backups"/> list.
/// </param>
public sealed record CatalogContent(IReadOnlyList<Manifest> Backups, IReadOnlyList<BackupException> Unusable)
{
    public const int MaxReportedProblems = 10,
        MaxReportedLength = 400;

    /// <summary>The backups that have a damaged part. Each has an error in <see cref="Unusable"/>.</summary>
    public IReadOnlyList<Manifest> Damaged { get; init; } = [];

    /// <summary>The names of the other objects next to the manifests, such as holds.</summary>
    internal IReadOnlyList<string> Markers { get; init; } = [];

    /// <summary>The holds, each with the full backup that it keeps.</summary>
    public IEnumerable<(string Name, Manifest Backup)> Holds =>
        from hold in Markers.Select(BackupName.ParseHold).OfType<(string Manifest, string Name)>()
        join backup in All.Where(backup => backup.IsFull) on hold.Manifest equals BackupName.ForManifest(backup)
        select (hold.Name, backup);

    /// <summary>The usable and the damaged backups.</summary>
    public IEnumerable<Manifest> All => Backups.Concat(Damaged);

    /// <summary>
    /// Selects backups. An error remains if its manifest cannot be read, and so may belong to any of them.
    /// </summary>
    public CatalogContent Where(Func<Manifest, bool> predicate)
    {
        var omitted = Damaged.Where(backup => !predicate(backup)).Select(BackupName.ForManifest).ToHashSet();
        return this with
        {
            Backups = [.. Backups.Where(predicate)],
            Unusable = [.. Unusable.Where(error => !omitted.Contains(error.ManifestName ?? ""))],
            Damaged = [.. Damaged.Where(predicate)],
        };
    }

    /// <summary>Removes backups and adds usable ones. Repeating the change has no effect.</summary>
    internal CatalogContent Replace(IEnumerable<Manifest> removed, IReadOnlyCollection<Manifest> added)
    {
        var ids = removed.Concat(added).Select(backup => (backup.Incarnation, backup.Id)).ToHashSet();
        var rest = Where(backup => !ids.Contains((backup.Incarnation, backup.Id)));
        return rest with { Backups = [.. rest.Backups, .. added] };
    }

    internal static CatalogContent Combine(IReadOnlyList<CatalogContent> sets) =>
        new([.. sets.SelectMany(set => set.Backups)], [.. sets.SelectMany(set => set.Unusable)])
        {
            Damaged = [.. sets.SelectMany(set => set.Damaged)],
            Markers = [.. sets.SelectMany(set => set.Markers)],
        };

    /// <summary>
    /// A summary of the unusable manifests for logs and status reports. It contains the first few errors and the number
    /// of remaining errors. The size is limited because anyone with write access to the backup location can create any
    /// number of manifests with long names.
    /// </summary>
    public IReadOnlyList<string> UnusableSummary =>
        [
            .. Unusable
                .Take(MaxReportedProblems)
                .Select(problem => problem.Message)
                .Select(reason => reason.Length <= MaxReportedLength ? reason : reason[..MaxReportedLength] + "..."),
            .. Unusable.Count <= MaxReportedProblems
                ? []
                : new[] { $"and {Unusable.Count - MaxReportedProblems} more" },
        ];
}
