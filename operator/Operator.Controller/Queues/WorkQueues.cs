using Operator.Controller.Instrumentation;

namespace Operator.Controller.Queues;

/// <summary>One queue for each kind that the operator looks after.</summary>
sealed class WorkQueues(TimeProvider time) : IDisposable
{
    public WorkQueue Clusters { get; } = new(OperatorMetrics.ControllerName, time);
    public WorkQueue Backups { get; } = new("storebackup", time);
    public WorkQueue Schedules { get; } = new("storebackupschedule", time);
    public WorkQueue Restores { get; } = new("storerestore", time);

    public void Dispose()
    {
        Restores.Dispose();
        Schedules.Dispose();
        Backups.Dispose();
        Clusters.Dispose();
    }
}
