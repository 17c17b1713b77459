using Operator.Controller.Instrumentation;

namespace Operator.Controller.Queues;

/// <summary>Contains one work queue for each kind that the operator reconciles.</summary>
sealed class WorkQueues(TimeProvider time) : IDisposable
{
    public WorkQueue Clusters { get; } = new(OperatorMetrics.ControllerName, time);
    public WorkQueue Backups { get; } = new("storebackup", time);
    public WorkQueue Schedules { get; } = new("storebackupschedule", time);
    public WorkQueue Restores { get; } = new("storerestore", time);
    public WorkQueue Tenants { get; } = new("storetenant", time);

    public void Dispose()
    {
        Tenants.Dispose();
        Restores.Dispose();
        Schedules.Dispose();
        Backups.Dispose();
        Clusters.Dispose();
    }
}
