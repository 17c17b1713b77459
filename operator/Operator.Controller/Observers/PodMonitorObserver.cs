using System.Net;
using Operator.Api;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;
using Operator.Core.Monitoring;

namespace Operator.Controller.Observers;

/// <summary>Reads a cluster's PodMonitor. It is listed on demand rather than watched, because its CRD is
/// optional.</summary>
sealed class PodMonitorObserver(KubeApi api)
{
    public async Task<MonitoringObservation> ObserveAsync(ClusterView view, CancellationToken cancellation)
    {
        if (view.Spec.Monitoring.Mode != MonitoringSpec.PodMonitor && view.Status.Journal?.Monitored != true)
            return new MonitoringObservation();
        var response = await api.ListManagedAsync<PodMonitor>(ObjectKey.Of(view.Cluster), cancellation);
        // If the PodMonitor's owner reference was removed, the next apply restores it.
        var own = response.Value?.Items.FirstOrDefault(item =>
            item.Metadata.Name == Names.PodMonitor(view.Name) && (view.Owns(item) || RetainedData.IsOrphan(view, item))
        );
        var error = response.Error switch
        {
            null => null,
            { Status: HttpStatusCode.NotFound } =>
                "the PodMonitor CRD is not installed; install the Prometheus Operator, or set spec.monitoring.mode to"
                    + " None",
            { Status: HttpStatusCode.Forbidden } denied =>
                $"the operator has no permission to manage PodMonitors; set the chart value rbac.podMonitors to true:"
                    + $" {denied.Detail}",
            var other => $"the PodMonitor cannot be read: {other}",
        };
        return new MonitoringObservation { PodMonitor = own, ReadError = error };
    }
}
