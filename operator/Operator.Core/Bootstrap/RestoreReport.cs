using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Bootstrap;

/// <summary>Describes a bootstrap from spec.bootstrap.restore or from a StoreRestore.</summary>
static class RestoreReport
{
    /// <summary>
    /// Returns advice for a failed restore. Deleting the StoreCluster is not suggested during a StoreRestore, because
    /// that could destroy existing data. The StoreRestore provides its own advice instead.
    /// </summary>
    public static string Advice(ClusterView view, MemberHealth failed) =>
        failed.Health.Reason == Reason.BackupCheckFailed ? ExistingBackups.Advice(view)
        : failed.Health.Reason != Reason.RestoreFailed ? ""
        : view.Status.InPlaceRestore is not null ? ". The restore will be retried"
        : ". The restore will be retried; to restore from another source, delete this StoreCluster and apply it with a"
            + " different spec.bootstrap.restore";

    /// <summary>Returns a description of the restore source, or <c>null</c> if nothing is being restored.</summary>
    public static string? Source(ClusterView view)
    {
        if (
            (view.Status.InPlaceRestore is null ? view.Spec.Bootstrap?.Restore : view.Status.Restore) is not { } restore
        )
            return null;
        if (restore.Snapshot is { } snapshot)
            return $"the snapshot {snapshot.Url?.Split('?')[0] ?? snapshot.Path}";
        var origin = restore.Backup is { } name ? $"from StoreBackup {name}" : "from the backups";
        return (view.Status.Restore ?? restore) switch
        {
            { Time: { } time } => $"the state as of {time} {origin}",
            { Revision: { } revision } => $"revision {revision} {origin}",
            _ => $"the latest state {origin}",
        };
    }
}
