using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Api.Schema;
using Operator.Core.Model;

namespace Operator.Core.Monitoring;

/// <summary>
/// Builds the PodMonitor that configures Prometheus to scrape one cluster's members and backup agents. It uses the same
/// job names as the PodMonitor in the Helm chart.
/// </summary>
public static class MemberMonitor
{
    /// <summary>The label with the cluster's name that the pods of both members and backup agents have.</summary>
    const string Cluster = "__meta_kubernetes_pod_label_app_kubernetes_io_instance";

    public static PodMonitor Build(StoreCluster cluster)
    {
        var monitoring = cluster.Spec.Monitoring;
        PodMetricsEndpoint Endpoint(string port, string job) =>
            new()
            {
                Port = port,
                Path = "/metrics",
                Interval = $"{monitoring.IntervalSeconds ?? 15}s",
                Relabelings =
                [
                    new MetricRelabeling
                    {
                        SourceLabels = ["__meta_kubernetes_namespace", Cluster],
                        Separator = "/",
                        TargetLabel = "job",
                        Replacement = $"{job}/$1",
                    },
                    new MetricRelabeling { SourceLabels = [Cluster], TargetLabel = "cluster" },
                ],
            };
        return ChildObject.Complete(
            cluster,
            new PodMonitor
            {
                Metadata = new V1ObjectMeta
                {
                    Name = Names.PodMonitor(cluster.Metadata.Name),
                    Labels = UserLabels.Merge(Labels.ForCluster(cluster.Metadata.Name), monitoring.Labels),
                },
                Spec = new PodMonitorSpec
                {
                    Selector = new V1LabelSelector
                    {
                        MatchLabels = new Dictionary<string, string>
                        {
                            [Labels.ManagedBy] = Labels.Operator,
                            [Labels.Instance] = cluster.Metadata.Name,
                        },
                    },
                    PodMetricsEndpoints =
                    [
                        Endpoint("metrics", "etcd"),
                        .. cluster.Spec.Backup is null
                            ? Array.Empty<PodMetricsEndpoint>()
                            : [Endpoint("backup", "backup")],
                    ],
                },
            }
        );
    }

    /// <summary>
    /// Creates, updates or deletes the PodMonitor. Before creating the PodMonitor, the operator records in the status
    /// journal that a PodMonitor may exist.
    /// </summary>
    public static Decision? Reconcile(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        var isEnabled = view.Spec.Monitoring.Mode == MonitoringSpec.PodMonitor;
        var known = view.Status.Journal?.Monitored == true;
        if (!isEnabled && !known)
            return null;
        if (view.Monitoring.ReadError is { } rejected)
            return new Decision.Decline(MonitoringReasons.PodMonitorUnreadable, rejected);
        if (!known)
            return new RecordMonitoring(Monitored: true);
        if (!isEnabled)
            return view.Monitoring.PodMonitor is { } obsolete
                ? new Step.Delete(obsolete)
                : new RecordMonitoring(Monitored: null);
        return ChildObject.Ensure(Build(view.Cluster), view.Monitoring.PodMonitor is { } existing ? [existing] : []);
    }
}

/// <summary>The subset of the Prometheus Operator's PodMonitor resource that this operator writes.</summary>
[Resource("monitoring.coreos.com", "v1", "PodMonitor", "podmonitors")]
public sealed record PodMonitor : IKubernetesObject<V1ObjectMeta>
{
    public string ApiVersion { get; set; } = "monitoring.coreos.com/v1";

    public string Kind { get; set; } = "PodMonitor";

    public V1ObjectMeta Metadata { get; set; } = new();

    public required PodMonitorSpec Spec { get; init; }
}

public sealed record PodMonitorSpec : ExtensibleSpec
{
    public V1LabelSelector? Selector { get; init; }

    public IReadOnlyList<PodMetricsEndpoint>? PodMetricsEndpoints { get; init; }
}

public sealed record PodMetricsEndpoint : ExtensibleSpec
{
    public string? Port { get; init; }

    public string? Path { get; init; }

    public string? Interval { get; init; }

    public IReadOnlyList<MetricRelabeling>? Relabelings { get; init; }
}

public sealed record MetricRelabeling : ExtensibleSpec
{
    public IReadOnlyList<string>? SourceLabels { get; init; }

    public string? Separator { get; init; }

    public string? TargetLabel { get; init; }

    public string? Replacement { get; init; }
}
