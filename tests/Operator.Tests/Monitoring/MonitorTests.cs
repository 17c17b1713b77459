using Operator.Api;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

public sealed class MonitorTests
{
    [Fact]
    public void A_PodMonitor_with_labels_of_ones_own_comes_and_goes_with_the_spec()
    {
        using var simulation = new Simulation();
        Want(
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
        Want(new MonitoringSpec());
        Assert.Empty(simulation.Table.List("podmonitors"));
        Assert.Null(simulation.Cluster("orders").Status!.Journal!.Monitored);

        void Want(MonitoringSpec monitoring)
        {
            simulation.Apply("orders", Scenario.Spec(1) with { Monitoring = monitoring });
            simulation.RunUntilSettled("orders");
        }
    }

    [Fact]
    public void Where_Kubernetes_does_not_know_the_kind_that_is_said_and_the_cluster_serves()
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
                simulation.Says("orders", ConditionTypes.Ready, "True")
                && simulation.Cluster("orders").Status!.Blocked is not null,
            TimeSpan.FromMinutes(5),
            () => simulation.Describe("orders")
        );
        Assert.Contains(
            "install the Prometheus operator",
            Assert.Single(simulation.Cluster("orders").Status!.Blocked!).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void It_is_said_once_and_also_while_no_member_starts()
    {
        using var simulation = new Simulation();
        simulation.Table.Unknown.Add("podmonitors");
        simulation.Kubernetes.MissingImages.Add(Simulation.Image);
        var monitoring = new MonitoringSpec { Mode = MonitoringSpec.PodMonitor };
        simulation.Apply("orders", Scenario.Spec(1) with { Monitoring = monitoring });
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.Contains(simulation.Cluster("orders").Status!.Blocked!, blocked =>
            blocked.Message!.StartsWith("PodMonitor is not known to this Kubernetes", StringComparison.Ordinal)
        );
        simulation.SendEvents();
        Assert.Single(simulation.Table.List("events"), item =>
            (string?)item["reason"] == "PodMonitorUnreadable" && (string?)item["type"] == "Warning"
        );
    }
}
