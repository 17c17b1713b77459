using Operator.Core.Model;
using Operator.Core.Tls;
using Xunit;

namespace Operator.Tests;

/// <summary>How the operator reads the Secrets that every cluster has.</summary>
public sealed class SecretAccessTests : IDisposable
{
    const string Orders = Scenario.Cluster;
    readonly Simulation simulation = new();

    public void Dispose() => simulation.Dispose();

    [Fact]
    public void A_cluster_outside_the_permitted_namespaces_names_the_chart_value_and_starts_once_it_is_set()
    {
        simulation.Table.Forbidden.Add("GET secrets");
        simulation.Apply(Orders, Scenario.Spec(1));
        simulation.Run(TimeSpan.FromMinutes(2));
        var ready = Conditions.Find(simulation.Cluster(Orders).Status!.Conditions, ConditionTypes.Ready)!;
        Assert.Equal(("False", nameof(TlsReasons.SecretsUnreadable)), (ready.Status, ready.Reason));
        Assert.Contains(
            "namespace shop; add the namespace to the chart's value rbac.secretNamespaces",
            ready.Message,
            StringComparison.Ordinal
        );
        Assert.False(simulation.Has("orders-1"));
        simulation.Table.Forbidden.Clear();
        simulation.RunUntilSettled(Orders);
    }

    [Fact]
    public void An_idle_cluster_lists_its_Secrets_once_a_minute_and_still_replaces_a_deleted_one()
    {
        simulation.Apply(Orders, Scenario.Spec(3));
        simulation.RunUntilSettled(Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        var before = simulation.Table.Reads["secrets"];
        simulation.Run(TimeSpan.FromMinutes(10));
        Assert.InRange(simulation.Table.Reads["secrets"] - before, 8, 10);
        simulation.Delete("secrets", "orders-client-tls");
        simulation.Run(TimeSpan.FromSeconds(75));
        Assert.Null(simulation.Tls.RefusalOf(simulation.Tls.ClientOf(Orders)));
    }
}
