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

/// <summary>O10: whoever steals the operator's token can do what the operator does, and nothing else.</summary>
public sealed partial class RoleTests
{
    /// <summary>Rights that admission plugins ask for, and no request of the operator's.</summary>
    static readonly string[] OfAdmission =
    [
        "update storecluster.io/storeclusters/finalizers",
        "update storecluster.io/storebackupschedules/finalizers",
    ];

    [Fact]
    public async Task The_role_holds_exactly_the_rights_that_the_code_uses()
    {
        await WatchAsync();
        Parallel.ForEach(Lives(), life => life());
        var granted = Granted().ToHashSet(StringComparer.Ordinal);
        var used = RecordedCalls.All.Concat(OfAdmission).ToHashSet(StringComparer.Ordinal);
        Assert.Equal([], used.Except(granted).Order(StringComparer.Ordinal).Select(right => $"missing: {right}"));
        Assert.Equal([], granted.Except(used).Order(StringComparer.Ordinal).Select(right => $"nobody uses: {right}"));
    }

    /// <summary>Each has some rights that no other needs.</summary>
    static IEnumerable<Action> Lives()
    {
        foreach (
            var name in new[]
            {
                "scale",
                "bad image",
                "authentication with a Secret that comes late and changes, and off again",
                "authorities replaced",
                "taken back in place, over volumes that stay until it has formed",
            }
        )
            yield return () => Live(simulation => Scenario.Of(name).Play(simulation));
        yield return () => Live(Quota);
        yield return () => Live(Cordon);
        yield return () => Live(Backups);
        yield return () => Live(CertManager);
        yield return () => Live(Changes);
        yield return () => Live(Monitors);
        yield return () => Live(PeopleTests.TakeOver);
    }

    static void Live(Action<Simulation> life)
    {
        using var simulation = new Simulation(neighbours: new NetworkPolicyPeers("store-system", []));
        life(simulation);
        simulation.SendEvents();
    }

    /// <summary>Kubernetes says why in events alone.</summary>
    static void Quota(Simulation simulation)
    {
        simulation.Kubernetes.RefusesPods = "exceeded quota";
        simulation.Apply("orders", Scenario.Spec(1));
        simulation.Run(TimeSpan.FromMinutes(1));
    }

    static void Cordon(Simulation simulation)
    {
        simulation.Kubernetes.UseLocalVolumes();
        simulation.Apply("orders", Scenario.Spec(1));
        simulation.RunUntilSettled("orders");
        simulation.Kubernetes.Closed.UnionWith(["node-1", "node-2", "node-3", "node-4"]);
        simulation.Delete("pods", "orders-1-0");
        simulation.Run(TimeSpan.FromSeconds(30));
    }

    static void Backups(Simulation simulation)
    {
        simulation.ApplyBackedUp("orders", Scenario.Spec(1));
        simulation.Schedule("often", "orders", "* * * * *", succeeded: 1);
        simulation.Run(TimeSpan.FromMinutes(4));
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

    /// <summary>Larger volumes, no budget, no policy, and a spec that cannot be read.</summary>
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

    /// <summary>What the reflectors ask for: simulations bring it to operators without them.</summary>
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
        await Eventually.True(() => server.Watches == caches.Reflectors.Count);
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

    /// <summary>Of the chart's templates with everything turned on; conditions are lines of their own, so that no helm
    /// is needed.</summary>
    static IEnumerable<string> Granted()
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
