using k8s.Models;
using Operator.Api;
using Operator.Core.Backup;
using Operator.Core.Model;
using Operator.Core.Replication;

namespace Operator.Core.Restore;

/// <summary>The observed state from which a StoreRestore is reconciled.</summary>
/// <param name="Cluster">The referenced StoreCluster, or <c>null</c> if it does not exist.</param>
/// <param name="ReferencedBackup">
/// The referenced StoreBackup, or <c>null</c> if none is referenced or it does not exist.
/// </param>
/// <param name="OtherRestore">The name of another StoreRestore of this cluster that is in progress, if any.</param>
/// <param name="Agents">The reports of the agents that responded.</param>
public sealed record RestoreContext(
    StoreCluster? Cluster,
    StoreBackup? ReferencedBackup,
    string? OtherRestore,
    IReadOnlyDictionary<MemberName, AgentReport> Agents
)
{
    /// <summary>The error from the last request for the safety backup, or <c>null</c> if it was accepted.</summary>
    public string? RequestError { get; init; }

    /// <summary>The pod that checks the backups before the members stop, if it exists.</summary>
    public V1Pod? SourceCheck { get; init; }

    /// <summary>The pods of the members and their agents, from which <see cref="Agents"/> were read.</summary>
    public IReadOnlyList<V1Pod> Pods { get; init; } = [];

    /// <summary>The cluster's PVCs.</summary>
    public IReadOnlyList<V1PersistentVolumeClaim> Claims { get; init; } = [];

    /// <summary>The ResourceQuotas of the namespace. They are read only until the restore is confirmed.</summary>
    public IReadOnlyList<V1ResourceQuota> Quotas { get; init; } = [];
}

/// <summary>
/// Decides the next step for a StoreRestore. The decision has no side effects. The controller writes the resulting
/// status and then requests the safety backup.
/// </summary>
/// <remarks>
/// 1. The restore is planned. The status shows what will be restored, what will be lost, and the confirmation value.
/// 2. The user confirms the restore, and the source in the status can no longer change. The first
///    <see cref="SafetyBackup"/> is taken. If it fails, the restore fails without changing anything.
/// 3. The phase changes to Restoring, which triggers the StoreCluster's planner (see <see cref="RestoreRules"/>). The
///    planner makes all changes and records them in the status of the StoreCluster. It first quiesces the members, and
///    waits for the final safety backup.
/// 4. From then on, this class only tracks the progress until the cluster is ready. <see cref="CancelRun"/> takes over
///    at any step, and also afterward, if spec.cancel is set.
/// The confirmation value includes the incarnation that the restore replaces. The first change to the cluster
/// increments the incarnation, so a confirmation cannot be reused.
/// </remarks>
/// <param name="RequestFrom">
/// The member whose agent should receive the safety backup request now, or <c>null</c> if no request is needed.
/// </param>
public sealed record RestoreRun(StoreRestoreStatus Status, MemberName? RequestFrom = null)
{
    static readonly TimeSpan ReplanInterval = TimeSpan.FromSeconds(30);

