using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Bootstrap;

/// <summary>The source of a restore, specified either in full or as a reference to a StoreBackup.</summary>
public closed record RestoreSource
{
    /// <summary>A source that is ready to be restored.</summary>
    /// <param name="Restore">
    /// The resolved spec, which has <see cref="RestoreSpec.From"/> and all other required fields instead of a
    /// StoreBackup reference.
    /// </param>
    public sealed record Resolved(RestoreSpec Restore) : RestoreSource;

    /// <summary>A StoreBackup that cannot be restored yet.</summary>
    /// <param name="Reason">BackupMissing, BackupRunning or BackupFailed.</param>
    /// <param name="Message">A description of the problem and how to fix it.</param>
    public sealed record Pending(Reason Reason, string Message) : RestoreSource;

    /// <summary>Resolves the StoreBackup reference of a restore spec.</summary>
    /// <param name="named">
    /// The referenced StoreBackup, or <c>null</c> if it does not exist or the spec has no reference.
    /// </param>
    public static RestoreSource Resolve(RestoreSpec requested, StoreBackup? named)
    {
        if (requested.Backup is not { } name)
            return new Resolved(requested);
        return named?.Status switch
        {
            _ when named is null or { Metadata.DeletionTimestamp: not null } => new Pending(
                Reason.BackupMissing,
                $"StoreBackup {name} does not exist in this namespace; waiting for it to be created"
            ),
            { Phase: StoreBackupStatus.Failed } failed => new Pending(
                Reason.BackupFailed,
                $"StoreBackup {name} failed: {failed.Message}; restore from another backup, or delete this one and"
                    + $" recreate it with the same name"
            ),
            { Phase: StoreBackupStatus.Succeeded, Source: not null, Revision: not null } backup => OfBackup(
                requested,
                backup
            ),
            { Phase: StoreBackupStatus.Succeeded } => new Pending(
                Reason.BackupFailed,
                $"the status of StoreBackup {name} does not contain its location; specify the backup target in the"
                    + $" 'from' field instead"
            ),
            var status => new Pending(
                Reason.BackupRunning,
                $"waiting for StoreBackup {name} to complete: {status?.Message ?? "it has not been reconciled yet"}"
            ),
        };
    }

    static RestoreSource OfBackup(RestoreSpec requested, StoreBackupStatus backup)
    {
        var isSecond = requested.FromSecond == true;
        if ((isSecond ? backup.Source!.Second : backup.Source!.Target) is not { } target)
            return new Pending(
                Reason.BackupFailed,
                $"StoreBackup {requested.Backup} was taken without a second location; omit fromSecond"
            );
        var isWhole = requested is { Time: null, Revision: null };
        if (isWhole && !isSecond && requested.LocationAsOf is null && backup.Retention == StoreBackupStatus.Expired)
            return new Pending(
                Reason.BackupFailed,
                $"StoreBackup {requested.Backup} has expired; restore another backup"
            );
        // Each location takes its own full backup, and only that one outlives the recovery window.
        var second = isSecond ? backup.Second : null;
        return new Resolved(
            new RestoreSpec
            {
                From = target,
                LocationAsOf = requested.LocationAsOf,
                EncryptionKeySecret = requested.EncryptionKeySecret ?? backup.Source.EncryptionKeySecret,
                BackupSetId = backup.BackupSetId,
                Time = requested.Time,
                Revision = isWhole ? second?.Revision ?? backup.Revision : requested.Revision,
                AsOf = isWhole ? EndOfSecond(second?.Time ?? backup.Time) : requested.AsOf,
            }
        );
    }

    /// <summary>A status may have only the whole seconds of a backup's time.</summary>
    static string? EndOfSecond(DateTime? time) => time is null ? null : $"{time:s}.999Z";

    /// <summary>
    /// Returns the restore source of the current incarnation. The source recorded in the status takes precedence over
    /// spec.bootstrap.restore. Returns <c>null</c> if the cluster starts empty.
    /// </summary>
    internal static RestoreSource? Resolve(ClusterView view)
    {
        if (view.Status.Restore is { } recorded)
            return new Resolved(recorded);
        return view.Spec.Bootstrap?.Restore is { } requested ? Resolve(requested, view.Bootstrap.SourceBackup) : null;
    }
}
