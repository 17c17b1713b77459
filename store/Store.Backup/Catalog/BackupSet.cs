using Store.Backup.Format;
using Store.Backup.Targets;

namespace Store.Backup.Catalog;

/// <summary>
/// The usable backups of one incarnation of a cluster. Each restore starts a new backup set. If clones share an
/// incarnation, each has its own set, and the backups from before their fork belong to all of them.
/// </summary>
public sealed record BackupSet(CatalogContent Content)
{
    public IReadOnlyList<Manifest> Backups => Content.Backups;

    public string Incarnation => Backups[0].Incarnation;

    /// <summary>The value that selects the set in a restore.</summary>
    public string Id
    {
        get => field ?? Incarnation;
        private init;
    }

    /// <summary>Whether another set has the same incarnation.</summary>
    public bool HasClone => Id != Incarnation;

    /// <summary>The IDs that the set has had, or would have had next to a clone.</summary>
    IReadOnlyList<string> HistoryIds { get; init; } = [];

    /// <summary>
    /// Returns whether a value of --backup-set matches. A cluster ID or incarnation can match several sets.
    /// </summary>
    public bool Matches(string id) =>
        id == Backups[0].ClusterId || id == Incarnation || id == Backups[0].DirectoryPath || HistoryIds.Contains(id);

    /// <inheritdoc cref="Manifest.ClusterName"/>
    public string? ClusterName => Backups.MaxBy(backup => (backup.Sequence, backup.AppliedIndex))!.ClusterName;

    /// <inheritdoc cref="Manifest.Ancestry"/>
    public Ancestry? Ancestry =>
        Backups.Where(backup => backup.Ancestry is not null).MaxBy(backup => backup.Sequence)?.Ancestry;

    /// <summary>The earliest sign of the incarnation, which may precede the backups that remain.</summary>
    public DateTimeOffset Began =>
        Backups
            .SelectMany(backup => new[] { backup.Points[0].Time, BackupName.TimeOf(backup.History) })
            .Append(Ancestry?.Restore?.Time)
            .Min()!
            .Value;

    /// <summary>The time of the last backup.</summary>
    public DateTimeOffset Ended => Content.All.Max(backup => backup.Time);

    public bool DescendsFrom(string incarnation) => Ancestry?.Incarnations.Contains(incarnation) is true;

    /// <summary>Returns whether a set that has been removed took over between the last backup and a time.</summary>
    public bool WasSucceededBy(DateTimeOffset time) =>
        time > Ended
        && Content
            .Markers.Where(marker => BackupName.DirectoryOfObject(marker) == Backups[0].DirectoryPath)
            .Select(BackupName.ParseSuccessor)
            // The name has whole seconds.
            .Any(began => began <= time && began > Ended.AddSeconds(-1));

    /// <summary>Returns whether a recovery window contains a time.</summary>
    public bool Covers(DateTimeOffset time, DateTimeOffset now) =>
        Windows(now).Any(window => window.From <= time && time <= window.Until);

    /// <summary>The latest revision that can be restored, or <c>null</c> if the set has no full backup.</summary>
    public long? Revision => RecoveryPlan.Newest(Backups)?.Until;

    /// <summary>Returns the recovery windows, oldest first.</summary>
    public IReadOnlyList<RecoveryWindow> Windows(DateTimeOffset now) =>
        RecoveryWindow.FindAll(BackupTimeline.WithCorrectedTimes(Backups, now));

    /// <summary>Returns the sets, starting with the one that was backed up last.</summary>
    public static IReadOnlyList<BackupSet> FindAll(CatalogContent content) =>
        [
            .. content
                .Backups.Select(backup => backup.DirectoryPath)
                .Distinct()
                .SelectMany(directory => Split(In(content, directory)))
                .Where(set => set.Backups.Count > 0)
                .OrderByDescending(set => set.Backups.Max(backup => backup.Time)),
        ];

    /// <summary>
    /// Keeps the errors of all clusters, because a restore must not overlook a newer one that is damaged.
    /// </summary>
    static CatalogContent In(CatalogContent content, string directory) =>
        content.Where(backup => backup.DirectoryPath == directory) with
        {
            Unusable = content.Unusable,
        };

    static IEnumerable<BackupSet> Split(CatalogContent cluster)
    {
        var histories = Histories.WithUnrecordedClone(cluster.All);
        var clones = histories.Clones();
        if (clones is [])
            return [new(cluster) { HistoryIds = [.. histories.NewestFirst.Select(Histories.SetIdOf)] }];
        return clones.Select(clone => new BackupSet(cluster.Where(backup => histories.IsInPastOf(clone, backup)))
        {
            Id = Histories.SetIdOf(clone),
            HistoryIds =
            [
                .. histories.NewestFirst.Where(other => !histories.AreClones(clone, other)).Select(Histories.SetIdOf),
            ],
        });
    }

    /// <summary>
    /// Returns whether a location has any backups, usable or not. It needs no key. The backups of other locations below
    /// this one do not count.
    /// </summary>
    /// <exception cref="BackupException">The location cannot be listed.</exception>
    public static async Task<bool> AnyAsync(IBackupTarget target, CancellationToken cancellationToken)
    {
        foreach (var directory in await DirectoriesAsync(target, cancellationToken))
        {
            var listing = await target.ListAsync(BackupName.ManifestsOf(directory), cancellationToken);
            if (listing.Any(stored => BackupName.IsOwnManifest(stored.Name)))
                return true;
        }
        return false;
    }

    /// <summary>Returns the directories of a location's clusters.</summary>
    internal static async Task<IEnumerable<string>> DirectoriesAsync(
        IBackupTarget target,
        CancellationToken cancellationToken
    ) => (await target.ListDirectoriesAsync("", cancellationToken)).Where(BackupName.IsSetDirectory);
}
