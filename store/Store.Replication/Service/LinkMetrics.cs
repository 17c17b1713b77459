using Store.Node.Loop;
using Store.Protocol.Replication;
using Store.Replication.Following;
using Store.Rpc.Pipeline;
using Store.State.Keyspaces;
using Store.State.Links;
using Store.Telemetry.Metrics;

namespace Store.Replication.Service;

/// <summary>Exports the role and the links. The <c>tenant</c> label is empty for a standby.</summary>
public static class LinkMetrics
{
    public static void Observe(INode node, MemberRole role, IChangeTarget target)
    {
        MetricRegistry.Add(
            "storecluster_replication_role",
            "gauge",
            "Whether the cluster has the role: primary, standby, fenced or waiting.",
            () => OneOf(role.In(node.View), "role")
        );
        MetricRegistry.Gauge(
            "storecluster_replication_awaiting_resume",
            "Whether the primary serves nothing until it has contact with the other sites or is resumed.",
            () => role.AwaitsResume(node.View) ? 1 : 0
        );
        MetricRegistry.Gauge(
            "storecluster_replication_epoch",
            "Number of promotions in the history of the cluster's data. On a shadow, number of gaps and new timelines.",
            () => node.View.Replication.Record.Epochs.LastOrDefault()?.Number ?? 0
        );
        PerLink("lag_seconds", "Age of the oldest write that may not have been replicated yet.", link =>
            link.Link.Stage == LinkStage.Following ? link.LagMs(target.Now.WallMs) / 1000.0 : null
        );
        PerLink("revision", "Last replicated revision of the source.", link => link.Progress.Revision);
        PerLink(
            "verified_revision",
            "Revision through which a standby's keys are known to equal the primary's.",
            link => link.Link.Verification?.Revision
        );
        PerLink("copying", "Whether the source is being copied.", link =>
            link.Link.Stage == LinkStage.Copying || link.IsStaging ? 1 : 0
        );
        PerLink("switching_over", "Whether a switchover has been requested and has not ended.", link =>
            link.Link.Intent == LinkIntent.SwitchOver ? 1 : 0
        );
        MetricRegistry.Add(
            "storecluster_replication_blocked",
            "gauge",
            "Is 1 while a problem blocks replication. The reason label identifies the problem.",
            () => Links(node, link => link.Problem is null ? null : 1, withReason: true)
        );

        ObserveSites(node, target);

        void PerLink(string name, string help, Func<LinkState, double?> read) =>
            MetricRegistry.Add($"storecluster_replication_{name}", "gauge", help, () =>
                Links(node, link => link.Link.Stage == LinkStage.Monitoring ? null : read(link), withReason: false)
            );
    }

    static void ObserveSites(INode node, IChangeTarget target)
    {
        MetricRegistry.Add(
            "storecluster_replication_promotable",
            "gauge",
            "Whether a failover to this cluster would work. Absent on the primary.",
            () => Readiness() is { } readiness ? [new Sample("", readiness.Obstacles.Count == 0 ? 1 : 0)] : []
        );
        MetricRegistry.Add(
            "storecluster_replication_failed_check",
            "gauge",
            "Is 1 for each check of the readiness for promotion that fails. The reason label identifies the check.",
            () =>
                Readiness() is { } readiness
                    ? readiness
                        .Obstacles.Concat(readiness.Warnings)
                        .Select(problem => new Sample(Labels.Format(("reason", $"{problem.Reason}")), 1))
                    : []
        );
        MetricRegistry.Add(
            "storecluster_replication_slot_revision",
            "gauge",
            "Revision after which the primary retains history for a site.",
            () =>
                node.View.Replication.Record.Slots.Select(slot => new Sample(
                    Labels.Format(("site", slot.Site)),
                    slot.Revision
                ))
        );

        Readiness? Readiness() => PromotionChecks.ReadinessOf(node.View, target.Capacity, target.Now.WallMs);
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
                withReason ? Labels.Format(tenant, ("reason", $"{link.Problem!.Reason}")) : Labels.Format(tenant),
                value
            );
        }
    }
}
