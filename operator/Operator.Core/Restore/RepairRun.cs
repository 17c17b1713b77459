using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Replication;

namespace Operator.Core.Restore;

/// <summary>
/// Decides the next step for a StoreRestore that rebuilds a cluster from a surviving member. The changes themselves are
/// made when the StoreCluster is reconciled (see <see cref="RepairRules"/>).
/// </summary>
static class RepairRun
{
    public static StoreRestoreStatus Plan(
        StoreRestore restore,
        StoreRestoreStatus status,
        RestoreContext context,
        DateTime now
    )
    {
        if (context.Cluster?.Status is { Survivors: null or [] } seen && IsTrue(seen, ConditionTypes.Available))
            return RestoreRun.Fail(
                status,
                $"StoreCluster {restore.Spec.Cluster} has a quorum, so no repair is needed and nothing was changed",
                now
            );
        return FindBlocker(restore.Spec, context) is { } blocker
            ? new StoreRestoreStatus
            {
                Phase = StoreRestoreStatus.Pending,
                Message = blocker,
                // Keep the member that the user confirmed, because it may just be slow to respond.
                Member = status.Member,
                ClusterUid = context.Cluster?.Metadata.Uid ?? status.ClusterUid,
                Conditions = status.Conditions,
            }
            : Plan(restore, status, context.Cluster!, now);
    }

    static StoreRestoreStatus Plan(StoreRestore restore, StoreRestoreStatus status, StoreCluster cluster, DateTime now)
    {
        var member = SelectSurvivor(restore.Spec, cluster)!;
        var isConfirmed = restore.Spec.Confirm == RestoreRun.ConfirmationFor(cluster);
        // The confirmation does not name a member, so it applies to the member that was shown in the status when the
        // user confirmed the repair.
        if (isConfirmed && status.Member is { } shown && shown != member)
            return status with
            {
                Phase = StoreRestoreStatus.AwaitingConfirmation,
                Message =
                    $"the repair was confirmed for {shown}, but a different member is now the most up to date:"
                    + $" {DescribeMember(cluster, member)}. The repair is on hold. To continue with {member},"
                    + $" remove spec.confirm, and set it again once status.member is {member}",
            };
        var planned = status with
        {
            Member = member,
            Confirmation = RestoreRun.ConfirmationFor(cluster),
            ClusterUid = cluster.Metadata.Uid,
            ClusterId = cluster.Status!.ClusterId,
            IncarnationAfter = (cluster.Status.Incarnation ?? 1) + 1,
            CurrentRevision = Survivor(cluster, member)?.Revision,
        };
        return isConfirmed
            ? planned with
            {
                Phase = StoreRestoreStatus.Restoring,
                Message = $"waiting for the operator to rebuild the StoreCluster from {member}",
                StartedAt = now,
            }
            : planned with
            {
                Phase = StoreRestoreStatus.AwaitingConfirmation,
                Message =
                    $"set spec.confirm to {RestoreRun.ConfirmationFor(cluster)} to rebuild StoreCluster"
                    + $" {restore.Spec.Cluster} from {member} alone. {DescribeMember(cluster, member)}. Writes that"
                    + $" exist only on the lost members will be missing from the cluster, but their volumes are"
                    + $" retained"
                    + (
                        planned.CurrentRevision is null
                            ? ""
                            : $". If the lost members recover first, no repair is needed{RecoveryHint(cluster)}"
                    )
                    + SiteAdvice.BeforeRepair(cluster),
            };
    }

    /// <summary>
    /// Returns a hint if the members may be intact but unable to start, for example because an image or Secret is
    /// missing. Such a problem can be fixed without data loss. The hint does not quote the cause, because the kubectl
    /// plugin derives commands from this message and users copy those commands.
    /// </summary>
    static string RecoveryHint(StoreCluster cluster) =>
        Reasons.FromCondition(Conditions.Find(cluster.Status?.Conditions, ConditionTypes.Available))
            == Reason.QuorumLost
        || cluster.Status?.Repair is { CompletedAt: null }
            ? ""
            : ". Enough members appear to be recoverable; see the Ready condition of the StoreCluster to find out why"
                + " they are unavailable";

