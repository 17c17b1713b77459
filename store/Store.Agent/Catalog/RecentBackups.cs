using Store.Agent.Format;

namespace Store.Agent.Catalog;

/// <summary>One cluster's backups, from which a standby chooses the next one to read.</summary>
/// <param name="backups">The full backups, and at least the incremental backups that the standby may need.</param>
/// <param name="latest">The plan for the latest recovery point.</param>
public sealed class RecentBackups(IReadOnlyList<Manifest> backups, RecoveryPlan latest)
{
    /// <summary>The full backup that <see cref="Newest"/> builds on.</summary>
    public Manifest Full => latest.Chain[0];

    public Manifest Newest => latest.Chain[^1];

    IEnumerable<Manifest> History => backups.Where(backup => backup.History == Newest.History);

    public bool Contains(Manifest backup) => backups.Any(each => each.Id == backup.Id);

    /// <summary>
    /// Returns the backup that continues furthest from a position, or <c>null</c> at the end or before a gap. The last
    /// revisions before a full backup may be in no incremental backup, and are then read from the full backup.
    /// </summary>
    /// <param name="appliedIndex">Orders backups of the same revision. It is 0 if it is not known.</param>
    public Manifest? Next(long revision, ulong appliedIndex) =>
        History
            .Where(backup => (backup.IsFull ? backup.Compacted : backup.From) <= revision)
            .Where(backup => (backup.To, backup.AppliedIndex).CompareTo((revision, appliedIndex)) > 0)
            .OrderBy(backup => (backup.To > revision, !backup.IsFull, backup.To, backup.AppliedIndex))
            .LastOrDefault();

    /// <summary>Returns whether an abandoned history also has a revision, with what may be different content.</summary>
    public bool MayBeOfOtherHistory(long revision) =>
        backups.Any(backup => backup.History != Newest.History && backup.To >= revision);

    /// <summary>Returns the checksum of a revision if a backup ends there.</summary>
    public uint? ChecksumOf(long revision) => History.FirstOrDefault(backup => backup.To == revision)?.RevisionChecksum;

    /// <summary>
    /// Returns the latest time at which no write after a revision had been acknowledged, or the time of the oldest
    /// recovery point if all of them are later.
    /// </summary>
    public DateTimeOffset TimeOf(long revision)
    {
        var points = History.SelectMany(backup => backup.Points);
        return points.Where(point => point.Revision <= revision).Max(point => (DateTimeOffset?)point.Time)
            ?? points.Min(point => point.Time);
    }
}
