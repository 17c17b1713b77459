using System.Net;
using Operator.Core;

namespace Operator.Controller;

/// <summary>Reads a cluster's PodMonitor. It is listed on demand rather than watched, because its CRD is
/// optional.</summary>
sealed class PodMonitorObserver(KubeApi api)
{
    public async Task<ClusterView> AddToAsync(ClusterView view, CancellationToken cancellation)
    {
        if (view.Spec.Monitoring.Mode != MonitoringSpec.PodMonitor && view.Status.Journal?.Monitored != true)
            return view;
        var response = await api.ListAsync<PodMonitor>(
            view.Namespace,
            $"{Labels.ManagedByOperator},{Labels.Cluster}={view.Name}",
            fields: null,
            cancellation
        );
        return response.Error is { } error
            ? view with
            {
                MonitorRefused = error.Status switch
                {
                    HttpStatusCode.NotFound =>
                        "PodMonitor is not known to this Kubernetes: install the Prometheus operator, or set"
                            + " spec.monitoring.mode to None",
                    HttpStatusCode.Forbidden =>
                        "the operator may not make PodMonitors; set the chart's value rbac.podMonitors to"
                            + $" true: {error.Detail}",
                    _ => $"the PodMonitor cannot be read: {error}",
                },
            }
            : view with
            {
                // One that has lost its owner gets it back when it is applied.
                Monitor = response.Value!.Items.FirstOrDefault(item =>
                    item.Metadata.Name == Names.Monitor(view.Name)
                    && (view.Owns(item) || RetainedData.IsOrphan(view, item))
                ),
            };
    }
}
