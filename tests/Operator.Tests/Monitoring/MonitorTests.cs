using Operator.Api;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

public sealed class MonitorTests
{
    [Fact]
    public void A_PodMonitor_with_custom_labels_is_created_and_deleted_according_to_the_spec()
    {
        using var simulation = new Simulation();
        ApplyAndSettle(
            new MonitoringSpec
            {
                Mode = MonitoringSpec.PodMonitor,
                Labels = new Dictionary<string, string> { ["release"] = "prometheus" },
                IntervalSeconds = 5,
            }
        );
        var monitor = Assert.Single(simulation.Table.List("podmonitors"));
        Assert.Equal("prometheus", (string?)monitor["metadata"]!["labels"]!["release"]);
        Assert.Equal("5s", (string?)monitor["spec"]!["podMetricsEndpoints"]![0]!["interval"]);
        Assert.Null(Assert.Single(simulation.Table.List("pods"))["metadata"]!["annotations"]!["prometheus.io/scrape"]);
        ApplyAndSettle(new MonitoringSpec());
        Assert.Empty(simulation.Table.List("podmonitors"));
        Assert.Null(simulation.Cluster("orders").Status!.Journal!.Monitored);

        void ApplyAndSettle(MonitoringSpec monitoring)
        {
            simulation.Apply("orders", Scenario.Spec(1) with { Monitoring = monitoring });
            simulation.RunUntilSettled("orders");
        }
    }

    [Fact]
    public void A_missing_PodMonitor_CRD_is_reported_and_the_cluster_still_becomes_ready()
    {
        using var simulation = new Simulation();
        simulation.Table.Unknown.Add("podmonitors");
        simulation.Apply(
            "orders",
            Scenario.Spec(1) with
            {
                Monitoring = new MonitoringSpec { Mode = MonitoringSpec.PodMonitor },
            }
        );
        simulation.RunUntil(
            () =>
                simulation.HasCondition("orders", ConditionTypes.Ready, "True")
                && simulation.Cluster("orders").Status!.Blocked is not null,
            TimeSpan.FromMinutes(5),
            () => simulation.Describe("orders")
        );
        Assert.Contains(
            "install the Prometheus Operator",
            Assert.Single(simulation.Cluster("orders").Status!.Blocked!).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_missing_PodMonitor_CRD_is_reported_once_even_if_no_member_starts()
    {
        using var simulation = new Simulation();
        simulation.Table.Unknown.Add("podmonitors");
        simulation.Kubernetes.MissingImages.Add(Simulation.Image);
        var monitoring = new MonitoringSpec { Mode = MonitoringSpec.PodMonitor };
        simulation.Apply("orders", Scenario.Spec(1) with { Monitoring = monitoring });
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.Contains(simulation.Cluster("orders").Status!.Blocked!, blocked =>
            blocked.Message!.Contains("PodMonitor CRD", StringComparison.Ordinal)
        );
        simulation.SendEvents();
        Assert.Single(simulation.Table.List("events"), item =>
            (string?)item["reason"] == "PodMonitorUnreadable" && (string?)item["type"] == "Warning"
        );
    }
}
