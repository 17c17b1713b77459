using Operator.Api;
using Operator.Core.Backup;
using Operator.Core.Bootstrap;
using Operator.Core.Lifecycle;
using Operator.Core.Model;

namespace Operator.Core.Restore;

/// <summary>The observed state from which a StoreRestore is reconciled.</summary>
/// <param name="Cluster">Null when there is none of that name.</param>
/// <param name="Named">The StoreBackup that it names; null when there is none, or none is named.</param>
/// <param name="Other">Another StoreRestore of this cluster that is under way.</param>
/// <param name="Agents">Those that answered.</param>
public sealed record RestoreContext(
    StoreCluster? Cluster,
    StoreBackup? Named,
    string? Other,
    IReadOnlyDictionary<MemberName, AgentReport> Agents
)
{
    /// <summary>What was said against the last request for the safety backup; null when it was taken.</summary>
    public string? Refused { get; init; }
}

/// <summary>What comes next for a StoreRestore. Pure; the shell writes the status, and then asks for the safety
/// backup.</summary>
/// <remarks>
/// 1. it is planned: status says what will be restored, what is lost, and which words confirm it;
/// 2. it is confirmed: from here on its source stays what status says. The safety backup is taken as a StoreBackup's is
/// (<see cref="BackupRun"/>); when it fails, so does this, and nothing was touched;
/// 3. status says Restoring: that is what the StoreCluster's planner waits for (<see cref="RestoreRules"/>). All
/// effects are its own, journalled in the StoreCluster;
/// 4. here it is only watched until the cluster is ready.
/// The words name the epoch that is given up, and the epoch changes with the first effect: words of before confirm
/// nothing after.
/// </remarks>
/// <param name="Ask">The member whose agent is to be asked for the safety backup now; null for nobody.</param>
public sealed record RestoreRun(StoreRestoreStatus Status, MemberName? Ask = null)
{
    static readonly TimeSpan PlanAnew = TimeSpan.FromSeconds(30);

    public static RestoreRun Decide(StoreRestore restore, RestoreContext around, DateTime now)
    {
        var status = restore.Status ?? new StoreRestoreStatus();
        if (status.Ended)
            return new RestoreRun(status);
        if (StaleConfirmation(restore, status, around.Cluster) is { } stale)
            return new RestoreRun(Fail(status, stale, now));
        if (status.Phase == StoreRestoreStatus.TakingSafetyBackup)
            return Secure(restore, status, around, now);
        var isRepair = restore.Spec.Member is not null;
        if (status.Phase is not (StoreRestoreStatus.Restoring or StoreRestoreStatus.Joining))
            return new(isRepair ? RepairRun.Plan(restore, status, around, now) : Plan(restore, status, around, now));
        if (around.Cluster is not { Status: not null } cluster)
            return new RestoreRun(Fail(status, $"StoreCluster {restore.Spec.Cluster} is gone", now));
        return new(isRepair ? RepairRun.Follow(restore, status, cluster, now) : Follow(restore, status, cluster, now));
    }

    /// <summary>Null unless the confirmation was given for another cluster, or before a Velero restore.</summary>
    static string? StaleConfirmation(StoreRestore restore, StoreRestoreStatus status, StoreCluster? cluster)
    {
        if (status.Phase is null && restore.Spec.Confirm is not null && Labels.IsRestoredByVelero(restore.Metadata))
            return "Velero brought this back with a confirmation that was given before. Nothing was done for it;"
                + " make another";
        return IsForAnother(restore, status, cluster)
            ? $"StoreCluster {restore.Spec.Cluster} was made anew after this was confirmed. Nothing was done for the"
                + " new one; make another"
            : null;
    }

    /// <summary>The words that confirm it while this epoch lasts.</summary>
    public static string Words(StoreCluster cluster) => $"{cluster.Metadata.Name}@epoch={EpochOf(cluster)}";

    static int EpochOf(StoreCluster cluster) => cluster.Status?.Epoch ?? 1;

    /// <summary>Whether the StoreCluster that was confirmed is gone, and this is another of its name, which may well be
    /// at the same epoch. Before anybody had looked at the StoreRestore, only their ages tell.</summary>
    static bool IsForAnother(StoreRestore restore, StoreRestoreStatus status, StoreCluster? cluster) =>
        restore.Spec.Confirm is not null
        && cluster is not null
        && (
            status.ClusterUid is { } uid
                ? uid != cluster.Metadata.Uid
                : cluster.Metadata.CreationTimestamp >= restore.Metadata.CreationTimestamp
        );

