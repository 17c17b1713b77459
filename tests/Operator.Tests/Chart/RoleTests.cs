using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Operator.Api;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Operator.Controller.Queues;
using Operator.Core.Network;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Verifies least privilege: a stolen operator token grants only the permissions that the operator uses.
/// </summary>
[Tier2]
public sealed partial class RoleTests
{
    /// <summary>
    /// Permissions that admission plugins require, although the operator never uses them in a request.
    /// </summary>
    static readonly string[] AdmissionPermissions =
    [
        "update storecluster.io/storeclusters/finalizers",
        "update storecluster.io/storebackupschedules/finalizers",
        "update storecluster.io/storetenants/finalizers",
    ];

    [Fact]
    public async Task The_role_grants_exactly_the_permissions_that_the_code_uses()
    {
        await WatchAsync();
        Parallel.ForEach(Scenarios(), scenario => scenario());
        var granted = GrantedPermissions().ToHashSet(StringComparer.Ordinal);
        var used = RecordedCalls.All.Concat(AdmissionPermissions).ToHashSet(StringComparer.Ordinal);
        Assert.Equal(
            [],
            used.Except(granted).Order(StringComparer.Ordinal).Select(permission => $"missing: {permission}")
        );
        Assert.Equal(
            [],
            granted.Except(used).Order(StringComparer.Ordinal).Select(permission => $"unused: {permission}")
        );
    }

    /// <summary>Returns the scenarios to run. Each one uses permissions that no other scenario needs.</summary>
    static IEnumerable<Action> Scenarios()
    {
        foreach (
            var name in new[]
            {
                "scale",
                "bad image",
                "authentication enabled with a late Secret, password changed, then disabled",
                "CA rotation",
                "restored in place",
            }
        )
            yield return () => RunScenario(simulation => Scenario.Of(name).Run(simulation));
        yield return () => RunScenario(Quota);
        yield return () => RunScenario(Cordon);
        yield return () => RunScenario(Backups);
        yield return () => RunScenario(CertManager);
        yield return () => RunScenario(TrustBundle);
        yield return () => RunScenario(Changes);
        yield return () => RunScenario(Monitors);
        yield return Tenants;
        yield return () => RunScenario(UserActionTests.TakeOver);
    }

    static void RunScenario(Action<Simulation> scenario)
    {
        using var simulation = new Simulation(neighbors: new NetworkPolicyPeers("store-system", []));
        scenario(simulation);
        simulation.SendEvents();
    }

    /// <summary>Makes the cluster exceed a ResourceQuota. Kubernetes reports the cause only in events.</summary>
    static void Quota(Simulation simulation)
    {
        simulation.Kubernetes.PodRejection = "exceeded quota";
        simulation.Apply("orders", Scenario.Spec(1));
        simulation.Run(TimeSpan.FromMinutes(1));
    }

    static void Cordon(Simulation simulation)
    {
        simulation.Kubernetes.UseLocalVolumes();
        simulation.Apply("orders", Scenario.Spec(1));
        simulation.RunUntilSettled("orders");
        simulation.Kubernetes.UnschedulableNodes.UnionWith(["node-1", "node-2", "node-3", "node-4"]);
        simulation.Delete("pods", "orders-1-0");
        simulation.Run(TimeSpan.FromSeconds(30));
    }

    static void Backups(Simulation simulation)
    {
        simulation.ApplyBackedUp("orders", Scenario.Spec(1));
        simulation.Backup("kept", "orders");
        simulation.Schedule("often", "orders", "* * * * *", succeeded: 1);
        simulation.Run(TimeSpan.FromMinutes(4));
    }

    static void Tenants()
    {
        using var world = new TenantWorld(new() { AllowedNamespaces = new() { Selector = new() } });
        world.Apply(TenantWorld.Spec with { DeletionPolicy = StoreTenantSpec.Delete });
        world.RunUntilReady();
    }

    static void CertManager(Simulation simulation)
    {
        simulation.InstallCertManager();
        var issuer = new IssuerSpec
        {
            CertManager = new CertManagerSpec { IssuerRef = new CertManagerIssuer { Name = "corporate" } },
        };
        var tls = new TlsSpec { Peer = new PeerTlsSpec { Issuer = issuer } };
        simulation.Apply("orders", Scenario.Spec(3) with { Tls = tls });
        simulation.RunUntilSettled("orders");
        simulation.Apply("orders", Scenario.Spec(1) with { Tls = tls });
        simulation.RunUntilSettled("orders");
    }

