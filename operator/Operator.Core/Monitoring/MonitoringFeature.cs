using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Monitoring;

/// <summary>Configures Prometheus to scrape the members, through annotations or a PodMonitor.</summary>
sealed class MonitoringFeature : Feature
{
    public override void ConfigureTemplate(PodBuilder pod)
    {
        if (pod.Cluster.Spec.Monitoring.Mode != MonitoringSpec.Annotations)
            return;
        pod.Annotations["prometheus.io/scrape"] = "true";
        pod.Annotations["prometheus.io/port"] = $"{Ports.Metrics}";
        pod.Annotations["prometheus.io/path"] = "/metrics";
    }
}
