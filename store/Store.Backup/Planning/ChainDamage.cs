using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Members;
using Store.Backup.Verification;

namespace Store.Backup.Planning;

/// <summary>Determines whether the backups of a history must not be extended.</summary>
static class ChainDamage
{
    /// <summary>Returns the backup that is due if the member has no history, or only a damaged one.</summary>
    public static NextBackup.Full? NewHistory(
        CatalogContent content,
        Lineage lineage,
        MemberStatus member,
        VerificationResult? verification
    )
    {
        var reason =
            lineage.History is null && content.All.Any(backup => backup.IsFull)
                ? "the member's revision history does not continue from the last backup"
                : Find(lineage.Current(content), member.Revision, verification);
        return reason is null ? null : new(reason) { StartsHistory = true };
    }

    /// <summary>Describes damage in or after the latest full backup, or returns <c>null</c> if there is none.</summary>
    /// <param name="history">The backups of the member's history.</param>
    /// <param name="revision">The member's revision.</param>
    public static string? Find(CatalogContent history, long revision, VerificationResult? verification)
    {
        var full = NextBackup.NewestFull(history.Backups);
        if (history.Damaged.FirstOrDefault(backup => full is null || IsAfter(backup, full)) is { } damaged)
            return $"backup {damaged.Id} is damaged";
        if (full is null)
            return null;
        if (verification is { Problem: not null } && verification.FullBackup == full.Id)
            return "the restore verification has failed";
        if (RecoveryPlan.Newest(history.Backups)!.State.Position < history.Backups.Max(backup => backup.Position))
            return "an incremental backup is missing";
        return history.Unusable.Any(problem =>
            problem is { Failure: BackupFailure.Damaged, IsTemporarilyUnreadable: false, ManifestName: { } name }
            && BackupName.RevisionsOf(name).To is var to
            && to > (ulong)full.To
            && to <= (ulong)revision
        )
            ? "a manifest is damaged"
            : null;
    }

    static bool IsAfter(Manifest backup, Manifest full) =>
        backup.Position > full.Position || backup.Sequence > full.Sequence;
}