    public static RestoreRun Decide(StoreRestore restore, RestoreContext context, DateTime now)
    {
        var status = restore.Status ?? new StoreRestoreStatus();
        if (status.Phase is StoreRestoreStatus.Failed or StoreRestoreStatus.Canceled)
            return new RestoreRun(status);
        if (!status.IsFinished && StaleConfirmation(restore, status, context.Cluster) is { } stale)
            return new RestoreRun(Fail(status, stale, now));
        status = CancelRun.Decide(restore, status, context, now);
        if (status is { IsFinished: true } or { Phase: StoreRestoreStatus.Canceling })
            return new RestoreRun(status);
        if (status.Phase == StoreRestoreStatus.TakingSafetyBackup)
            return SafetyBackup.TakeFirst(restore, status, context, now);
        var isRepair = restore.Spec.Member is not null;
        if (status.Phase is not (StoreRestoreStatus.Restoring or StoreRestoreStatus.Joining))
            return new(isRepair ? RepairRun.Plan(restore, status, context, now) : Plan(restore, status, context, now));
        if (context.Cluster is not { Status: not null } cluster)
            return new RestoreRun(Fail(status, $"StoreCluster {restore.Spec.Cluster} no longer exists", now));
        if (
            SourceCheck.Failure(context.SourceCheck) is { } failure
            && cluster.Status.InPlaceRestore?.Uid != restore.Uid()
        )
            return new RestoreRun(Fail(status, $"nothing was changed, because {failure}", now));
        if (cluster.Status.Quiesce is { } quiesce && quiesce.Uid == restore.Uid())
            return SafetyBackup.TakeFinal(restore, status, context, now);
        return new(
            isRepair
                ? RepairRun.TrackProgress(restore, status, cluster, now)
                : TrackProgress(restore, status, cluster, now)
        );
    }

    /// <summary>
    /// Returns an error if the confirmation was given for another cluster or before a Velero restore, or <c>null</c>
    /// otherwise.
    /// </summary>
    internal static string? StaleConfirmation(StoreRestore restore, StoreRestoreStatus status, StoreCluster? cluster)
    {
        if (status.Phase is null && restore.Spec.Confirm is not null && Labels.IsRestoredByVelero(restore.Metadata))
            return "Velero restored this StoreRestore with an earlier confirmation, so it was not executed; create a"
                + " new one";
        return IsForReplacedCluster(restore, status, cluster)
            ? $"StoreCluster {restore.Spec.Cluster} was recreated after this StoreRestore was confirmed, so the new"
                + $" cluster was not changed; create a new StoreRestore"
            : null;
    }

    /// <summary>Returns the value of spec.confirm that is valid during the cluster's current incarnation.</summary>
    public static string ConfirmationFor(StoreCluster cluster) =>
        $"{cluster.Metadata.Name}@incarnation={IncarnationOf(cluster)}";

    static int IncarnationOf(StoreCluster cluster) => cluster.Status?.Incarnation ?? 1;

    /// <summary>
    /// Returns whether the StoreCluster that the user confirmed has been replaced by another StoreCluster with the same
    /// name. The incarnation cannot show this, because both clusters may be at the same incarnation. Until the first
    /// reconcile has recorded the cluster's UID, the creation times are compared instead.
    /// </summary>
    static bool IsForReplacedCluster(StoreRestore restore, StoreRestoreStatus status, StoreCluster? cluster) =>
        restore.Spec.Confirm is not null
        && cluster is not null
        && (
            status.ClusterUid is { } uid
                ? uid != cluster.Metadata.Uid
                : cluster.Metadata.CreationTimestamp >= restore.Metadata.CreationTimestamp
        );

    static StoreRestoreStatus Plan(
        StoreRestore restore,
        StoreRestoreStatus status,
        RestoreContext context,
        DateTime now
    )
    {
        var (source, rejection) = RestorePlan.Create(restore.Spec, context, now);
        if (rejection is not null)
            return new StoreRestoreStatus
            {
                Phase = StoreRestoreStatus.Pending,
                Message = rejection,
                ClusterUid = context.Cluster?.Metadata.Uid ?? status.ClusterUid,
                Conditions = status.Conditions,
            };
        var cluster = context.Cluster!;
        var fresh =
            status.PlannedAt is not { } at
            || now - at >= ReplanInterval
            || status.Source != source
            || status.IncarnationAfter != IncarnationOf(cluster) + 1;
        var planned = status with
        {
            Source = source,
            Confirmation = ConfirmationFor(cluster),
            ClusterUid = cluster.Metadata.Uid,
            ClusterId = cluster.Status!.ClusterId ?? cluster.Status.InPlaceRestore?.FormerClusterId,
            IncarnationAfter = IncarnationOf(cluster) + 1,
            CurrentRevision = fresh ? RevisionOf(context) : status.CurrentRevision,
            PlannedAt =
                fresh && (status.Source != source || RevisionOf(context) != status.CurrentRevision)
                    ? now
                    : status.PlannedAt,
        };
        if (restore.Spec.Confirm != ConfirmationFor(cluster))
            return planned with
            {
                Phase = StoreRestoreStatus.AwaitingConfirmation,
                Message = ConfirmationPrompt(restore.Spec, cluster, planned) + RestoreQuota.Warning(cluster, context),
            };
        return SafetyBackup.IsNeeded(restore.Spec, cluster)
            ? planned with
            {
                Phase = StoreRestoreStatus.TakingSafetyBackup,
                Message = "the safety backup is in progress",
                SafetyBackup = null,
                StartedAt = now,
            }
            : planned with
            {
                Phase = StoreRestoreStatus.Restoring,
                Message = "waiting for the operator to start restoring the StoreCluster",
                StartedAt = now,
            };
    }

