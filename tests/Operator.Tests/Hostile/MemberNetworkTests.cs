using k8s.Models;
using Operator.Api;
using Operator.Core.Network;
using Operator.Core.Tls;
using Xunit;

namespace Operator.Tests;

/// <summary>Verifies which network peers can reach each port of a member.</summary>
public sealed class MemberNetworkTests
{
    static readonly NetworkPolicyPeers NetworkPolicyPeers = new("store-system", []);

    [Fact]
    public void The_NetworkPolicy_opens_each_port_only_to_the_peers_that_need_it()
    {
        using var simulation = new Simulation(neighbors: NetworkPolicyPeers);
        var spec = Scenario.Spec(1).WithClientMode(ClientTlsSpec.Plaintext);
        simulation.Apply("orders", spec);
        simulation.RunUntilSettled("orders");
        var writes = simulation.Writes.Writes;
        Assert.True(
            writes.TakeWhile(write => write != "PATCH networkpolicies/orders").Count()
                < writes.TakeWhile(write => write != "PATCH statefulsets/orders-1").Count()
        );
        var policy = simulation.OperatorCaches().NetworkPolicies.Get(Simulation.Key("orders"))!;
        Assert.All(policy.Spec.Ingress, rule => Assert.NotEmpty(rule.FromProperty));
        Assert.Equal(
            ["2380 2379 2387", "2379 2380 2381 2385 2386", "2381 2385", "2379"],
            policy.Spec.Ingress.Select(rule => string.Join(' ', rule.Ports.Select(port => port.Port)))
        );
        simulation.Apply("orders", spec with { Network = new NetworkSpec { Policy = NetworkSpec.None } });
        simulation.RunUntilSettled("orders");
        Assert.Null(simulation.Table.Get("networkpolicies", Simulation.Key("orders")));
    }

    [Theory]
    [InlineData("nothing", false)]
    [InlineData("tls", true)]
    [InlineData("auth not enabled yet", false)]
    [InlineData("auth", true)]
    [InlineData("load balancer", true)]
    [InlineData("tls and namespace", false)]
    [InlineData("everywhere", true)]
    public void The_client_port_is_open_to_all_sources_only_with_authentication_or_an_explicit_opt_in(
        string spec,
        bool open
    )
    {
        var policy = MemberNetworkPolicy.Build(
            new World()
                .Bootstrapped(1)
                .Spec(secure => secure.WithClientMode(ClientTlsSpec.Plaintext))
                .Spec(plain =>
                    spec switch
                    {
                        "tls" => plain with { Tls = new TlsSpec { Client = new ClientTlsSpec() } },
                        "auth" or "auth not enabled yet" => Scenario.WithAuth(plain),
                        "load balancer" => plain with
                        {
                            Services = new()
                            {
                                Client = new() { Type = "LoadBalancer" },
                                AllowUnauthenticated = true,
                            },
                        },
                        "tls and namespace" => plain with
                        {
                            Tls = new TlsSpec { Client = new ClientTlsSpec() },
                            Network = new NetworkSpec { Clients = NetworkSpec.Namespace },
                        },
                        "everywhere" => plain with { Network = new NetworkSpec { Clients = NetworkSpec.Everywhere } },
                        _ => plain,
                    }
                )
                .Status(status =>
                    status with
                    {
                        Auth = spec == "auth" ? new AuthStatus { RootSecretVersion = "1" } : null,
                    }
                )
                .View(),
            NetworkPolicyPeers
        );
        Assert.Equal(open, policy.Spec.Ingress[^1].FromProperty is null);
    }

    [Fact]
    public void A_pod_with_the_Prometheus_label_in_a_tenants_namespace_cannot_reach_the_metrics()
    {
        var world = new World().Spec(spec => spec with { Tenants = new() });
        var sources = MemberNetworkPolicy
            .Build(world.View(), NetworkPolicyPeers)
            .Spec.Ingress.Where(rule => rule.Ports.Any(port => $"{port.Port}" is "2381" or "2385"))
            .SelectMany(rule => rule.FromProperty)
            .Select(peer => peer.NamespaceSelector is { } others ? others.MatchLabels?.Single().Value : "own");
        Assert.Equal(["store-system", "own", "monitoring"], sources);
    }

    [Fact]
    public void Clients_of_listed_namespaces_reach_a_plaintext_cluster()
    {
        var network = new NetworkSpec { ClientNamespaces = [new() { Name = "billing" }] };
        var world = new World().Spec(spec => spec.WithClientMode(ClientTlsSpec.Plaintext) with { Network = network });
        var peer = MemberNetworkPolicy.Build(world.View(), NetworkPolicyPeers).Spec.Ingress[^1].FromProperty[^1];
        Assert.Equal("billing", Assert.Single(peer.NamespaceSelector.MatchLabels).Value);
    }
}
