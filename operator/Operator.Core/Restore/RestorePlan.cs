using System.Globalization;
using Operator.Api;
using Operator.Core.Backup;
using Operator.Core.Bootstrap;
using Operator.Core.Model;

namespace Operator.Core.Restore;

/// <summary>Determines whether a StoreRestore can proceed, and resolves its source.</summary>
static class RestorePlan
{
    /// <summary>Plans a restore.</summary>
    /// <returns>
    /// The fully resolved source, including <see cref="RestoreSpec.From"/>. If the restore cannot proceed, a message
    /// describes what the user must do or what the restore is waiting for.
    /// </returns>
    public static (RestoreSpec? Source, string? Rejection) Create(
        StoreRestoreSpec spec,
        RestoreContext context,
        DateTime now
    )
    {
        if ((CheckNotInFuture(spec, now) ?? CheckPreconditions(spec, context)) is { } rejection)
            return (null, rejection);
        var resolved = SourceOf(spec, context);
        if (resolved is RestoreSource.Pending awaited)
            return (null, awaited.Message);
        var source = ((RestoreSource.Resolved)resolved).Restore;
        if (NeedsEarlierSet(spec, source, context))
            source = source with { BackupSetId = null, ClusterName = AgentContainer.NameOf(context.Cluster!) };
        return (CheckPrivateKey(source, context) ?? CheckRecoveryWindow(source, context)) is { } blocker
            ? (null, blocker)
            : (WithIncarnation(source, context), null);
    }

    public static string Describe(RestoreSpec source) =>
        source switch
        {
            { Time: { } time } => $"its state at {time}",
            { Revision: { } revision } => $"revision {revision}",
            _ => "its latest backed-up state",
        };

    /// <summary>
    /// Rejects a time in the future. CEL cannot check this, because it has no access to the current time.
    /// </summary>
    public static string? CheckNotInFuture(StoreRestoreSpec spec, DateTime now) =>
        spec.Time is { } time && DateTimeOffset.Parse(time, CultureInfo.InvariantCulture).UtcDateTime > now
            ? $"spec.time is {time}, which is in the future"
            : null;

    static string? CheckPreconditions(StoreRestoreSpec spec, RestoreContext context)
    {
        if (context.Cluster is not { } cluster)
            return $"StoreCluster {spec.Cluster} does not exist in this namespace; to create a cluster from a backup,"
                + $" use spec.bootstrap.restore";
        if (cluster.Metadata.DeletionTimestamp is not null)
            return $"StoreCluster {spec.Cluster} is being deleted; to create a cluster from a backup, use"
                + $" spec.bootstrap.restore";
        if (cluster.Status is not { } status || (status.BootstrappedAt is null && status.InPlaceRestore is null))
            return $"StoreCluster {spec.Cluster} has not bootstrapped yet";
        if (cluster.Spec.Shadow is not null || status.Replication?.Shadow is not null)
            return $"StoreCluster {spec.Cluster} is a shadow, so restore etcd instead, or create another cluster with"
                + " spec.bootstrap.restore. If it has replaced etcd, remove spec.shadow first";
        if (cluster.Status.Replication?.Role is StandbyStatus.Standby or StandbyStatus.Fenced)
            return $"StoreCluster {spec.Cluster} is not the primary, and a restore would make it diverge;"
                + " promote it first, or restore the primary";
        if (context.OtherRestore is { } other)
            return OtherRestoreMessage(spec, other);
        if (CheckNotStopped(cluster) is { } stopped)
            return stopped;
        return
            spec.SafetyBackup == StoreRestoreSpec.Required
            && status.BootstrappedAt is not null
            && cluster.Spec.Backup is null
            ? $"a safety backup cannot be taken, because StoreCluster {spec.Cluster} has no spec.backup; add it, or"
                + $" create a new StoreRestore with safetyBackup: None"
            : null;
    }

    public static string OtherRestoreMessage(StoreRestoreSpec spec, string other) =>
        $"waiting for StoreRestore {other} of StoreCluster {spec.Cluster} to finish; to proceed without waiting, delete"
        + $" that StoreRestore";

