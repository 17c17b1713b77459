using System.Globalization;
using Operator.Api;
using Operator.Core.Backup;
using Operator.Core.Bootstrap;

namespace Operator.Core.Restore;

/// <summary>Whether a StoreRestore can be done, and from what.</summary>
static class RestorePlan
{
    /// <returns>The source with <see cref="RestoreSpec.From"/> and all else that is needed, or a refusal that says
    /// what to do or what is awaited.</returns>
    public static (RestoreSpec? Source, string? Refusal) Of(StoreRestoreSpec spec, RestoreContext around, DateTime now)
    {
        if ((InFuture(spec, now) ?? NotNow(spec, around)) is { } refusal)
            return (null, refusal);
        var resolved = SourceOf(spec, around);
        if (resolved is RestoreSource.Awaited awaited)
            return (null, awaited.Message);
        var source = ((RestoreSource.Found)resolved).Restore;
        return (Locked(source, around) ?? Beyond(source, around)) is { } obstacle
            ? (null, obstacle)
            : (Exact(source, around), null);
    }

    public static string Words(RestoreSpec source) =>
        source switch
        {
            { Time: { } time } => $"the state of {time}",
            { Revision: { } revision } => $"revision {revision}",
            _ => "the latest state that is backed up",
        };

    /// <summary>CEL has no access to the current time.</summary>
    static string? InFuture(StoreRestoreSpec spec, DateTime now) =>
        spec.Time is { } time && DateTimeOffset.Parse(time, CultureInfo.InvariantCulture).UtcDateTime > now
            ? $"spec.time is {time}, which is in the future"
            : null;

    static string? NotNow(StoreRestoreSpec spec, RestoreContext around)
    {
        if (around.Cluster is not { } cluster)
            return $"there is no StoreCluster {spec.Cluster} in this namespace; a new one begins with a backup by"
                + " spec.bootstrap.restore";
        if (cluster.Metadata.DeletionTimestamp is not null)
            return $"StoreCluster {spec.Cluster} is being deleted; a new one begins with a backup by"
                + " spec.bootstrap.restore";
        if (cluster.Status is not { } status || (status.FormedAt is null && status.Restoration is null))
            return $"StoreCluster {spec.Cluster} has not formed yet";
        if (around.Other is { } other)
            return UnderWay(spec, other);
        if (Stopped(cluster) is { } stopped)
            return stopped;
        return
            spec.SafetyBackup == StoreRestoreSpec.Required && status.FormedAt is not null && cluster.Spec.Backup is null
            ? $"StoreCluster {spec.Cluster} has no spec.backup to take the safety backup with; give it one,"
                + " or make another StoreRestore with safetyBackup: None"
            : null;
    }

    public static string UnderWay(StoreRestoreSpec spec, string other) =>
        $"StoreRestore {other} of StoreCluster {spec.Cluster} is under way; it is waited for. Deleting it makes way for"
        + " this one";

    static RestoreSource SourceOf(StoreRestoreSpec spec, RestoreContext around)
    {
        var wanted = new RestoreSpec
        {
            BackupRef = spec.BackupRef,
            From = spec.From,
            EncryptionKeySecret = spec.EncryptionKeySecret,
            BackupSetId = spec.BackupSetId,
            Time = spec.Time,
            Revision = spec.Revision,
        };
        var cluster = around.Cluster!;
        // Several clusters, of other tenants too, may keep their backups at one location: without an id it is this
        // one's.
        var own = spec.BackupSetId ?? cluster.Status!.ClusterId ?? cluster.Status.Restoration?.FormerClusterId;
        if (spec is not { BackupRef: null, From: null })
            return RestoreSource.Of(spec.From is null ? wanted : wanted with { BackupSetId = own }, around.Named);
        return cluster.Spec.Backup is { } backup
            ? new RestoreSource.Found(
                wanted with
                {
                    From = backup.Target,
                    EncryptionKeySecret = spec.EncryptionKeySecret ?? backup.EncryptionKeySecret,
                    BackupSetId = own,
                }
            )
            : new RestoreSource.Awaited(
                Reason.BackupMissing,
                $"StoreCluster {spec.Cluster} has no spec.backup, so it has no backups of its own; make"
                    + " another StoreRestore that names a StoreBackup, or says where the backups are (from)"
            );
    }

