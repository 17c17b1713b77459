using Store.Backup.Format;

namespace Store.Backup.Catalog;

/// <summary>Limits an agent's merges and deletions to the backups that no clone of its cluster depends on.</summary>
/// <remarks>
/// A clone's claim never ends. One that has stopped may be the original, and retention expires nothing in an outage.
/// </remarks>
sealed class CleanupScope
{
    /// <summary>
    /// How long the agent of another history has to notice a new history, and to record it as a clone.
    /// </summary>
    static readonly TimeSpan NoticePeriod = TimeSpan.FromMinutes(10);

    readonly Lineage lineage;
    readonly Histories histories;
    readonly List<string> clones;
    readonly DateTimeOffset now;

    public CleanupScope(CatalogContent content, Lineage lineage, DateTimeOffset now)
    {
        (this.lineage, this.now) = (lineage, now);
        histories = new(content.All);
        Content = lineage.WithoutClones(content);
        clones =
        [
            .. histories.NewestFirst.Where(other =>
                histories.AreClones(lineage.History, other)
                || lineage.Forks.Any(fork => fork.IsClone && fork.History == other)
            ),
        ];
    }

    /// <summary>The backups that retention considers.</summary>
    public CatalogContent Content { get; }

    public bool HasClone => clones.Count > 0;

    /// <summary>The backups of the member's history that were compared with the member, and may be merged.</summary>
    public IEnumerable<Manifest> Mergeable =>
        Content.Backups.Where(backup =>
            backup.History == lineage.History && backup.Position <= lineage.End!.Position && MayRemove(backup)
        );

    public bool MayRemove(Manifest backup) =>
        lineage is { History: { } own, HasUnrecordedClone: false }
        && (backup.History == own || (!IsRecent(own) && !IsRecent(backup.Id)))
        && !clones.Exists(clone => histories.IsInPastOf(clone, backup));

    bool IsRecent(string id) => (now - BackupName.TimeOf(id))?.Duration() < NoticePeriod;
}
