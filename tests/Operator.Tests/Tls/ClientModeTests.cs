using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Network;
using Operator.Core.Tls;
using Xunit;
using static Operator.Api.ClientTlsSpec;

namespace Operator.Tests;

/// <summary>
/// Verifies that a client, the operator and the backup agents keep working while spec.tls.client.mode changes.
/// </summary>
public sealed class ClientModeTests : IDisposable
{
    const string Orders = Scenario.Cluster;
    readonly Simulation simulation = new(neighbors: new NetworkPolicyPeers("store-system", []));

    SimulatedClient Secure => simulation.Tls.ClientOf(Orders);

    StoreClusterStatus Status => simulation.Cluster(Orders).Status!;

    List<string?> Modes => [.. simulation.OperatorCaches().Pods.All.Select(pod => ClientModes.FromPod(pod.Spec))];

    public void Dispose() => simulation.Dispose();

    [Fact]
    public void An_empty_spec_enables_mTLS_for_clients_and_peers_and_provides_a_working_client_Secret()
    {
        simulation.Apply(Orders, System.Text.Json.Nodes.JsonNode.Parse("{}")!);
        simulation.RunUntilSettled(Orders);
        Assert.Equal(
            ("https://orders.shop.svc:2379", "orders-client-tls"),
            (Status.Endpoints![0], Status.ClientSecretName)
        );
        Assert.Null(simulation.Tls.RejectionOf(Secure));
        Assert.NotNull(simulation.Tls.RejectionOf(Secure with { Certificate = null }));
        Assert.NotNull(simulation.Tls.RejectionOf(SimulatedClient.Plaintext));
        Assert.All(simulation.Store.Processes, process =>
        {
            Assert.Equal("https://0.0.0.0:2380", process.Flags["listen-peer-urls"]);
            Assert.Contains("peer-client-cert-auth", process.Flags);
        });
    }

    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData(Mutual)]
    [InlineData(Server)]
    public void TLS_can_be_enabled_and_disabled_again_without_client_failures(string mode)
    {
        Start(Plaintext);
        var secure = mode == Mutual ? Secure : Secure with { Certificate = null };
        Change(Permissive, SimulatedClient.Plaintext);
        Change(mode, secure);
        Assert.NotNull(simulation.Tls.RejectionOf(SimulatedClient.Plaintext));
        Change(Permissive, secure);
        Change(Plaintext, SimulatedClient.Plaintext);
    }

    [Fact]
    [Tier2]
    public void A_client_with_a_certificate_works_while_the_mode_changes_between_Server_and_Mutual()
    {
        Start(Server);
        Change(Mutual, Secure);
        Change(Server, Secure);
    }

    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData(Plaintext, Mutual)]
    [InlineData(Mutual, Plaintext)]
    public void A_second_change_during_the_rolling_update_waits_until_all_members_are_Permissive(
        string first,
        string last
    )
    {
        Start(first);
        var (before, after) =
            first == Plaintext ? (SimulatedClient.Plaintext, Secure) : (Secure, SimulatedClient.Plaintext);
        Apply(Permissive);
        RunUntil(() => Modes.Contains(Permissive), before);
        Apply(last);
        RunUntil(
            () => Modes is [Permissive, Permissive, Permissive] && simulation.Store.Processes.Count() == 3,
            before
        );
        RunUntil(() => IsSettledIn(last), after);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_change_that_is_reverted_during_the_rolling_update_does_not_affect_the_client()
    {
        Start(Plaintext);
        Apply(Permissive);
        RunUntil(() => Modes.Contains(Permissive), SimulatedClient.Plaintext);
        Change(Plaintext, SimulatedClient.Plaintext);
    }

    [Fact]
    [Tier2]
    public void The_NetworkPolicy_admits_other_namespaces_only_when_every_member_requires_a_certificate()
    {
        Start(Permissive);
        bool IsOpen() => simulation.OperatorCaches().NetworkPolicies.All.Single().Spec.Ingress[^1].FromProperty is null;
        Apply(Mutual);
        RunUntil(IsOpen, Secure);
        Assert.DoesNotContain(Permissive, Modes);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_plaintext_cluster_gets_its_certificates_from_cert_manager_when_TLS_is_turned_on()
    {
        simulation.InstallCertManager();
        Start(Plaintext);
        // No client uses the self-signed certificates, so they are replaced without an overlap.
        simulation.Tls.AllowsFailures = true;
        var selfSigned = Secure;
        var issuer = new IssuerSpec { CertManager = new() { IssuerRef = new() { Name = "company" } } };
        var tls = new TlsSpec
        {
            Client = new() { Mode = Permissive, Issuer = issuer },
        };
        simulation.Apply(Orders, Scenario.BackedUp(Scenario.Spec(3), "backups") with { Tls = tls });
        RunUntil(() => IsSettledIn(Permissive), SimulatedClient.Plaintext);
        Assert.Null(simulation.Tls.RejectionOf(Secure));
        Assert.NotNull(simulation.Tls.RejectionOf(selfSigned));
    }

    void Start(string mode) => simulation.ApplyBackedUp(Orders, Scenario.Spec(3).WithClientMode(mode));

    void Apply(string mode) =>
        simulation.Apply(Orders, Scenario.BackedUp(Scenario.Spec(3).WithClientMode(mode), "backups"));

    bool IsSettledIn(string mode) => simulation.IsSettled(Orders) && Modes.All(running => running == mode);

    /// <summary>Changes the mode, and requests a backup while the members run in different modes.</summary>
    void Change(string mode, SimulatedClient client)
    {
        Apply(mode);
        RunUntil(() => Modes.Contains(mode), client);
        var backup = $"backup-{simulation.Now.ToUnixTimeSeconds()}";
        simulation.Backup(backup, Orders);
        RunUntil(
            () => IsSettledIn(mode) && simulation.Backup(backup).Status?.Phase == StoreBackupStatus.Succeeded,
            client
        );
    }

    void RunUntil(Func<bool> reached, SimulatedClient client) =>
        simulation.RunUntil(
            () =>
            {
                Assert.Null(simulation.Tls.RejectionOf(client));
                Assert.True(
                    simulation.HasCondition(Orders, ConditionTypes.Available, "True"),
                    "the cluster is not reported as available"
                );
                Assert.All(simulation.Store.Processes, RequireServedUrls);
                return reached();
            },
            TimeSpan.FromMinutes(10),
            () => simulation.Describe(Orders)
        );

    /// <summary>
    /// Asserts that the member listens on the URL schemes of its advertised URL, the endpoint that its agent uses, and
    /// the endpoint that is published in the status.
    /// </summary>
    void RequireServedUrls(StoreProcess process)
    {
        string[] urls = [process.Flags["advertise-client-urls"], process.Agent!["endpoints"], Status.Endpoints![0]];
        Assert.All(urls, url =>
            Assert.True(process.Listens(url.Split(':')[0]), $"{process.Name} does not serve {url}")
        );
        // The agent needs a client certificate to connect to the other members, which may advertise HTTPS URLs.
        Assert.Contains("cert", process.Agent);
    }
}
