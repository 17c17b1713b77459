using Operator.Api;
using Xunit;

namespace Operator.Tests;

public sealed class MemberServiceTests
{
    [Fact]
    public void Each_member_has_a_Service_and_advertises_its_external_address()
    {
        using var simulation = new Simulation();
        ApplyAndSettle(3, new MemberServicesSpec { Labels = new Dictionary<string, string> { ["exposed"] = "true" } });
        Assert.Equal(["orders-1-client", "orders-2-client", "orders-3-client"], Services());
        foreach (var set in simulation.Table.List("statefulsets"))
            Assert.Contains(set["spec"]!["template"]!["spec"]!["containers"]![0]!["args"]!.AsArray(), flag =>
                ((string)flag!).EndsWith(".svc:2379,https://203.0.113.7:2379", StringComparison.Ordinal)
            );
        Assert.All(simulation.Cluster("orders").Status!.Members!, member =>
            Assert.Equal("203.0.113.7", member.ExternalAddress)
        );
        ApplyAndSettle(1, new MemberServicesSpec());
        Assert.Single(Services());
        ApplyAndSettle(1, null);
        Assert.Empty(Services());

        void ApplyAndSettle(int replicas, MemberServicesSpec? members)
        {
            simulation.Apply(
                "orders",
                Scenario.Spec(replicas) with
                {
                    Services = new ServicesSpec { Members = members },
                }
            );
            simulation.RunUntilSettled("orders", minutes: 30);
        }

        IEnumerable<string> Services() =>
            simulation
                .Table.List("services")
                .Select(service => (string)service["metadata"]!["name"]!)
                .Where(name => name.EndsWith("-client", StringComparison.Ordinal))
                .Order(StringComparer.Ordinal);
    }
}