    static StoreRestoreStatus Plan(StoreRestore restore, StoreRestoreStatus status, RestoreContext around, DateTime now)
    {
        var (source, refusal) = RestorePlan.Of(restore.Spec, around, now);
        if (refusal is not null)
            return new StoreRestoreStatus
            {
                Phase = StoreRestoreStatus.Pending,
                Message = refusal,
                ClusterUid = around.Cluster?.Metadata.Uid ?? status.ClusterUid,
                Conditions = status.Conditions,
            };
        var cluster = around.Cluster!;
        var fresh =
            status.PlannedAt is not { } at
            || now - at >= PlanAnew
            || status.Source != source
            || status.EpochAfter != EpochOf(cluster) + 1;
        var planned = status with
        {
            Source = source,
            Confirmation = Words(cluster),
            ClusterUid = cluster.Metadata.Uid,
            ClusterId = cluster.Status!.ClusterId ?? cluster.Status.Restoration?.FormerClusterId,
            EpochAfter = EpochOf(cluster) + 1,
            CurrentRevision = fresh ? RevisionOf(around) : status.CurrentRevision,
            PlannedAt =
                fresh && (status.Source != source || RevisionOf(around) != status.CurrentRevision)
                    ? now
                    : status.PlannedAt,
        };
        if (restore.Spec.Confirm != Words(cluster))
            return planned with
            {
                Phase = StoreRestoreStatus.AwaitingConfirmation,
                Message = AskFor(restore.Spec, cluster, planned),
            };
        return IsSecured(restore.Spec, cluster)
            ? planned with
            {
                Phase = StoreRestoreStatus.TakingSafetyBackup,
                Message = "the safety backup is being taken",
                SafetyBackup = null,
                StartedAt = now,
            }
            : planned with
            {
                Phase = StoreRestoreStatus.Restoring,
                Message = "the StoreCluster is about to be taken back",
                StartedAt = now,
            };
    }

    static string AskFor(StoreRestoreSpec spec, StoreCluster cluster, StoreRestoreStatus planned)
    {
        var loss = planned.CurrentRevision is { } current ? $" It is at revision {current} now;" : "";
        var kept = IsSecured(spec, cluster) ? ", and kept in a backup that is taken first" : "";
        var wrong = spec.Confirm is { } said ? $" (it is {said} now)" : "";
        return $"set spec.confirm to {Words(cluster)}{wrong} to take StoreCluster {spec.Cluster} back to"
            + $" {RestorePlan.Words(planned.Source!)}.{loss} what was written after that is lost to it{kept}. It"
            + " does not serve until that is done";
    }

    /// <summary>An epoch that has not formed has nothing to lose.</summary>
    static bool IsSecured(StoreRestoreSpec spec, StoreCluster cluster) =>
        spec.SafetyBackup != StoreRestoreSpec.None
        && cluster.Status!.FormedAt is not null
        && cluster.Spec.Backup is not null;

    static long? RevisionOf(RestoreContext around) =>
        around.Agents.Count > 0
            ? Median.Of(
                around
                    .Agents.Values.Where(agent => agent.RecoverableTo is not null)
                    .Select(agent => agent.RecoverableRevision)
            )
            : around.Cluster!.Status!.Backup?.RecoverableRevision;

    static RestoreRun Secure(StoreRestore restore, StoreRestoreStatus status, RestoreContext around, DateTime now)
    {
        if (around.Cluster is null)
            return new RestoreRun(Fail(status, $"StoreCluster {restore.Spec.Cluster} is gone", now));
        // No time runs meanwhile. Else it would be given up, and the cluster taken back without it.
        if (around.Cluster.Spec.Suspend)
            return new RestoreRun(
                status with
                {
                    SafetyBackup = null,
                    StartedAt = null,
                    Message =
                        $"the safety backup is awaited: StoreCluster {restore.Spec.Cluster} is suspended; take"
                        + " spec.suspend away. Deleting this StoreRestore gives it up, and nothing is changed",
                }
            );
        status = status with { StartedAt = status.StartedAt ?? now };
        var backup = new StoreBackup
        {
            Spec = new StoreBackupSpec { ClusterRef = restore.Spec.ClusterRef },
            Status = status.SafetyBackup,
        };
        var run = BackupRun.Decide(backup, around.Cluster, around.Agents, now, around.Refused);
        var taken = status with { SafetyBackup = run.Status };
        // Where no agent answers, it does not even begin.
        var isGivenUp =
            run.Status.Phase == StoreBackupStatus.Failed
            || (
                run.Status.Phase == StoreBackupStatus.Pending
                && now - status.StartedAt >= TimeSpan.FromSeconds(backup.Spec.TimeoutSeconds)
            );
        return run.Status.Phase switch
        {
            // Meanwhile an agent may have found that parts of the backups are gone.
            StoreBackupStatus.Succeeded when RestorePlan.Beyond(status.Source!, around) is { } gone => new RestoreRun(
                taken with
                {
                    Message = $"nothing was changed yet: {gone}",
                }
            ),
            StoreBackupStatus.Succeeded => new RestoreRun(
                taken with
                {
                    Phase = StoreRestoreStatus.Restoring,
                    Message = "the StoreCluster is about to be taken back",
                }
            ),
            _ when isGivenUp && restore.Spec.SafetyBackup == StoreRestoreSpec.IfPossible => new RestoreRun(
                taken with
                {
                    Phase = StoreRestoreStatus.Restoring,
                    Message =
                        $"the safety backup failed ({run.Status.Message}), and the StoreCluster is about to be"
                        + " taken back without it",
                }
            ),
            StoreBackupStatus.Failed => new RestoreRun(
                Fail(
                    taken,
                    $"the safety backup failed, and nothing was changed: {run.Status.Message}. Make another"
                        + " StoreRestore, with safetyBackup: None should it not matter what is there now",
                    now
                )
            ),
            _ => new RestoreRun(
                taken with
                {
                    Message =
                        $"the safety backup is awaited: {run.Status.Message}. Deleting this StoreRestore gives"
                        + " it up, and nothing is changed",
                },
                run.Ask
            ),
        };
    }

