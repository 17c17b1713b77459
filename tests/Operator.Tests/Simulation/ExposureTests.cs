using Operator.Api;
using Operator.Core.Tls;
using Xunit;

namespace Operator.Tests;

/// <summary>Load balancers in front of members that serve anonymous clients.</summary>
public sealed class ExposureTests
{
    const string Cluster = Scenario.Cluster;

    static readonly StoreClusterSpec Open = Scenario.Spec(3).WithClientMode(ClientTlsSpec.Server);

    static readonly ServicesSpec Exposed = new()
    {
        Client = new() { Type = ClientServiceSpec.LoadBalancer, ExternalTrafficPolicy = "Local" },
        Members = new(),
    };

    [Theory]
    [InlineData(ClientTlsSpec.Mutual, false)]
    [InlineData(ClientTlsSpec.Server, true)]
    public void No_Service_is_exposed_until_every_member_authenticates_clients(string mode, bool withAuth)
    {
        using var simulation = new Simulation(neighbours: new("store-system", []));
        simulation.Secret("root", "first");
        simulation.Apply(Cluster, Open);
        simulation.RunUntilSettled(Cluster);

        var secured = (withAuth ? Scenario.Asking(Open) : Open).WithClientMode(mode);
        simulation.Apply(Cluster, secured with { Services = Exposed });
        simulation.RunUntil(
            () =>
            {
                if (
                    simulation.Store.Processes.Any(one =>
                        one is { RequiresClientCertificate: false, SetupPassword: null }
                    )
                )
                {
                    Assert.Equal(0, LoadBalancers(simulation));
                    // With spec.auth, authentication is on before the members are restarted.
                    Assert.True(withAuth || !AdmitsEveryPod(simulation));
                }

                return LoadBalancers(simulation) == 4;
            },
            TimeSpan.FromMinutes(10),
            () => simulation.Describe(Cluster)
        );
        simulation.RunUntilSettled(Cluster);
    }

    [Fact]
    public void An_unauthenticated_cluster_is_exposed_when_the_spec_allows_it()
    {
        using var simulation = new Simulation();
        simulation.Apply(Cluster, Open with { Services = Exposed with { AllowUnauthenticated = true } });
        simulation.RunUntilSettled(Cluster);
        Assert.Equal(4, LoadBalancers(simulation));
    }

    [Fact]
    public void A_rollback_never_combines_two_specs_into_one_without_authentication()
    {
        using var simulation = new Simulation();
        simulation.Secret("root", "first");
        var update = Open.Update with { OnFailure = UpdateSpec.Rollback, MemberTimeoutSeconds = 60 };
        simulation.Apply(Cluster, Scenario.Asking(Open) with { Update = update });
        simulation.RunUntilSettled(Cluster);
        const string Bad = "localhost/store:bad";
        simulation.Kubernetes.MissingImages.Add(Bad);
        simulation.Apply(Cluster, Open.WithClientMode(ClientTlsSpec.Mutual) with { Update = update, Image = Bad });
        simulation.Run(TimeSpan.FromMinutes(10));
        Assert.Equal(Reason.RolledBack, simulation.ReasonOf(Cluster));
        Assert.All(simulation.Store.Processes, member => Assert.True(member.RequiresClientCertificate));
    }

    static bool AdmitsEveryPod(Simulation simulation) =>
        simulation.Table.List("networkpolicies").Single()["spec"]!["ingress"]!
            .AsArray()
            .Any(rule => rule!["from"] is null);

    /// <summary>Those that select a pod.</summary>
    static int LoadBalancers(Simulation simulation) =>
        simulation
            .Table.List("services")
            .Select(service => service["spec"]!)
            .Where(spec => (string?)spec["type"] == ClientServiceSpec.LoadBalancer)
            .Count(spec =>
                simulation
                    .Table.List("pods")
                    .Any(pod =>
                        spec["selector"]!
                            .AsObject()
                            .All(label => (string?)pod["metadata"]!["labels"]![label.Key] == (string?)label.Value)
                    )
            );
}