    static string ConfirmationPrompt(StoreRestoreSpec spec, StoreCluster cluster, StoreRestoreStatus planned)
    {
        var loss = planned.CurrentRevision is { } current ? $" The cluster is currently at revision {current}." : "";
        var kept = SafetyBackup.IsNeeded(spec, cluster) ? ", but kept in a safety backup that is taken first" : "";
        var currentValue = spec.Confirm is { } actual ? $" (currently {actual})" : "";
        var set =
            spec.BackupSetId is { } id ? $" in backup set {id}"
            : planned.Source!.ClusterName is not null ? " in the backup set that covers that time"
            : "";
        var location =
            (spec.FromSecond == true ? ", from the second location" : "")
            + (spec.LocationAsOf is { } asOf ? $", reading the location as it was at {asOf}" : "");
        return $"set spec.confirm to {ConfirmationFor(cluster)}{currentValue} to restore StoreCluster {spec.Cluster} to"
            + $" {RestorePlan.Describe(planned.Source!)}{set}{location}.{loss} Writes after the recovery point will"
            + $" be removed from the cluster{kept}. The cluster is unavailable until the restore completes, and its"
            + $" current volumes are retained until you release them"
            + SiteAdvice.BeforeRepair(cluster);
    }

    static long? RevisionOf(RestoreContext context) =>
        context.Agents.TrustedReport() is not null
            ? Median.Of(
                context
                    .Agents.Values.Where(agent => agent.RecoverableTo is not null)
                    .Select(agent => agent.RecoverableRevision)
            )
            : context.Cluster!.Status!.Backup?.RecoverableRevision;

    static StoreRestoreStatus TrackProgress(
        StoreRestore restore,
        StoreRestoreStatus status,
        StoreCluster cluster,
        DateTime now
    )
    {
        var seen = cluster.Status!;
        var ready = Conditions.Find(seen.Conditions, ConditionTypes.Ready);
        if (seen.InPlaceRestore?.Uid != restore.Metadata.Uid)
        {
            if (IncarnationOf(cluster) >= status.IncarnationAfter && seen.CanceledRestore is not null)
                return Fail(
                    status,
                    $"StoreCluster {restore.Spec.Cluster} has changed its incarnation since the confirmation, so this"
                        + $" StoreRestore made no changes; create a new one",
                    now
                );
            return IncarnationOf(cluster) >= status.IncarnationAfter && seen.InPlaceRestore is { } other
                ? Fail(
                    status,
                    $"incarnation {status.IncarnationAfter} of StoreCluster {restore.Spec.Cluster} was started"
                        + $" by StoreRestore {other.Name}, so this one made no changes; create a new StoreRestore",
                    now
                )
                : status with
                {
                    Message = cluster.Spec.Paused
                        ? $"StoreCluster {restore.Spec.Cluster} is paused; set spec.paused to false, or delete this"
                            + $" StoreRestore"
                        : NotStartedMessage(restore, seen),
                };
        }

        if (seen.BootstrappedAt is null)
            return status with { Phase = StoreRestoreStatus.Restoring, Message = RestoringMessage(status, cluster) };
        // Check the spec as well, because the Ready condition is also True while the cluster is paused or suspended.
        return
            ready is { Status: "True" }
            && ready.ObservedGeneration == cluster.Metadata.Generation
            && cluster.Spec is { Paused: false, Suspend: false }
            ? status with
            {
                Phase = StoreRestoreStatus.Succeeded,
                Message =
                    $"StoreCluster {restore.Spec.Cluster} was restored to {RestorePlan.Describe(status.Source!)} as"
                    + $" incarnation {status.IncarnationAfter}{SafetyBackupNote(status)}{UndoAdvice(restore, status)}"
                    + ReleaseAdvice(cluster)
                    + SiteAdvice.AfterRepair(cluster),
                CompletedAt = now,
            }
            : status with
            {
                Phase = StoreRestoreStatus.Joining,
                Message = $"the data has been restored; {ready?.Message}{ReleaseAdvice(cluster)}",
            };
    }

