using Operator.Core.Model;

namespace Operator.Core.Monitoring;

/// <summary>The observed state of the cluster's PodMonitor.</summary>
public sealed record MonitoringObservation : Observation.OfMonitoring
{
    /// <summary>
    /// The cluster's PodMonitor. The operator reads it only if the cluster is expected to have a PodMonitor or may
    /// still have one.
    /// </summary>
    public PodMonitor? PodMonitor { get; init; }

    /// <summary>
    /// A message that explains why the PodMonitor could not be read and how to fix the problem. The value is
    /// <c>null</c> if the read succeeded or was not attempted.
    /// </summary>
    public string? ReadError { get; init; }
}

public static class MonitoringView
{
    extension(ClusterView view)
    {
        public MonitoringObservation Monitoring =>
            view.Observations.Monitoring switch
            {
                MonitoringObservation observed => observed,
                null => new(),
            };
    }
}