    static RestoreSource SourceOf(StoreRestoreSpec spec, RestoreContext context)
    {
        var requested = new RestoreSpec
        {
            BackupRef = spec.BackupRef,
            From = spec.From,
            FromSecond = spec.FromSecond,
            LocationAsOf = spec.LocationAsOf,
            EncryptionKeySecret = spec.EncryptionKeySecret,
            BackupSetId = spec.BackupSetId,
            Time = spec.Time,
            Revision = spec.Revision,
        };
        var cluster = context.Cluster!;
        // Several clusters, even from different tenants, may share a backup target. The backup set ID therefore
        // defaults to this cluster's ID.
        var own = spec.BackupSetId ?? cluster.Status!.ClusterId ?? cluster.Status.InPlaceRestore?.FormerClusterId;
        if (spec is not { BackupRef: null, From: null })
            return RestoreSource.Resolve(
                spec.From is null ? requested : requested with { BackupSetId = own },
                context.ReferencedBackup
            );
        if (spec.FromSecond == true && cluster.Spec.Backup?.Second is null)
            return new RestoreSource.Pending(
                Reason.BackupMissing,
                $"StoreCluster {spec.Cluster} has no spec.backup.second; create a new StoreRestore without fromSecond"
            );
        return cluster.Spec.Backup is { } backup
            ? new RestoreSource.Resolved(
                requested with
                {
                    From = spec.FromSecond == true ? backup.Second : backup.Target,
                    FromSecond = null,
                    EncryptionKeySecret = spec.EncryptionKeySecret ?? backup.EncryptionKeySecret,
                    BackupSetId = own,
                }
            )
            : new RestoreSource.Pending(
                Reason.BackupMissing,
                $"StoreCluster {spec.Cluster} has no spec.backup, so it has no backups of its own; create a new"
                    + $" StoreRestore that sets spec.backupRef or spec.from"
            );
    }

    /// <summary>
    /// Returns whether the requested time precedes the cluster's last restore. The store then selects the backup set.
    /// The periods of these sets have ended, so the <see cref="SourceCheck"/> and the seed select the same one.
    /// </summary>
    static bool NeedsEarlierSet(StoreRestoreSpec spec, RestoreSpec source, RestoreContext context)
    {
        var (cluster, status) = (context.Cluster!, context.Cluster!.Status!);
        var wasRestored =
            status.InPlaceRestore is not null
            || cluster.Spec.Bootstrap?.ExistingBackups == BootstrapSpec.RestoreBackups;
        if (!wasRestored || spec is not { Time: { } text, BackupSetId: null, BackupRef: null })
            return false;
        var time = DateTimeOffset.Parse(text, CultureInfo.InvariantCulture);
        if (time.UtcDateTime >= status.BootstrappedAt)
            return false;
        // Only the source check can show whether an earlier set covers the time.
        if (spec.SkipSourceCheck == true && IsAvailable(status))
            return false;
        // Version 0.1.0, which has no holds either, selects only the latest set.
        if (context.Agents.MajorityReport() is { Holds: null })
            return false;
        // A cluster that has resumed from its volumes has backups from before its bootstrap time.
        var known = AgentsOf(source, context)?.TrustedReport();
        return !(time >= (known?.Older is [var oldest, ..] ? oldest.From : known?.RecoverableFrom));
    }

    /// <summary>Returns the agents' reports on the source, or <c>null</c> if they do not read it.</summary>
    static IReadOnlyDictionary<MemberName, AgentReport>? AgentsOf(RestoreSpec source, RestoreContext context) =>
        context.Cluster!.Spec.Backup switch
        {
            _ when source.LocationAsOf is not null => null,
            { Target: var target } when target == source.From => context.Agents,
            { Second: { } second } when second == source.From => context.Agents.OfSecondLocation(),
            _ => null,
        };

    static bool IsAvailable(StoreClusterStatus status) =>
        Conditions.Find(status.Conditions, ConditionTypes.Available)?.Status == "True";

    /// <summary>
    /// Uses the cluster's incarnation ID instead of its cluster ID to select the backup set. A clone of the cluster has
    /// the same cluster ID and may share the backup target.
    /// </summary>
    static RestoreSpec WithIncarnation(RestoreSpec source, RestoreContext context) =>
        source.BackupSetId is { } id
        && id == context.Cluster!.Status!.ClusterId
        && OwnBackupSet(source, context) is { } own
            ? source with
            {
                BackupSetId = own,
            }
            : source;

    static string? OwnBackupSet(RestoreSpec source, RestoreContext context) =>
        (AgentsOf(source, context) ?? context.Agents).MajorityReport()?.BackupSetId
        ?? (context.Cluster!.Status!.Backup ?? context.Cluster.Status.SecondBackup)?.BackupSetId;

    /// <summary>
    /// Rejects a restore that uses the backup agents' Secret if that Secret contains no private key. This check must
    /// run before the cluster is stopped, because the restore would otherwise fail with the cluster already down.
    /// </summary>
    static string? CheckPrivateKey(RestoreSpec source, RestoreContext context) =>
        context.Cluster is { Status: { } status, Spec.Backup.EncryptionKeySecret: { } agents }
        && (status.Backup?.PublicKey ?? status.SecondBackup?.PublicKey) is { } key
        && source.EncryptionKeySecret == agents
            ? $"the backups are encrypted with public key {key}, and Secret {agents.Name} does not contain the private"
                + $" key; create a new StoreRestore whose encryptionKeySecretRef refers to the Secret with the private"
                + $" key"
            : null;

