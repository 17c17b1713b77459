using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Storage;

namespace Operator.Core.Restore;

/// <summary>Compares the ResourceQuotas with the second set of volumes that an in-place restore needs.</summary>
/// <remarks>
/// With room for only some of them, the restored cluster would serve with too few members until the user released the
/// previous volumes, which are the only way back.
/// </remarks>
static class RestoreQuota
{
    /// <summary>Returns the sentences that the plan adds if a quota is too small.</summary>
    public static string Warning(StoreCluster cluster, RestoreContext context) =>
        Shortfall(cluster, context.Claims, context.Quotas) is { } shortfall
            ? $". {shortfall}, so raise that quota first. The restore waits for it, unless the cluster has lost its"
                + " quorum"
            : "";

    /// <summary>Returns why the members must keep serving, or <c>null</c> if all new volumes fit.</summary>
    public static Decision.Decline? Require(ClusterView view) =>
        Shortfall(view.Cluster, view.Claims, view.Restore.Quotas) is { } shortfall
            ? new(
                Reason.QuotaExceeded,
                $"no member is stopped, because {shortfall}. Raise that quota, and the restore continues"
            )
            : null;

    /// <summary>
    /// Returns whether even one restored member is better than waiting. Available alone cannot show this, because it is
    /// also False during an election or a restart.
    /// </summary>
    public static bool IsClusterDown(Diagnosis diagnosis)
    {
        var status = diagnosis.View.Status;
        if (status is { BootstrappedAt: null, InPlaceRestore: not null })
            return true;
        return Conditions.Find(status.Conditions, ConditionTypes.Available) is { Status: "False" } available
            && (
                Reasons.FromCondition(available) == Reason.QuorumLost
                || diagnosis.Members.Any(member => member.Health.CannotStart)
            );
    }

    static string? Shortfall(
        StoreCluster cluster,
        IEnumerable<V1PersistentVolumeClaim> claims,
        IEnumerable<V1ResourceQuota> quotas
    )
    {
        var storage = cluster.Spec.Storage;
        // Without a class in the spec, the existing volumes show which one is the default.
        var storageClass = storage.StorageClassName
            ?? claims.MaxBy(claim => claim.CreationTimestamp())?.Spec?.StorageClassName;
        var size = storage.Size.ToResourceQuantity().ToDecimal();
        return VolumeQuota.Shortfall(quotas, storageClass, size, cluster.Spec.Replicas);
    }
}
