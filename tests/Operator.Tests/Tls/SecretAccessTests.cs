using Operator.Core.Model;
using Operator.Core.Tls;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests how the operator reads the Secrets that every cluster needs.</summary>
public sealed class SecretAccessTests : IDisposable
{
    const string Orders = Scenario.Cluster;
    readonly Simulation simulation = new();

    public void Dispose() => simulation.Dispose();

    [Fact]
    public void A_cluster_without_Secret_permissions_reports_the_chart_value_and_starts_once_it_is_set()
    {
        simulation.Table.Forbidden.Add("GET secrets");
        simulation.Apply(Orders, Scenario.Spec(1));
        simulation.Run(TimeSpan.FromMinutes(2));
        var ready = Conditions.Find(simulation.Cluster(Orders).Status!.Conditions, ConditionTypes.Ready)!;
        Assert.Equal(("False", nameof(TlsReasons.SecretsUnreadable)), (ready.Status, ready.Reason));
        Assert.Matches(@"namespace shop.*rbac\.secretNamespaces", ready.Message);
        Assert.False(simulation.HasMember("orders-1"));
        simulation.Table.Forbidden.Clear();
        simulation.RunUntilSettled(Orders);
    }

    [Fact]
    [Tier2]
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
        Assert.Null(simulation.Tls.RejectionOf(simulation.Tls.ClientOf(Orders)));
    }
}