    /// <summary>
    /// Checks that the recovery point is within the recovery window of the cluster's current backups. For any other
    /// backups the window is unknown, so the restore container performs the check.
    /// </summary>
    public static string? CheckRecoveryWindow(RestoreSpec source, RestoreContext context)
    {
        var status = context.Cluster!.Status!;
        if (status.ClusterId is null || source.BackupSetId is not { } id || AgentsOf(source, context) is not { } agents)
            return null;
        if (id != status.ClusterId && id != OwnBackupSet(source, context))
            return null;
        // Agents need their members, so the window is unknown after a disaster. Only a cluster that still serves has
        // something to lose if the restore container then finds no backup.
        if (agents.TrustedReport() is not { } known)
            return IsAvailable(status)
                ? "waiting for the backup agents to inspect the backups; see the BackupReady condition"
                : null;
        if (known.RecoverableTo is not { } until || known.RecoverableFrom is not { } first)
            return "waiting for the cluster's first backup";
        if (source.Revision > known.RecoverableRevision)
            return $"revision {source.Revision} is not backed up; the latest backed-up revision is"
                + $" {known.RecoverableRevision}";
        if (source.Time is not { } text)
            return null;
        var time = DateTimeOffset.Parse(text, CultureInfo.InvariantCulture);
        if (known.Ambiguous?.FirstOrDefault(period => period.From <= time && time <= period.Until) is { } ambiguity)
            return $"{Format(time)} is ambiguous, because a member's clock was wrong or was changed. It could"
                + $" correspond to any revision from {ambiguity.FirstRevision} to {ambiguity.LastRevision}; create a"
                + $" new StoreRestore with spec.revision";
        if (known.Holes?.FirstOrDefault(each => each.From < time && time < each.Until) is { } hole)
            return $"the backups of {Format(time)} are damaged or were never taken; the nearest recovery points are"
                + $" {Format(hole.From)} and {Format(hole.Until)}. Create a new StoreRestore with one of these times";
        return time > until
            ? $"waiting for the backups to reach {text}; the latest recovery point is {until:u}"
            : CheckOlderRecoveryPoints(first, time, known.Older ?? [], status);
    }

    /// <summary>
    /// Validates a requested time that is earlier than the continuous recovery window. Only individual recovery points
    /// exist for that period. If none of them matches, the error is reported before the cluster is stopped.
    /// </summary>
    /// <param name="first">The start of the continuous recovery window, rounded up to a whole second.</param>
    static string? CheckOlderRecoveryPoints(
        DateTimeOffset first,
        DateTimeOffset time,
        IReadOnlyList<RecoveryWindow> older,
        StoreClusterStatus status
    )
    {
        if (time > first.AddSeconds(-1))
            return null;
        if (older.LastOrDefault(window => window.From.AddSeconds(-1) < time) is { } before)
        {
            var after = older.FirstOrDefault(window => window.From > time)?.From ?? first;
            return time - before.Until < RecoveryWindow.MaxDistance
                ? null
                : $"no recovery point exists for {Format(time)}; the nearest are {Format(before.Until)} and"
                    + $" {Format(after)}. Create a new StoreRestore with one of these times";
        }
        var formerIdHint = status.InPlaceRestore?.FormerClusterId is { } former
            ? $"; before its last restore, the cluster had ID {former}. To use those backups, create a new StoreRestore"
                + $" with that cluster ID in backupSetID"
            : "";
        // If the list has reached its maximum length, it may be truncated, and older recovery points may exist.
        return older.Count == RecoveryWindow.MaxCount
            ? null
            : $"the oldest backup of cluster {status.ClusterId} is from"
                + $" {Format(older is [var oldest, ..] ? oldest.From : first)}, but spec.time is"
                + $" {Format(time)}{formerIdHint}";
    }

    /// <summary>Formats a time as a valid value for spec.time.</summary>
    static string Format(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.FFF'Z'", CultureInfo.InvariantCulture);

    /// <summary>
    /// Returns a message if the cluster is paused or suspended, or <c>null</c> otherwise. A suspended member is not
    /// lost, but cannot report its state.
    /// </summary>
    public static string? CheckNotStopped(StoreCluster cluster) =>
        cluster.Spec.Paused ? $"StoreCluster {cluster.Metadata.Name} is paused; set spec.paused to false"
        : cluster.Spec.Suspend ? $"StoreCluster {cluster.Metadata.Name} is suspended; set spec.suspend to false"
        : null;
}