    public static StoreRestoreStatus TrackProgress(
        StoreRestore restore,
        StoreRestoreStatus status,
        StoreCluster cluster,
        DateTime now
    )
    {
        var seen = cluster.Status!;
        if (seen.Repair?.Uid != restore.Metadata.Uid)
        {
            if ((seen.Incarnation ?? 1) >= status.IncarnationAfter)
                return RestoreRun.Fail(status, "another StoreRestore ran first, so this one made no changes", now);
            return IsTrue(seen, ConditionTypes.Available)
                ? RestoreRun.Fail(
                    status,
                    "the lost members have recovered, so no repair was needed and nothing was changed",
                    now
                )
                : status with
                {
                    Message = seen.Blocked?.FirstOrDefault(blocked => blocked.IsFrom(RuleNames.Repair))
                        is { Message: { } awaited }
                        ? $"nothing has been changed yet: {awaited}"
                        : $"waiting for the operator to rebuild the StoreCluster from {status.Member}",
                };
        }

        if (seen.Repair.CompletedAt is null)
            return status with
            {
                Message = seen.Blocked?.FirstOrDefault(blocked =>
                    blocked.IsFrom(RuleNames.Force) && blocked.Reason.IsAnyOf(Reason.DiskLost, Reason.VolumeDeleting)
                )
                    is { Message: { } blockedMessage }
                    ? blockedMessage
                    : $"starting {status.Member} without the other members, whose volumes are retained. If that member"
                        + $" is lost before its pod starts, delete this StoreRestore and create a new one for another"
                        + $" member",
            };
        var kept = seen.Repair.Lost is { Count: > 0 } lost
            ? $"; if any writes existed only on {string.Join(" and ", lost)}, they are missing. They remain on the"
                + $" retained volumes of those members, unless the volumes were also lost"
            : "";
        return IsTrue(seen, ConditionTypes.Ready) && !cluster.Spec.Paused
            ? status with
            {
                Phase = StoreRestoreStatus.Succeeded,
                Message =
                    $"StoreCluster {restore.Spec.Cluster} was rebuilt from the data of {status.Member}{kept}"
                    + SiteAdvice.AfterRepair(cluster),
                CompletedAt = now,
            }
            : status with
            {
                Phase = StoreRestoreStatus.Joining,
                Message = $"{status.Member} is serving, and new members are being added",
            };
    }

    static string? FindBlocker(StoreRestoreSpec spec, RestoreContext context)
    {
        if (context.Cluster is not { Metadata.DeletionTimestamp: null } cluster)
            return $"StoreCluster {spec.Cluster} does not exist in this namespace";
        if (context.OtherRestore is { } other)
            return RestorePlan.OtherRestoreMessage(spec, other);
        if (RestorePlan.CheckNotStopped(cluster) is { } stopped)
            return stopped;
        if (HasQuorum(cluster))
            return $"{cluster.Status!.Survivors!.Count} members of StoreCluster {spec.Cluster} are responding, which is"
                + $" enough for a quorum, so a repair would discard members unnecessarily. Check the CertificatesReady"
                + $" condition and the network connectivity between the members";
        if (SelectSurvivor(spec, cluster) is not null)
            return null;
        var unavailable = spec.Member is StoreRestoreSpec.Best ? "every member" : spec.Member;
        return Candidates(cluster) is { Count: > 0 } others
            ? $"{unavailable} is unreachable or has lost data; create a new StoreRestore with spec.member set to"
                + $" {string.Join(" or ", others)}"
            : $"no member of StoreCluster {spec.Cluster} is responding with intact data; recover a member, or restore a"
                + $" backup";
    }

    /// <summary>
    /// Returns whether enough members respond to form a quorum. Such members may still have no leader, for example
    /// because their certificates have expired. The quorum is based on the larger of the voter count and the member
    /// count, because the newest member may not be counted as a voter yet.
    /// </summary>
    static bool HasQuorum(StoreCluster cluster) =>
        cluster.Status is { Voters: { } voters, Survivors: { } survivors } status
        && survivors.Count >= MemberList.Quorum(Math.Max(voters, status.Members?.Count ?? 0));

    static string? SelectSurvivor(StoreRestoreSpec spec, StoreCluster cluster) =>
        spec.Member is StoreRestoreSpec.Best
            ? cluster.Status?.Survivors is [var best, ..]
                ? best.Name
                : null
            : Candidates(cluster).Find(member => member == spec.Member);

    /// <summary>
    /// Returns the members that respond and the members that an unfinished repair has stopped. The state of a stopped
    /// member is unknown, so it is never selected when spec.member is Best.
    /// </summary>
    static List<string> Candidates(StoreCluster cluster)
    {
        var stopped = cluster.Status is { Repair: { CompletedAt: null, Lost: { } lost }, Members: { } members }
            ? members.Where(member => member.ClaimMissing != true && lost.Contains(member.Name))
            : [];
        return
        [
            .. (cluster.Status?.Survivors ?? [])
                .Select(survivor => survivor.Name)
                .Union(stopped.Select(member => member.Name)),
        ];
    }

    static SurvivorStatus? Survivor(StoreCluster cluster, string member) =>
        cluster.Status?.Survivors?.FirstOrDefault(survivor => survivor.Name == member);

    static string DescribeMember(StoreCluster cluster, string member)
    {
        if (Survivor(cluster, member) is not { } survivor)
            return $"{member} is not running, so its state is unknown";
        var written = survivor.LastWrite is { } time ? $", last written at {time:yyyy-MM-ddTHH:mm:ssZ}" : "";
        var unapplied = survivor.UnappliedEntries is { } count
            ? $", plus {count} log entries that the repair applies"
            : "";
        return $"{member} is at term {survivor.Term}, index {survivor.Index} and revision"
            + $" {survivor.Revision}{unapplied}{written}{NewerBackupHint(cluster, survivor)}";
    }

    /// <summary>A member that restarts without a quorum has not replayed its log yet.</summary>
    static string NewerBackupHint(StoreCluster cluster, SurvivorStatus survivor) =>
        cluster.Status?.Backup?.RecoverableRevision is { } backedUp && backedUp > survivor.Revision
            ? $"; the backups include revision {backedUp}"
                + (survivor.UnappliedEntries is null ? ", so restoring from them would lose less data" : "")
            : "";

    static bool IsTrue(StoreClusterStatus? status, string type) =>
        Conditions.Find(status?.Conditions, type)?.Status == "True";
}