    /// <summary>
    /// Returns the message for a restore that has not started, including the cause if one of the StoreCluster's rules
    /// blocks it.
    /// </summary>
    static string NotStartedMessage(StoreRestore restore, StoreClusterStatus seen) =>
        seen.Blocked?.FirstOrDefault(blocked =>
            blocked.IsFrom(
                RuleNames.Validate,
                RuleNames.Ownership,
                RuleNames.Identity,
                RuleNames.Token,
                RuleNames.Restore
            )
        )
            is { Message: { } message }
            ? $"StoreCluster {restore.Spec.Cluster} cannot be restored yet: {message}"
            : $"waiting for the operator to start restoring StoreCluster {restore.Spec.Cluster}";

    /// <summary>
    /// Returns the message for the Restoring phase. A failing restore is retried indefinitely, so the message describes
    /// the user's options.
    /// </summary>
    static string RestoringMessage(StoreRestoreStatus status, StoreCluster cluster)
    {
        var ready = Conditions.Find(cluster.Status!.Conditions, ConditionTypes.Ready);
        var reason = Reasons.FromCondition(ready);
        if (reason == Reason.RestoreFailed)
            return $"{ready!.Message}. To restore a different state, delete this StoreRestore and create a new"
                + $" one{SafetyBackupNote(status)}{CancelRun.Advice(cluster)}";
        return RestorePlan.CheckNotStopped(cluster)
            ?? (ready?.Message ?? "stopping the members of the previous incarnation")
                + (reason.IsFault ? CancelRun.Advice(cluster) : "");
    }

    /// <summary>The retained volumes may also occupy the quota or capacity that the new members need.</summary>
    static string ReleaseAdvice(StoreCluster cluster) =>
        cluster.Status!.RetainedVolumes is { Count: > 0 }
            ? $". The previous volumes are retained; to delete them, run 'kubectl storecluster release-volumes"
                + $" {cluster.Name()} -n {cluster.Namespace()}'. Until then, {CancelRun.Command(cluster)} returns to"
                + " them"
            : "";

    static string UndoAdvice(StoreRestore restore, StoreRestoreStatus status) =>
        status.SafetyBackup is { Id: not null, BackupSetId: { } former }
            ? $"; to undo the restore, run 'kubectl storecluster restore-cluster {restore.Spec.Cluster}"
                + $" --backup-set {former} -n {restore.Metadata.NamespaceProperty}'"
            : "";

    static string SafetyBackupNote(StoreRestoreStatus status) =>
        status.SafetyBackup is { Id: { } id } safety
            ? $"; the previous data is in backup set {safety.BackupSetId} at {safety.Location}, with full"
                + $" backup {id} at revision {safety.Revision}"
            : "";

    internal static StoreRestoreStatus Fail(StoreRestoreStatus status, string message, DateTime now) =>
        status with
        {
            Phase = StoreRestoreStatus.Failed,
            Message = message,
            CompletedAt = now,
        };
}
