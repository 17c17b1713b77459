using Store.Node.Loop;
using Store.Protocol.Replication;
using Store.State.Keyspaces;
using Store.Telemetry.Metrics;

namespace Store.Replication.Service;

/// <summary>
/// Exports the role and the links. All members report the same values. The <c>tenant</c> label is empty for a standby.
/// </summary>
public static class LinkMetrics
{
    public static void Observe(INode node, TimeProvider time)
    {
        MetricRegistry.Add(
            "storecluster_replication_role",
            "gauge",
            "Whether the cluster has the role: primary, standby or fenced.",
            () => OneOf(node.View.Replication.Role, "role")
        );
        MetricRegistry.Gauge(
            "storecluster_replication_epoch",
            "Number of promotions in the history of the cluster's data.",
            () => node.View.Replication.Record.Epochs.LastOrDefault()?.Number ?? 0
        );
        PerLink("lag_seconds", "Age of the oldest write that may not have been replicated yet.", link =>
            link.LagMs(time.GetUtcNow().ToUnixTimeMilliseconds()) / 1000.0
        );
        PerLink("revision", "Last replicated revision of the source.", link => link.Progress.Revision);
        PerLink("copying", "Whether the source is being copied, so that the data is incomplete.", link =>
            link.Link.Stage == LinkStage.Copying ? 1 : 0
        );
        PerLink("switching_over", "Whether a switchover has been requested and has not ended.", link =>
            link.Link.Intent == LinkIntent.SwitchOver ? 1 : 0
        );
        MetricRegistry.Add(
            "storecluster_replication_blocked",
            "gauge",
            "Is 1 while a problem blocks replication. The reason label identifies the problem.",
            () => Links(node, link => link.Progress.Problem is null ? null : 1, withReason: true)
        );

        void PerLink(string name, string help, Func<LinkState, double> read) =>
            MetricRegistry.Add($"storecluster_replication_{name}", "gauge", help, () =>
                Links(node, link => link.Link.Stage == LinkStage.Monitoring ? null : read(link), withReason: false)
            );
    }

    static IEnumerable<Sample> OneOf(ClusterRole current, string label) =>
        Enum.GetValues<ClusterRole>()
            .Select(role => new Sample(Labels.Format((label, $"{role}".ToLowerInvariant())), role == current ? 1 : 0));

    static IEnumerable<Sample> Links(INode node, Func<LinkState, double?> read, bool withReason)
    {
        var view = node.View;
        foreach (var (id, link) in view.Replication.Links)
        {
            if (read(link) is not { } value)
                continue;
            var tenant = ("tenant", view.Auth.Tenants.Find(id)?.Name ?? "");
            yield return new(
                withReason
                    ? Labels.Format(tenant, ("reason", $"{link.Progress.Problem.Reason}"))
                    : Labels.Format(tenant),
                value
            );
        }
    }
}
