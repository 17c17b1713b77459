using Operator.Core.Model;

namespace Operator.Core.Monitoring;

/// <summary>The cluster's PodMonitor.</summary>
public sealed record MonitoringObservation
{
    /// <summary>This cluster's PodMonitor, where it has one, or may have.</summary>
    public PodMonitor? PodMonitor { get; init; }

    /// <summary>Why it could not be read, and what to do; null when it could, or nobody asked.</summary>
    public string? ReadError { get; init; }
}

public static class MonitoringView
{
    extension(ClusterView view)
    {
        public MonitoringObservation Monitoring => view.Observed<MonitoringObservation>() ?? new();
    }
}
