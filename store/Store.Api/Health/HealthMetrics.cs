using System.Collections.Concurrent;
using Store.Telemetry.Metrics;

namespace Store.Api.Health;

/// <summary>Tracks the latest result of each health check and the number of times it has run.</summary>
public static class HealthMetrics
{
    static readonly ConcurrentDictionary<(string Type, string Name), bool> LatestResults = [];

    static readonly Labeled<Counter> Checks = MetricRegistry.LabeledCounter(
        "etcd_server_healthchecks_total",
        "The total number of each kind of healthcheck."
    );

    public static readonly Counter Successes = MetricRegistry.Counter(
        "etcd_server_health_success",
        "The total number of successful health checks"
    );

    public static readonly Counter Failures = MetricRegistry.Counter(
        "etcd_server_health_failures",
        "The total number of failed health checks"
    );

    static HealthMetrics() =>
        MetricRegistry.Add("etcd_server_healthcheck", "gauge", "The result of each kind of healthcheck.", () =>
            LatestResults.Select(c => new Sample(
                Labels.Format(("type", c.Key.Type), ("name", c.Key.Name)),
                c.Value ? 1 : 0
            ))
        );

    public static void Record(string type, string name, bool healthy)
    {
        LatestResults[(type, name)] = healthy;
        Checks.WithLabels(("type", type), ("name", name), ("status", healthy ? "success" : "error")).Add();
    }
}
