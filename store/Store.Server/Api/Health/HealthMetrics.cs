using System.Collections.Concurrent;

namespace Store.Server;

/// <summary>The newest outcome of each health check and how often it was asked.</summary>
static class HealthMetrics
{
    static readonly ConcurrentDictionary<(string Type, string Name), bool> Newest = [];

    static readonly LabeledCounter Checks = StoreMetrics.LabelledCounter(
        "etcd_server_healthchecks_total",
        "The total number of each kind of healthcheck."
    );

    static HealthMetrics() =>
        StoreMetrics.Table.Add("etcd_server_healthcheck", "gauge", "The result of each kind of healthcheck.", () =>
            Newest.Select(c => new Sample(Labels.Of(("type", c.Key.Type), ("name", c.Key.Name)), c.Value ? 1 : 0))
        );

    public static void Record(string type, string name, bool healthy)
    {
        Newest[(type, name)] = healthy;
        Checks.Of(("type", type), ("name", name), ("status", healthy ? "success" : "error")).Add();
    }
}