    /// <summary>A copy of the cluster has the same id, and may have its backups at the same location.</summary>
    static RestoreSpec Exact(RestoreSpec source, RestoreContext around) =>
        source.BackupSetId is { } id
        && id == around.Cluster!.Status!.ClusterId
        && around.Agents.Witness()?.Incarnation is { } own
            ? source with
            {
                BackupSetId = own,
            }
            : source;

    /// <summary>
    /// The agents' Secret has no private key: it is said before a cluster is stopped that could then not be restored.
    /// </summary>
    static string? Locked(RestoreSpec source, RestoreContext around) =>
        around.Cluster is { Status.Backup.PublicKey: { } key, Spec.Backup.EncryptionKeySecret: { } agents }
        && source.EncryptionKeySecret == agents
            ? $"the backups are encrypted for public key {key}, and Secret {agents.Name} does not hold its"
                + " private key; make another StoreRestore with the Secret that does in encryptionKeySecretRef"
            : null;

    /// <summary>Of the cluster's own present backups it is known what they reach. Those of others, the restore itself
    /// judges.</summary>
    public static string? Beyond(RestoreSpec source, RestoreContext around)
    {
        var (status, backup) = (around.Cluster!.Status!, around.Cluster.Spec.Backup);
        if (status.ClusterId is null || source.BackupSetId is not { } id || source.From != backup?.Target)
            return null;
        if (
            around.Agents.Authority() is not { } known
            || (id != status.ClusterId && id != around.Agents.Witness()?.Incarnation)
        )
            return null;
        if (known.RecoverableTo is not { } until || known.RecoverableFrom is not { } first)
            return "the cluster has no backups yet; they are waited for";
        if (source.Revision > known.RecoverableRevision)
            return $"revision {source.Revision} is not backed up; the newest that is, is {known.RecoverableRevision}";
        if (source.Time is not { } text)
            return null;
        var time = DateTimeOffset.Parse(text, CultureInfo.InvariantCulture);
        if (known.Ambiguous?.FirstOrDefault(period => period.From <= time && time <= period.Until) is { } doubt)
            return $"{Text(time)} is ambiguous, because a member's clock was wrong or was changed. It may be any"
                + $" revision from {doubt.FirstRevision} to {doubt.LastRevision}: create another StoreRestore"
                + $" with spec.revision";
        return time > until
            ? $"what was written until {text} is not backed up yet, only what was until {until:u}; it is waited for"
            : Before(first, time, known.Older ?? [], status);
    }

    /// <summary>Older moments are single ones. Who asks for another is told before anything is given up.</summary>
    /// <param name="first">From here on there is every moment. In whole seconds, rounded up.</param>
    static string? Before(
        DateTimeOffset first,
        DateTimeOffset time,
        IReadOnlyList<RecoveryWindow> older,
        StoreClusterStatus status
    )
    {
        if (time > first.AddSeconds(-1))
            return null;
        if (older.LastOrDefault(moments => moments.From.AddSeconds(-1) < time) is { } before)
        {
            var after = older.FirstOrDefault(moments => moments.From > time)?.From ?? first;
            return time - before.Until < RecoveryWindow.NearMost
                ? null
                : $"the state of {Text(time)} is not kept; the nearest that are, are of {Text(before.Until)}"
                    + $" and {Text(after)}: make another StoreRestore with one of these two";
        }
        var formerly = status.Restoration?.FormerClusterId is { } former
            ? $"; before that the cluster was {former}: make another StoreRestore with that backupSetID"
            : "";
        // There may be more than were told.
        return older.Count == RecoveryWindow.Most
            ? null
            : $"the oldest backup of cluster {status.ClusterId} is of"
                + $" {Text(older is [var oldest, ..] ? oldest.From : first)}, and spec.time is"
                + $" {Text(time)}{formerly}";
    }

    /// <summary>As spec.time takes it.</summary>
    static string Text(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.FFF'Z'", CultureInfo.InvariantCulture);

    /// <summary>Null unless the cluster is paused or suspended. A suspended member is not lost, and cannot report what
    /// it has.</summary>
    public static string? Stopped(StoreCluster cluster) =>
        cluster.Spec.Paused ? $"StoreCluster {cluster.Metadata.Name} is paused; take spec.paused away"
        : cluster.Spec.Suspend ? $"StoreCluster {cluster.Metadata.Name} is suspended; take spec.suspend away"
        : null;
}
