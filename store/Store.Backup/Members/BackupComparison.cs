using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Protocol.Backup;

namespace Store.Backup.Members;

/// <summary>Compares the end of a backup with what a member reports about the same revision.</summary>
static class BackupComparison
{
    /// <param name="head">The member's response, or <c>null</c> if it lacks the revision.</param>
    /// <param name="member">The member's status, which includes every write that preceded the backup.</param>
    public static Relation Compare(Manifest backup, CopyHeader? head, MemberStatus member)
    {
        var relation = CompareData(backup, head, member);
        return relation == Relation.Different && !MayHaveRejoined(member, backup) ? Relation.Cloned : relation;
    }

    /// <summary>
    /// Only a standby discards writes by design, when it rejoins a primary that has skipped past their revisions. Any
    /// other member may be a copy whose original still has them: neither a reverted disk nor --force-new-cluster shows
    /// that the original is gone.
    /// </summary>
    static bool MayHaveRejoined(MemberStatus member, Manifest backup) =>
        member.Recoveries is { IsStandby: true } && !IsBehind(member, backup);

    static bool IsBehind(MemberStatus member, Manifest backup) =>
        member.Revision < backup.To || member.AppliedIndex < backup.AppliedIndex;

    static Relation CompareData(Manifest backup, CopyHeader? head, MemberStatus member)
    {
        var relation =
            head is { HasAfterChecksum: true } ? (ContinuesFrom(head, backup) ? Relation.Continued : Relation.Different)
            : IsBehind(member, backup) ? Relation.Different
            : Relation.Earlier;
        if (backup.Recovery is not { } id || member.Recoveries is not { } recoveries || id == member.Recovery)
            return relation;

        // --force-new-cluster was used on one side, so only the revisions before it can be shared.
        var known = recoveries
            .Items.Select(recovery => BackupName.FormatId(recovery.Id))
            .Prepend(BackupName.FormatId(0));
        var count = known.ToList().IndexOf(id);
        return count >= 0 && relation != Relation.Different && backup.To <= recoveries.Items[count].StartRevision
            ? Relation.Earlier
            : Relation.Different;
    }

    /// <summary>
    /// Returns whether the member's history continues from a backup. The backup set and revision are not sufficient,
    /// because reverted disks or a standby that rejoins can reach the same revisions with different content. The log
    /// can advance less than the revision, because a standby applies many revisions with one entry.
    /// </summary>
    public static bool ContinuesFrom(CopyHeader head, Manifest after) =>
        BackupName.DirectoryOf(BackupName.FormatId(head.ClusterId), BackupName.FormatId(head.Incarnation))
            == after.DirectoryPath
        && head.HasAfterChecksum
        && head.AfterChecksum == after.RevisionChecksum
        && head.AppliedIndex >= after.AppliedIndex;
}
