using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Restore;

/// <summary>What comes next for a StoreRestore that forms a cluster anew from a surviving member. The effects are the
/// StoreCluster's (<see cref="RepairRules"/>).</summary>
static class RepairRun
{
    public static StoreRestoreStatus Plan(
        StoreRestore restore,
        StoreRestoreStatus status,
        RestoreContext around,
        DateTime now
    )
    {
        if (around.Cluster?.Status is { Survivors: null or [] } seen && Says(seen, ConditionTypes.Available))
            return RestoreRun.Fail(
                status,
                $"StoreCluster {restore.Spec.Cluster} has a quorum: no repair is needed, and nothing was changed",
                now
            );
        return Refusal(restore.Spec, around) is { } refused
            ? new StoreRestoreStatus
            {
                Phase = StoreRestoreStatus.Pending,
                Message = refused,
                // The one that was confirmed may only be late with its answer.
                Member = status.Member,
                ClusterUid = around.Cluster?.Metadata.Uid ?? status.ClusterUid,
                Conditions = status.Conditions,
            }
            : Plan(restore, status, around.Cluster!, now);
    }

    static StoreRestoreStatus Plan(StoreRestore restore, StoreRestoreStatus status, StoreCluster cluster, DateTime now)
    {
        var member = Chosen(restore.Spec, cluster)!;
        var isConfirmed = restore.Spec.Confirm == RestoreRun.Words(cluster);
        // The words name no member. Who confirmed them goes by the one that status had.
        if (isConfirmed && status.Member is { } shown && shown != member)
            return status with
            {
                Phase = StoreRestoreStatus.AwaitingConfirmation,
                Message =
                    $"{shown} was confirmed, and the best that answers now is another: {Has(cluster, member)}."
                    + $" Nothing is done meanwhile. To go on with {member}, take spec.confirm away, and set it"
                    + $" again when status.member is {member}",
            };
        var planned = status with
        {
            Member = member,
            Confirmation = RestoreRun.Words(cluster),
            ClusterUid = cluster.Metadata.Uid,
            ClusterId = cluster.Status!.ClusterId,
            EpochAfter = (cluster.Status.Epoch ?? 1) + 1,
            CurrentRevision = Survivor(cluster, member)?.Revision,
        };
        return isConfirmed
            ? planned with
            {
                Phase = StoreRestoreStatus.Restoring,
                Message = $"the StoreCluster is about to go on with {member} alone",
                StartedAt = now,
            }
            : planned with
            {
                Phase = StoreRestoreStatus.AwaitingConfirmation,
                Message =
                    $"set spec.confirm to {RestoreRun.Words(cluster)} to form StoreCluster"
                    + $" {restore.Spec.Cluster} anew from {member} alone. {Has(cluster, member)}. What only the"
                    + " lost members had is lost to it; their volumes are kept"
                    + (
                        planned.CurrentRevision is null
                            ? ""
                            : $". If they come back before, nothing of this is needed{MayReturn(cluster)}"
                    ),
            };
    }

    /// <summary>Members may only be unable to start, for want of an image or a Secret. Whoever mends that loses
    /// nothing. What keeps them is not repeated here: the plugin makes a command from this message, and people paste
    /// it.</summary>
    static string MayReturn(StoreCluster cluster) =>
        Reasons.Of(Conditions.Find(cluster.Status?.Conditions, ConditionTypes.Available)) == Reason.QuorumLost
        || cluster.Status?.Repair is { CompletedAt: null }
            ? ""
            : ". As far as the operator knows, enough of them are not lost: condition Ready of the StoreCluster says"
                + " what keeps them away";

