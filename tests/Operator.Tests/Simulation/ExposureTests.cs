using Operator.Api;
using Operator.Core.Tls;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests load balancers in front of members that accept anonymous clients.</summary>
public sealed class ExposureTests
{
    const string Cluster = Scenario.Cluster;

    static readonly StoreClusterSpec ServerTlsSpec = Scenario.Spec(3).WithClientMode(ClientTlsSpec.Server);

    static readonly ServicesSpec ExposedServices = new()
    {
        Client = new() { Type = ClientServiceSpec.LoadBalancer, ExternalTrafficPolicy = "Local" },
        Members = new(),
    };

    [Theory]
    [InlineData(ClientTlsSpec.Mutual, false)]
    [InlineData(ClientTlsSpec.Server, true)]
    [Tier2]
    public void No_Service_is_exposed_until_every_member_authenticates_clients(string mode, bool withAuth)
    {
        using var simulation = new Simulation(neighbors: new("store-system", []));
        simulation.Secret("root", "first");
        simulation.Apply(Cluster, ServerTlsSpec);
        simulation.RunUntilSettled(Cluster);

        var secured = (withAuth ? Scenario.WithAuth(ServerTlsSpec) : ServerTlsSpec).WithClientMode(mode);
        simulation.Apply(Cluster, secured with { Services = ExposedServices });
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
                    // With spec.auth, authentication is enabled before the members are restarted.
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
        simulation.Apply(
            Cluster,
            ServerTlsSpec with
            {
                Services = ExposedServices with { AllowUnauthenticated = true },
            }
        );
        simulation.RunUntilSettled(Cluster);
        Assert.Equal(4, LoadBalancers(simulation));
    }

    [Fact]
    [Tier2]
    public void A_rollback_never_combines_two_specs_into_one_without_authentication()
    {
        using var simulation = new Simulation();
        simulation.Secret("root", "first");
        var update = ServerTlsSpec.Update with { OnFailure = UpdateSpec.Rollback, MemberTimeoutSeconds = 60 };
        simulation.Apply(Cluster, Scenario.WithAuth(ServerTlsSpec) with { Update = update });
        simulation.RunUntilSettled(Cluster);
        const string BadImage = "localhost/store:bad";
        simulation.Kubernetes.MissingImages.Add(BadImage);
        simulation.Apply(
            Cluster,
            ServerTlsSpec.WithClientMode(ClientTlsSpec.Mutual) with
            {
                Update = update,
                Image = BadImage,
            }
        );
        simulation.Run(TimeSpan.FromMinutes(10));
        Assert.Equal(Reason.RolledBack, simulation.ReasonOf(Cluster));
        Assert.All(simulation.Store.Processes, member => Assert.True(member.RequiresClientCertificate));
    }

    static bool AdmitsEveryPod(Simulation simulation) =>
        simulation.Table.List("networkpolicies").Single()["spec"]!["ingress"]!
            .AsArray()
            .Any(rule => rule!["from"] is null);

    /// <summary>Returns the number of LoadBalancer Services that select at least one pod.</summary>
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
