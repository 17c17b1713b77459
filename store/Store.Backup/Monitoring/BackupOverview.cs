using Store.Backup.Catalog;

namespace Store.Backup.Monitoring;

/// <summary>
/// The parts of the agent's status that take a pass over all backups. Most steps of the agent change none of them.
/// </summary>
sealed class BackupOverview
{
    /// <summary>The time only matters for determining which timestamps are in the future.</summary>
    static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(5);

    readonly CatalogContent listed;
    readonly Lineage lineage;
    readonly DateTimeOffset at;

    public BackupOverview(CatalogContent listed, Lineage lineage, DateTimeOffset now)
    {
        (this.listed, this.lineage, at) = (listed, lineage, now);
        Past = lineage.Past(listed);
        Clones = [.. BackupSet.FindAll(listed).Where(set => set.HasClone)];
        Newest = RecoveryPlan.Newest(Past.Backups);
        Windows = RecoveryWindow.FindAll(BackupTimeline.WithCorrectedTimes(Past.Backups, now));
        Ambiguous = AmbiguousPeriod.FindAll(Past.Backups, now);
    }

    /// <summary>See <see cref="Lineage.Past"/>.</summary>
    public CatalogContent Past { get; }

    public List<BackupSet> Clones { get; }

    public RecoveryPlan? Newest { get; }

    public IReadOnlyList<RecoveryWindow> Windows { get; }

    public IReadOnlyList<AmbiguousPeriod> Ambiguous { get; }

    public bool IsCurrent(CatalogContent content, Lineage current, DateTimeOffset now) =>
        ReferenceEquals(content, listed) && current.SelectsLike(lineage) && (now - at).Duration() < MaxAge;
}