    static StoreRestoreStatus Follow(
        StoreRestore restore,
        StoreRestoreStatus status,
        StoreCluster cluster,
        DateTime now
    )
    {
        var seen = cluster.Status!;
        var ready = Conditions.Find(seen.Conditions, ConditionTypes.Ready);
        if (seen.Restoration?.Uid != restore.Metadata.Uid)
        {
            return EpochOf(cluster) >= status.EpochAfter && seen.Restoration is { } other
                ? Fail(
                    status,
                    $"epoch {status.EpochAfter} of StoreCluster {restore.Spec.Cluster} was begun by"
                        + $" StoreRestore {other.Name}, and nothing was done for this one; make another",
                    now
                )
                : status with
                {
                    Message = cluster.Spec.Paused
                        ? $"StoreCluster {restore.Spec.Cluster} is paused; take spec.paused away, or delete this"
                            + " StoreRestore"
                        : Ahead(restore, seen),
                };
        }

        if (seen.FormedAt is null)
            return status with { Phase = StoreRestoreStatus.Restoring, Message = Restoring(status, cluster) };
        // Ready is also True while the cluster is paused or suspended.
        return
            ready is { Status: "True" }
            && ready.ObservedGeneration == cluster.Metadata.Generation
            && cluster.Spec is { Paused: false, Suspend: false }
            ? status with
            {
                Phase = StoreRestoreStatus.Succeeded,
                Message =
                    $"StoreCluster {restore.Spec.Cluster} serves {RestorePlan.Words(status.Source!)} as epoch"
                    + $" {status.EpochAfter}{Kept(status)}{GoForward(restore, status)}",
                CompletedAt = now,
            }
            : status with
            {
                Phase = StoreRestoreStatus.Joining,
                Message = $"it is restored; {ready?.Message}",
            };
    }

    /// <summary>What comes before it, where the StoreCluster's rules say that something does.</summary>
    static string Ahead(StoreRestore restore, StoreClusterStatus seen) =>
        seen.Blocked?.FirstOrDefault(blocked =>
            blocked.IsFrom(
                LifecycleFeature.Validation,
                LifecycleFeature.Ownership,
                LifecycleFeature.Identity,
                BootstrapFeature.Token,
                RestoreFeature.Begin
            )
        )
            is { Message: { } message }
            ? $"StoreCluster {restore.Spec.Cluster} cannot be taken back yet: {message}"
            : $"StoreCluster {restore.Spec.Cluster} is about to be taken back";

    /// <summary>A restore that fails tries on; what to do about it is said here.</summary>
    static string Restoring(StoreRestoreStatus status, StoreCluster cluster)
    {
        var ready = Conditions.Find(cluster.Status!.Conditions, ConditionTypes.Ready);
        if (Reasons.Of(ready) == Reason.RestoreFailed)
            return $"{ready!.Message}. To restore something else, delete this StoreRestore and make"
                + $" another{Kept(status)}{GoBack(cluster)}";
        return RestorePlan.Stopped(cluster) ?? ready?.Message ?? "the members of the former epoch are being stopped";
    }

    /// <summary>Without any backup that can be restored, another StoreRestore would fail as well.</summary>
    static string GoBack(StoreCluster cluster)
    {
        if (cluster.Status!.Restoration!.Retired is not { Count: > 0 } retired)
            return "";
        var keep = cluster.Spec.DeletesData ? "set spec.storage.retentionPolicy.whenDeleted to Retain, then " : "";
        return $". To go on with what was there before, {keep}delete StoreCluster {cluster.Metadata.Name} and apply"
            + $" it again: the volumes of {string.Join(", ", retired)} are untouched until a restore has succeeded";
    }

    static string GoForward(StoreRestore restore, StoreRestoreStatus status) =>
        status.SafetyBackup is { Id: not null, BackupSetId: { } former }
            ? $"; to go forward to it again, run kubectl storecluster restore {restore.Spec.Cluster}"
                + $" --backup-set {former} -n {restore.Metadata.NamespaceProperty}"
            : "";

    static string Kept(StoreRestoreStatus status) =>
        status.SafetyBackup is { Id: { } id } safety
            ? $"; what was there before is in the backups of cluster {safety.BackupSetId} at"
                + $" {safety.Location}, with full backup {id} of revision {safety.Revision}"
            : "";

    internal static StoreRestoreStatus Fail(StoreRestoreStatus status, string why, DateTime now) =>
        status with
        {
            Phase = StoreRestoreStatus.Failed,
            Message = why,
            CompletedAt = now,
        };
}
