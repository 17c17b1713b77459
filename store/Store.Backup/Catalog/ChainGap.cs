using Store.Backup.Format;

namespace Store.Backup.Catalog;

/// <summary>
/// Intact incremental backups that cannot be restored, because one before them is missing or damaged. A copy of a live
/// location has such a gap if a merge overtook the copy.
/// </summary>
/// <param name="Reached">The last revision that the backups before the gap have, or 0 if there are none.</param>
sealed record ChainGap(long Reached, IReadOnlyList<Manifest> Stranded)
{
    public string Message =>
        $"{Stranded[0].DirectoryPath}: {Stranded.Count} backups up to revision {Stranded.Max(backup => backup.To)}"
        + " cannot be restored, because "
        + (
            Reached == 0
                ? "the full backup before them is missing or damaged"
                : $"the backups of revisions {Reached + 1} to {Stranded[0].From} are missing or damaged"
        );

    public static IReadOnlyList<ChainGap> FindAll(CatalogContent content) =>
        [
            .. content
                .Backups.GroupBy(backup => (backup.DirectoryPath, backup.History))
                .Where(history => history.Any(backup => backup.IsFull) || HasLostItsStart(content, history.First()))
                .SelectMany(history => Find([.. history])),
        ];

    /// <summary>Describes the unusable and the stranded backups of a directory.</summary>
    public static IEnumerable<string> ProblemsOf(CatalogContent content, string directory)
    {
        var own = content.Where(backup => backup.DirectoryPath == directory);
        own = own with
        {
            Unusable =
            [
                .. own.Unusable.Where(error => BackupName.DirectoryOfObject(error.ManifestName ?? "") == directory),
            ],
        };
        return own.UnusableSummary.Concat(
            FindAll(own).Take(CatalogContent.MaxReportedProblems).Select(gap => gap.Message)
        );
    }

    /// <summary>
    /// A history has no full backup while its first one runs, and after that one has failed and another replaced it.
    /// </summary>
    static bool HasLostItsStart(CatalogContent content, Manifest backup) =>
        !content.Backups.Any(other => other.IsFull && other.DirectoryPath == backup.DirectoryPath)
        && !content.Markers.Any(name =>
            BackupName.DirectoryOfObject(name) == backup.DirectoryPath && BackupName.ParseClaim(name) is not null
        );

    static IEnumerable<ChainGap> Find(List<Manifest> history)
    {
        var fullRevisions = history.Where(backup => backup.IsFull).Select(full => full.To).ToList();
        List<(long Reached, Manifest Backup)> stranded = [];
        var reached = 0L;
        foreach (var backup in history.OrderBy(backup => (backup.IsFull ? backup.To : backup.From, !backup.IsFull)))
        {
            if (
                backup.IsFull
                || backup.From <= reached
                || fullRevisions.Exists(revision => backup.From <= revision && revision <= backup.To)
            )
                reached = Math.Max(reached, backup.To);
            else
                stranded.Add((reached, backup));
        }
        return stranded
            .GroupBy(each => each.Reached, each => each.Backup)
            .Select(gap => new ChainGap(gap.Key, [.. gap]));
    }
}