    static void TrustBundle(Simulation simulation)
    {
        var client = new ClientTlsSpec { TrustBundle = new() { ConfigMap = new() { Name = "company" } } };
        simulation.Apply("orders", Scenario.Spec(1) with { Tls = new() { Client = client } });
        simulation.Run(TimeSpan.FromSeconds(5));
    }

    static void Monitors(Simulation simulation)
    {
        var spec = Scenario.Spec(1);
        simulation.Apply("orders", spec with { Services = new ServicesSpec { Members = new MemberServicesSpec() } });
        simulation.RunUntilSettled("orders");
        simulation.Apply("orders", spec with { Monitoring = new MonitoringSpec { Mode = MonitoringSpec.PodMonitor } });
        simulation.RunUntilSettled("orders");
        simulation.Apply("orders", spec);
        simulation.RunUntilSettled("orders");
    }

    /// <summary>
    /// Expands the volumes, removes the PodDisruptionBudget and the NetworkPolicy, and creates objects whose specs
    /// cannot be decoded.
    /// </summary>
    static void Changes(Simulation simulation)
    {
        simulation.Apply("orders", Scenario.Spec(1));
        simulation.RunUntilSettled("orders");
        simulation.Apply(
            "orders",
            Scenario.Spec(1) with
            {
                Storage = new StorageSpec { Size = new Quantity("99Gi") },
                Disruption = new DisruptionSpec { Budget = DisruptionSpec.None },
                Network = new NetworkSpec { Policy = NetworkSpec.None },
            }
        );
        simulation.Apply("unreadable", HostileObjects.Spec("7"));
        simulation.Run(TimeSpan.FromMinutes(1));
        foreach (
            var (plural, kind) in new[]
            {
                ("storebackupschedules", "StoreBackupSchedule"),
                ("storerestores", "StoreRestore"),
                ("storebackups", "StoreBackup"),
            }
        )
            simulation.Table.Create(
                plural,
                new System.Text.Json.Nodes.JsonObject
                {
                    ["kind"] = kind,
                    ["metadata"] = new System.Text.Json.Nodes.JsonObject { ["name"] = "x", ["namespace"] = "shop" },
                    ["spec"] = 7,
                }
            );
        simulation.Run(TimeSpan.FromMinutes(1));
    }

    /// <summary>
    /// Records the API requests that the reflectors send. The other scenarios do not cover these requests, because a
    /// simulation delivers objects to the operator directly.
    /// </summary>
    static async Task WatchAsync()
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        var server = new EmptyServer();
        using var queues = new WorkQueues(new FakeTimeProvider());
        var caches = new Caches(
            new KubeApi(new HttpClient(server), new Uri("http://server/"), credentials: null),
            [],
            queues,
            new FakeTimeProvider(),
            NullLogger.Instance,
            networkPolicies: true
        );
        var running = caches.RunAsync(stop.Token);
        await Wait.UntilAsync(() => server.Watches == caches.Reflectors.Count);
        await stop.CancelAsync();
        await running;
    }

    sealed class EmptyServer : HttpMessageHandler
    {
        int watches;

        public int Watches => Volatile.Read(ref watches);

        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request,
            CancellationToken cancellationToken
        )
        {
            RecordedCalls.Add(request);
            if (request.RequestUri!.Query.Contains("watch=true", StringComparison.Ordinal))
            {
                Interlocked.Increment(ref watches);
                await Task.Delay(Timeout.Infinite, cancellationToken);
            }

            return new HttpResponseMessage(HttpStatusCode.OK)
            {
                Content = new StringContent("""{"metadata":{"resourceVersion":"1"},"items":[]}""", Encoding.UTF8),
            };
        }
    }

    /// <summary>
    /// Returns the permissions that the chart's templates grant when all features are enabled. Template conditionals
    /// are on separate lines, so this method can strip them without running helm.
    /// </summary>
    static IEnumerable<string> GrantedPermissions()
    {
        var text = File.ReadAllText(Repository.At("charts", "store-operator", "templates", "_rules.tpl"));
        foreach (var rules in Definition().Matches(text).Select(match => match.Groups[1].Value))
        {
            var yaml = string.Join(
                '\n',
                rules.Split('\n').Where(line => !line.StartsWith("{{", StringComparison.Ordinal))
            );
            foreach (var rule in Yaml.Read<List<V1PolicyRule>>(yaml))
            foreach (var group in rule.ApiGroups)
            foreach (var resource in rule.Resources)
            foreach (var verb in rule.Verbs)
                yield return $"{verb} {group}/{resource}";
        }
    }

    [GeneratedRegex(@"\{\{- define ""[^""]*"" -\}\}\n(.*?)\{\{- end -\}\}", RegexOptions.Singleline)]
    private static partial Regex Definition();
}
