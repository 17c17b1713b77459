using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Instrumentation;
using Operator.Controller.KubernetesApi;
using Operator.Core.Auth;
using Operator.Core.Model;
using Operator.Core.Replication;

namespace Operator.Controller.Controllers;

/// <summary>
/// Writes the status of a StoreCluster if it has changed. The write is a compare-and-swap on the resource version from
/// which the status was computed.
/// </summary>
sealed partial class StatusWriter(StatusClient statuses, EventRecorder events, ILogger log)
{
    /// <summary>Writes the status and records events for its changes.</summary>
    /// <returns><c>null</c> on success; otherwise the result that the reconcile should return.</returns>
    public async Task<Result?> WriteAsync(
        StoreCluster cluster,
        StoreClusterStatus status,
        CancellationToken cancellation
    )
    {
        if (KubernetesJson.Serialize(status) == KubernetesJson.Serialize(cluster.Status ?? new StoreClusterStatus()))
            return null;
        if (await statuses.WriteAsync(cluster with { Status = status }, cancellation) is { } unwritten)
            return unwritten;
        RecordEvents(cluster, status);
        return null;
    }

    /// <summary>Records events for the changes that users look for in <c>kubectl describe</c>.</summary>
    void RecordEvents(StoreCluster cluster, StoreClusterStatus status)
    {
        if (Changed(cluster, status, ConditionTypes.Ready) is { } ready)
        {
            LogReadyChanged(ObjectKey.Of(cluster), ready.Status, ready.Reason, ready.Message);
            // Pod failures are often transient, so they produce a warning only after the cluster is reported as
            // Stalled.
            var reason = Reasons.FromCondition(ready);
            if (reason.Class != ReasonClass.NeedsAction || status.Members?.Any(one => one.Reason == reason) != true)
                RecordEvents(cluster, ready);
            if (reason == Reason.ClusterIdConflict)
                OperatorMetrics.Violations.Increment(OperatorMetrics.SingleClusterId);
        }

        if (Changed(cluster, status, ConditionTypes.Stalled) is { } stalled)
            events.Warning(cluster, stalled.Reason, stalled.Message);
        var known = cluster.Status?.Blocked ?? [];
        foreach (var blocked in status.Blocked?.ExceptBy(known.Select(one => one.Reason), one => one.Reason) ?? [])
        {
            if (blocked.Reason.Class == ReasonClass.NeedsAction)
                events.Record(cluster, blocked.Reason, blocked.Message!);
        }

        foreach (var removed in status.RemovedMembers?.Except(cluster.Status?.RemovedMembers ?? []).Reverse() ?? [])
            events.Normal(
                cluster,
                "MemberRemoved",
                $"{removed.Name} was removed ({removed.Reason}): {removed.Message}"
            );
        if (Changed(cluster, status, ConditionTypes.CertificatesReady) is { } tls && Reasons.FromCondition(tls).IsFault)
            RecordEvents(cluster, tls);
        if (Changed(cluster, status, ConditionTypes.BackupReady) is { Status: not "Unknown" } backups)
            RecordEvents(cluster, backups);
        if (Changed(cluster, status, ConditionTypes.AuthReady) is { Status: not "Unknown" } auth)
            RecordEvents(cluster, auth);
        if (cluster.Status?.Auth is not null && status.Auth is null)
            events.Record(cluster, AuthReasons.AuthDisabled, "authentication is disabled");
        if (
            status.Replication is { Role: StandbyStatus.Primary } promoted
            && promoted.Epoch > cluster.Status?.Replication?.Epoch
        )
            RecordPromotion(cluster, promoted);
        if (cluster.Status?.Replication?.Shadow is not null && status.Replication is null)
            events.Record(cluster, ReplicationReasons.Promoted, "the shadow has replaced etcd");
    }

    void RecordPromotion(StoreCluster cluster, StandbyStatus status)
    {
        if (status.LastFailover is { } failover && failover.Epoch == status.Epoch)
            events.Record(
                cluster,
                ReplicationReasons.FailedOver,
                $"failed over to epoch {status.Epoch}; writes after revision {failover.Revision}"
                    + $"{(failover.RevisionTime is { } time ? $" ({time:u})" : "")} were not replicated"
            );
        else
            events.Record(cluster, ReplicationReasons.Promoted, $"the cluster is the primary in epoch {status.Epoch}");
    }

    void RecordEvents(StoreCluster cluster, V1Condition condition) =>
        events.Record(cluster, Reasons.FromCondition(condition), condition.Message);

    /// <summary>
    /// Returns the new condition, or <c>null</c> if it is absent or its status and reason are unchanged.
    /// </summary>
    static V1Condition? Changed(StoreCluster cluster, StoreClusterStatus status, string type)
    {
        var before = Conditions.Find(cluster.Status?.Conditions, type);
        var now = Conditions.Find(status.Conditions, type);
        return now is null || (before?.Status == now.Status && before.Reason == now.Reason) ? null : now;
    }

    [LoggerMessage(LogLevel.Information, "{Cluster}: Ready={Status} {Reason}: {Message}")]
    partial void LogReadyChanged(ObjectKey cluster, string status, string reason, string message);
}
