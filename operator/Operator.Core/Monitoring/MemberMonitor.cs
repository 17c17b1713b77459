using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Api.Schema;
using Operator.Core.Model;

namespace Operator.Core.Monitoring;

/// <summary>
/// Has the Prometheus operator scrape one cluster's members, and its backup agents where it has any, under the jobs
/// that the chart's own PodMonitor gives.
/// </summary>
public static class MemberMonitor
{
    const string Cluster = "__meta_kubernetes_pod_label_storecluster_io_cluster";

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
                    Name = Names.Monitor(cluster.Metadata.Name),
                    Labels = UserLabels.Under(Labels.OfCluster(cluster.Metadata.Name), monitoring.Labels),
                },
                Spec = new PodMonitorSpec
                {
                    Selector = new V1LabelSelector { MatchLabels = Labels.Selector(cluster.Metadata.Name) },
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
    /// Makes it, or takes it away when it is wanted no more. That there may be one is journalled before it is made.
    /// </summary>
    public static Decision? Keep(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        var wanted = view.Spec.Monitoring.Mode == MonitoringSpec.PodMonitor;
        var known = view.Status.Journal?.Monitored == true;
        if (!wanted && !known)
            return null;
        if (view.Monitoring.ReadError is { } refused)
            return new Decision.Decline(MonitoringReasons.PodMonitorUnreadable, refused);
        if (!known)
            return new NoteMonitor(Monitored: true);
        if (!wanted)
            return view.Monitoring.PodMonitor is { } unwanted
                ? new Step.Delete(unwanted)
                : new NoteMonitor(Monitored: null);
        return ChildObject.Keep(Build(view.Cluster), view.Monitoring.PodMonitor is { } there ? [there] : []);
    }
}

/// <summary>The Prometheus operator's, as far as this one writes it.</summary>
[Resource("monitoring.coreos.com", "v1", "PodMonitor", "podmonitors")]
public sealed record PodMonitor : IKubernetesObject<V1ObjectMeta>
{
    public string ApiVersion { get; set; } = "monitoring.coreos.com/v1";

    public string Kind { get; set; } = "PodMonitor";

    public V1ObjectMeta Metadata { get; set; } = new();

    public required PodMonitorSpec Spec { get; init; }
}

public sealed record PodMonitorSpec : OpenSpec
{
    public V1LabelSelector? Selector { get; init; }

    public IReadOnlyList<PodMetricsEndpoint>? PodMetricsEndpoints { get; init; }
}

public sealed record PodMetricsEndpoint : OpenSpec
{
    public string? Port { get; init; }

    public string? Path { get; init; }

    public string? Interval { get; init; }

    public IReadOnlyList<MetricRelabeling>? Relabelings { get; init; }
}

public sealed record MetricRelabeling : OpenSpec
{
    public IReadOnlyList<string>? SourceLabels { get; init; }

    public string? Separator { get; init; }

    public string? TargetLabel { get; init; }

    public string? Replacement { get; init; }
}
