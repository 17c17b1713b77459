using System.Text.Json.Nodes;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Crds;
using Operator.Controller.KubernetesApi;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Verifies that the user owns the spec and the operator owns the status, using the operator process and a real API
/// server.
/// </summary>
[Collection<ControlPlaneTests>]
[Tier2]
public sealed class KubernetesOwnershipTests(ControlPlane plane)
{
    const string InstalledSpec = """
        network: {clients: Namespace, clientNamespaces: [{name: alpha}, {name: beta}]}
        resources: {requests: {cpu: 1, memory: 1Gi}}
        inheritedMetadata: {labels: {team: payments, tier: gold}}
        podTemplate: {spec: {containers: [{name: sidecar, image: localhost/sidecar}]}}
        """;

    const string UpgradedSpec = """
        network: {clients: Namespace, clientNamespaces: [{name: alpha}]}
        resources: {}
        inheritedMetadata: {labels: {team: payments}}
        """;

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    [Soak(Shard.OperatorApi)]
    public async Task Fields_that_a_Helm_upgrade_removes_leave_the_spec_and_NetworkPolicy_until_a_rollback()
    {
        var @namespace = await plane.CreateNamespaceAsync();
        await using var process = new OperatorProcess("one", @namespace);
        var chart = Directory.CreateTempSubdirectory("chart-");
        try
        {
            await HelmAsync("install", "orders", WriteChart(chart, InstalledSpec), "--server-side=true");
            await ExpectAsync(InstalledSpec, "alpha", "beta");
            await HelmAsync("upgrade", "orders", WriteChart(chart, UpgradedSpec));
            await ExpectAsync(UpgradedSpec, "alpha");
            await HelmAsync("rollback", "orders", "1");
            await ExpectAsync(InstalledSpec, "alpha", "beta");
            await HelmAsync("uninstall", "orders");
        }
        finally
        {
            chart.Delete(recursive: true);
        }

        async Task HelmAsync(params string[] arguments)
        {
            var (code, output) = await Helm.RunAsync([.. arguments, "--namespace", @namespace]);
            Assert.True(code == 0, output);
        }

        async Task ExpectAsync(string spec, params string[] clients)
        {
            var manifest = Cluster(spec);
            var stored = await new Manifests(plane, @namespace).ReconciledAsync(manifest, process);
            Manifests.AssertStoredSpec(manifest, stored);
            Manifests.AssertOnlyUserOwnsSpec(stored, "helm");
            await Wait.UntilAsync(
                async () => (await ClientsAsync(@namespace)).SequenceEqual(clients) ? null : process.Log,
                TimeSpan.FromSeconds(60),
                $"the NetworkPolicy admits {string.Join(" and ", clients)}"
            );
        }
    }

    [Fact]
    public async Task The_operator_owns_only_status_fields_and_removes_status_fields_that_it_does_not_report()
    {
        var @namespace = await plane.CreateNamespaceAsync();
        var manifests = new Manifests(plane, @namespace);
        JsonObject Of(string kind, string spec) => Manifests.Of(kind, "orders", Yaml.Read<JsonObject>(spec));
        JsonObject[] objects =
        [
            Cluster(InstalledSpec),
            Of(nameof(StoreBackup), "clusterRef: {name: orders}"),
            Of(nameof(StoreBackupSchedule), "{clusterRef: {name: orders}, schedule: '@yearly'}"),
            Of(nameof(StoreRestore), "clusterRef: {name: orders}"),
        ];
        foreach (var manifest in objects)
            Assert.Null(await manifests.ApplyAsync(manifest));
        await manifests.PatchStatusAsync(objects[0], new JsonObject { ["leader"] = "orders-9" });

        await using var process = new OperatorProcess("one", @namespace);
        foreach (var manifest in objects)
        {
            var stored = await manifests.ReconciledAsync(manifest, process);
            Manifests.AssertOnlyUserOwnsSpec(stored);
            Assert.Equal(1, (long)stored["metadata"]!["generation"]!);
            Assert.Null(stored["status"]!["leader"]);
        }
    }

    [Fact]
    [Soak(Shard.OperatorApi)]
    public async Task An_object_that_enables_a_feature_remains_when_its_last_field_is_removed()
    {
        var manifests = new Manifests(plane, await plane.CreateNamespaceAsync());
        Assert.Null(await manifests.ApplyAsync(Cluster("services: {members: {type: LoadBalancer}}")));
        var emptied = Cluster("services: {members: {}}");
        Assert.Null(await manifests.ApplyAsync(emptied));
        Assert.NotNull((await manifests.GetAsync(emptied))["spec"]!["services"]?["members"]);
    }

    static JsonObject Cluster(string spec) => Manifests.Of(nameof(StoreCluster), "orders", Yaml.Read<JsonObject>(spec));

    static string WriteChart(DirectoryInfo chart, string spec)
    {
        File.WriteAllText(Path.Combine(chart.FullName, "Chart.yaml"), "{apiVersion: v2, name: orders, version: 1.0.0}");
        var templates = chart.CreateSubdirectory("templates");
        File.WriteAllText(Path.Combine(templates.FullName, "cluster.yaml"), YamlText.Write(Cluster(spec)));
        return chart.FullName;
    }

    /// <summary>
    /// Returns which of the two client namespaces, <c>alpha</c> and <c>beta</c>, the cluster's NetworkPolicy allows.
    /// </summary>
    async Task<IEnumerable<string>> ClientsAsync(string @namespace)
    {
        var policy = await plane.Api.GetAsync<V1NetworkPolicy>(new ObjectKey(@namespace, "orders"), Cancellation);
        return (policy.Value?.Spec.Ingress ?? [])
            .SelectMany(rule => rule.FromProperty ?? [])
            .Select(peer => peer.NamespaceSelector)
            .SelectMany(selector =>
                (selector?.MatchExpressions?.SelectMany(match => match.Values) ?? []).Concat(
                    selector?.MatchLabels?.Values ?? []
                )
            )
            .Intersect(["alpha", "beta"])
            .Order(StringComparer.Ordinal);
    }
}
