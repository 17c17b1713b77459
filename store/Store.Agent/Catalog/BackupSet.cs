using Store.Agent.Format;
using Store.Agent.Targets;

namespace Store.Agent.Catalog;

/// <summary>The usable backups of one incarnation of a cluster. Each restore starts a new backup set.</summary>
public sealed record BackupSet(IReadOnlyList<Manifest> Backups)
{
    /// <summary>The value that selects the set in a restore.</summary>
    public string Id => Backups[0].Incarnation;

    /// <inheritdoc cref="Manifest.ClusterName"/>
    public string? ClusterName => Backups.MaxBy(backup => (backup.Sequence, backup.AppliedIndex))!.ClusterName;

    /// <summary>The latest revision that can be restored, or <c>null</c> if the set has no full backup.</summary>
    public long? Revision => RecoveryPlan.Newest(Backups)?.Until;

    /// <summary>Returns the recovery windows, oldest first.</summary>
    public IReadOnlyList<RecoveryWindow> Windows(DateTimeOffset now) =>
        RecoveryWindow.FindAll(BackupTimeline.WithCorrectedTimes(Backups, now));

    /// <summary>Returns the sets, starting with the one that was backed up last.</summary>
    public static IReadOnlyList<BackupSet> FindAll(CatalogContent content) =>
        [
            .. content
                .Backups.GroupBy(backup => backup.DirectoryPath)
                .OrderByDescending(set => set.Max(backup => backup.Time))
                .Select(set => new BackupSet([.. set])),
        ];

    /// <summary>
    /// Returns whether a location has any backups, usable or not. It needs no key. The backups of other locations below
    /// this one do not count.
    /// </summary>
    /// <exception cref="BackupException">The location cannot be listed.</exception>
    public static async Task<bool> AnyAsync(IBackupTarget target, CancellationToken cancellationToken) =>
        (await target.ListAsync("", cancellationToken)).Any(stored => BackupName.IsOwnManifest(stored.Name));
}