    public static StoreRestoreStatus Follow(
        StoreRestore restore,
        StoreRestoreStatus status,
        StoreCluster cluster,
        DateTime now
    )
    {
        var seen = cluster.Status!;
        if (seen.Repair?.Uid != restore.Metadata.Uid)
        {
            if ((seen.Epoch ?? 1) >= status.EpochAfter)
                return RestoreRun.Fail(
                    status,
                    "another StoreRestore came first, and nothing was done for this one",
                    now
                );
            return Says(seen, ConditionTypes.Available)
                ? RestoreRun.Fail(
                    status,
                    "the lost members came back: no repair was needed, and nothing was changed",
                    now
                )
                : status with
                {
                    Message = seen.Blocked?.FirstOrDefault(blocked => blocked.IsFrom(RestoreFeature.Repair))
                        is { Message: { } awaited }
                        ? $"nothing was changed yet: {awaited}"
                        : $"the StoreCluster is about to go on with {status.Member} alone",
                };
        }

        if (seen.Repair.CompletedAt is null)
            return status with
            {
                Message = seen.Blocked?.FirstOrDefault(blocked =>
                    blocked.IsFrom(RestoreFeature.Force)
                    && blocked.Reason.IsAnyOf(Reason.DiskLost, Reason.VolumeDeleting)
                )
                    is { Message: { } hindrance }
                    ? hindrance
                    : $"{status.Member} is being started without the others, whose volumes are kept. If it is"
                        + " lost before its pod has started, delete this StoreRestore and make another, which names"
                        + " another member",
            };
        var kept = seen.Repair.Lost is { Count: > 0 } lost
            ? $"; what only {string.Join(" and ", lost)} had is missing. Their volumes are kept: it is there,"
                + " unless they were lost, too"
            : "";
        return Says(seen, ConditionTypes.Ready) && !cluster.Spec.Paused
            ? status with
            {
                Phase = StoreRestoreStatus.Succeeded,
                Message = $"StoreCluster {restore.Spec.Cluster} goes on with the data of {status.Member}{kept}",
                CompletedAt = now,
            }
            : status with
            {
                Phase = StoreRestoreStatus.Joining,
                Message = $"{status.Member} serves, and the others are being added",
            };
    }

    static string? Refusal(StoreRestoreSpec spec, RestoreContext around)
    {
        if (around.Cluster is not { Metadata.DeletionTimestamp: null } cluster)
            return $"there is no StoreCluster {spec.Cluster} in this namespace";
        if (around.Other is { } other)
            return RestorePlan.UnderWay(spec, other);
        if (RestorePlan.Stopped(cluster) is { } stopped)
            return stopped;
        if (HasQuorum(cluster))
            return $"{cluster.Status!.Survivors!.Count} members of StoreCluster {spec.Cluster} answer, which is a"
                + " quorum: nobody is lost for good, and a repair would give the others up. See its condition"
                + " CertificatesReady, and whether the members reach one another";
        if (Chosen(spec, cluster) is not null)
            return null;
        var silent = spec.Member is StoreRestoreSpec.Best ? "every member" : spec.Member;
        return Candidates(cluster) is { Count: > 0 } others
            ? $"{silent} is silent or has lost data; make another StoreRestore whose member is"
                + $" {string.Join(" or ", others)}"
            : $"no member of StoreCluster {spec.Cluster} responds with intact data; bring one back, or restore"
                + " a backup";
    }

    /// <summary>Those who answer are enough to elect a leader, and have none: their certificates have expired, for
    /// example. Who joined last may not be counted as a voter yet.</summary>
    static bool HasQuorum(StoreCluster cluster) =>
        cluster.Status is { Voters: { } voters, Survivors: { } survivors } status
        && survivors.Count >= MemberList.Quorum(Math.Max(voters, status.Members?.Count ?? 0));

    static string? Chosen(StoreRestoreSpec spec, StoreCluster cluster) =>
        spec.Member is StoreRestoreSpec.Best
            ? cluster.Status?.Survivors is [var best, ..]
                ? best.Name
                : null
            : Candidates(cluster).Find(member => member == spec.Member);

    /// <summary>Members that answer, and those that an unfinished repair has stopped. What these have is not known, so
    /// none of them is ever the best.</summary>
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

    static string Has(StoreCluster cluster, string member)
    {
        if (Survivor(cluster, member) is not { } survivor)
            return $"{member} does not run, so it is not known what it has";
        var written = survivor.LastWrite is { } time ? $", last written at {time:yyyy-MM-ddTHH:mm:ssZ}" : "";
        return $"{member} has term {survivor.Term}, index {survivor.Index} and revision"
            + $" {survivor.Revision}{written}{Newer(cluster, survivor)}";
    }

    static string Newer(StoreCluster cluster, SurvivorStatus survivor) =>
        cluster.Status?.Backup?.RecoverableRevision is { } backedUp && backedUp > survivor.Revision
            ? $"; the backups have revision {backedUp}, so a StoreRestore from them loses less"
            : "";

    static bool Says(StoreClusterStatus? status, string type) =>
        Conditions.Find(status?.Conditions, type)?.Status == "True";
}
