using Store.Agent.Catalog;
using Store.Agent.Format;
using Store.Protocol.Backup;

namespace Store.Agent.Members;

/// <summary>Compares the end of a backup with what a member reports about the same revision.</summary>
static class BackupComparison
{
    /// <param name="head">The member's response, or <c>null</c> if it lacks the revision.</param>
    /// <param name="member">The member's status, which includes every write that preceded the backup.</param>
    public static Relation Compare(Manifest backup, CopyHeader? head, MemberStatus member)
    {
        var relation =
            head is { HasAfterChecksum: true } ? (ContinuesFrom(head, backup) ? Relation.Continued : Relation.Different)
            : backup.To > member.Revision ? Relation.Different
            : Relation.Earlier;
        if (backup.Recovery is not { } id || member.Recoveries is not { } recoveries || id == member.Recovery)
            return relation;

        // --force-new-cluster was used on one side. It does not show whether the original cluster is gone.
        var known = recoveries
            .Items.Select(recovery => BackupName.FormatId(recovery.Id))
            .Prepend(BackupName.FormatId(0));
        var count = known.ToList().IndexOf(id);
        if (count < 0)
            return Relation.Different;
        if (relation != Relation.Different && backup.To <= recoveries.Items[count].StartRevision)
            return Relation.Earlier;
        // A standby has its primary's recoveries, and discards writes only on request.
        return recoveries.IsStandby ? Relation.Different : Relation.Cloned;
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
