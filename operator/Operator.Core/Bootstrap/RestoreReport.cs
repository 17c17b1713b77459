using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Bootstrap;

/// <summary>Describes a bootstrap from spec.bootstrap.restore or from a StoreRestore.</summary>
static class RestoreReport
{
    /// <summary>A StoreRestore gives its own advice, because that cluster has data to lose.</summary>
    public static string Advice(ClusterView view, MemberHealth failed) =>
        failed.Health.Reason != Reason.RestoreFailed ? ""
        : view.Status.Restoration is not null ? ". The restore is retried"
        : ". The restore is retried; to restore something else, delete this StoreCluster and apply it with another"
            + " spec.bootstrap.restore";

    /// <summary>Null if nothing is restored.</summary>
    public static string? Source(ClusterView view)
    {
        if ((view.Status.Restoration is null ? view.Spec.Bootstrap?.Restore : view.Status.Restore) is not { } wanted)
            return null;
        if (wanted.Snapshot is { } snapshot)
            return $"the snapshot {snapshot.Url?.Split('?')[0] ?? snapshot.Path}";
        var whose = wanted.Backup is { } name ? $"of StoreBackup {name}" : "of the backups";
        return (view.Status.Restore ?? wanted) switch
        {
            { Time: { } time } => $"the last state up to {time} {whose}",
            { Revision: { } revision } => $"revision {revision} {whose}",
            _ => $"the latest state {whose}",
        };
    }
}
