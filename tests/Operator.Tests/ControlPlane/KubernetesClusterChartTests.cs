using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Operator.Api;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests the store-cluster chart with Helm on a real API server.</summary>
[Collection<ControlPlaneTests>]
[Tier2]
public sealed class KubernetesClusterChartTests(ControlPlane plane)
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_examples_in_the_guide_pass_strict_validation_and_the_restricted_pod_security_standard()
    {
        var @namespace = await plane.CreateNamespaceAsync();
        await plane.Client.CoreV1.PatchNamespaceAsync(
            new V1Patch(
                """{"metadata": {"labels": {"pod-security.kubernetes.io/enforce": "restricted"} } }""",
                V1Patch.PatchType.MergePatch
            ),
            @namespace,
            cancellationToken: Cancellation
        );
        await Wait.UntilAsync(
            async () => (await plane.Client.CoreV1.ListNamespacedServiceAccountAsync(@namespace)).Items.Count > 0,
            ControlPlane.Timeout,
            "the namespace has a ServiceAccount"
        );
        using var parent = new ParentChart(Repository.Root, "");
        List<JsonObject> objects = [];
        foreach (var values in ClusterChart.Examples)
            objects.AddRange(await ClusterChart.RenderAsync(values, flags: $"-n={@namespace}"));
        foreach (var values in ClusterChart.ParentExamples)
            objects.AddRange(await ClusterChart.RenderAsync(values, parent.Location, flags: $"-n={@namespace}"));

        Assert.Equal(
            ["Pod", "StoreBackupSchedule", "StoreCluster"],
            objects.Select(one => (string)one["kind"]!).Distinct().Order(StringComparer.Ordinal)
        );
        foreach (var one in objects)
        {
            if ((string?)one["kind"] == "Pod")
                await plane.Client.CoreV1.CreateNamespacedPodAsync(
                    KubernetesYaml.Deserialize<V1Pod>(one.ToJsonString(), strict: true),
                    @namespace,
                    dryRun: "All",
                    cancellationToken: Cancellation
                );
            else
                Assert.Null(await new Manifests(plane, @namespace).ApplyAsync(one, dryRun: true));
        }
    }

    [Fact]
    [Soak(Shard.OperatorApi)]
    public async Task A_missing_CRD_is_reported_with_the_chart_that_installs_it()
    {
        // Other tests need the CRD, so this copy of the chart requires a version that is not served.
        using var parent = new ParentChart(Repository.Root, "");
        foreach (var file in Directory.GetFiles(Path.Combine(parent.Location, "charts/store-cluster/templates")))
        {
            var text = await File.ReadAllTextAsync(file, Cancellation);
            await File.WriteAllTextAsync(file, text.Replace("v1beta1", "v9", StringComparison.Ordinal), Cancellation);
        }

        var (code, output) = await Helm.RunAsync("install", "no-crd", parent.Location, "-n", plane.Namespace);
        Assert.NotEqual(0, code);
        Assert.Contains("store-operator", output, StringComparison.Ordinal);
    }

    [Fact]
    [Soak(Shard.OperatorApi)]
    public async Task An_upgrade_that_would_replace_etcd_with_an_empty_store_is_rejected_and_a_migration_is_adopted()
    {
        var @namespace = await plane.CreateNamespaceAsync();
        using var parent = new ParentChart(
            Repository.Root,
            "",
            """
            {{- if not .Values.etcd.enabled }}
            apiVersion: apps/v1
            kind: StatefulSet
            metadata: {name: shop-etcd}
            spec:
              replicas: 0
              selector: {matchLabels: {app: etcd} }
              template:
                metadata: {labels: {app: etcd} }
                spec: {containers: [{name: etcd, image: etcd}]}
            {{- end }}
            """
        );
        string[] upgrade = ["upgrade", "shop", parent.Location, "--install", "-n", @namespace];
        await SucceedsAsync(ClusterChart.HelmAsync("etcd: {enabled: false}", upgrade));
        var (code, output) = await ClusterChart.HelmAsync("etcd: {enabled: true}", upgrade);
        Assert.NotEqual(0, code);
        Assert.Contains("StatefulSet shop-etcd", output, StringComparison.Ordinal);
        Assert.Single(
            (
                await plane.Client.AppsV1.ListNamespacedStatefulSetAsync(@namespace, cancellationToken: Cancellation)
            ).Items
        );

        var migration = ClusterChart.Examples.Single(values => values.Contains("shadow:", StringComparison.Ordinal));
        await SucceedsAsync(
            ClusterChart.HelmAsync(migration, "install", "shop-store", ClusterChart.Location, "-n", @namespace)
        );
        var migrated = await MetadataAsync(@namespace);
        var adoption = ClusterChart.ParentExamples.Single(values =>
            values.Contains("shop-store", StringComparison.Ordinal)
        );
        await SucceedsAsync(ClusterChart.HelmAsync(adoption, [.. upgrade, "--take-ownership"]));
        await SucceedsAsync(Helm.RunAsync("uninstall", "shop-store", "-n", @namespace));
        var adopted = await MetadataAsync(@namespace);
        Assert.Equal((string?)migrated["uid"], (string?)adopted["uid"]);
        Assert.Equal("shop", (string?)adopted["annotations"]!["meta.helm.sh/release-name"]);
        Assert.Null(adopted["deletionTimestamp"]);
    }

    async Task<JsonNode> MetadataAsync(string @namespace)
    {
        var cluster = Manifests.Of(nameof(StoreCluster), "shop-store", new JsonObject());
        return (await new Manifests(plane, @namespace).GetAsync(cluster))["metadata"]!;
    }

    static async Task SucceedsAsync(Task<(int Code, string Output)> helm)
    {
        var (code, output) = await helm;
        Assert.True(code == 0, output);
    }
}
