using System.Text.Json;
using k8s;
using Operator.Api;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests the chart with Helm on a real API server.</summary>
[Collection<ControlPlaneTests>]
[Tier2]
public sealed class KubernetesChartTests(ControlPlane plane)
{
    /// <summary>
    /// If the chart rendered the existing CRDs, Helm would fail with "cannot be imported into the current release".
    /// </summary>
    [Fact]
    [Soak(Shard.OperatorApi)]
    public async Task The_chart_can_be_reinstalled_under_another_release_name()
    {
        var chart = Repository.At("charts", "store-operator");
        string[] values =
        [
            "--namespace",
            plane.Namespace,
            "--set",
            $"watchNamespaces={{{plane.Namespace}}},image.tag=nowhere,replicaCount=1",
        ];
        var (code, output) = await Helm.RunAsync(["install", "another-name", chart, .. values]);
        Assert.True(code == 0, output);
        Assert.Contains("another release", output, StringComparison.Ordinal);
        (code, output) = await Helm.RunAsync(["upgrade", "another-name", chart, .. values]);
        Assert.True(code == 0, output);
        (code, output) = await Helm.RunAsync(["uninstall", "another-name", "--namespace", plane.Namespace]);
        Assert.True(code == 0, output);
        Assert.Null(
            (
                await plane.Api.ListAsync<StoreCluster>(
                    plane.Namespace,
                    null,
                    null,
                    TestContext.Current.CancellationToken
                )
            ).Error
        );
    }

    [Theory]
    [Soak(Shard.OperatorApi)]
    [InlineData("rbac.secretNamespaces")]
    [InlineData("rbac.writeNamespaces")]
    [InlineData("watchNamespaces")]
    public async Task An_upgrade_omits_a_listed_namespace_that_no_longer_exists(string value)
    {
        string[] release = ["listing", "--namespace", plane.Namespace];
        string[] chart = [.. release, Repository.At("charts", "store-operator"), "--set", "image.tag=nowhere"];
        (await Helm.TryAsync(["install", .. chart, "--set", $"{value}={{{plane.Namespace}}}"])).Succeeded();

        var upgrade = await Helm.TryAsync(["upgrade", .. chart, "--set", $"{value}={{{plane.Namespace},vanished}}"]);
        var manifest = await Helm.TryAsync(["get", "manifest", .. release]);
        (await Helm.TryAsync(["uninstall", .. release])).Succeeded();

        Assert.Contains("WARNING: Namespace vanished", upgrade.Succeeded().Output, StringComparison.Ordinal);
        Assert.DoesNotContain("vanished", manifest.Succeeded().Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_StoreCluster_that_was_never_reconciled_has_a_negative_observedGeneration()
    {
        await plane.CreateAsync("unseen", new StoreClusterSpec());
        var read = (JsonElement)
            await plane.Client.CustomObjects.GetNamespacedCustomObjectAsync(
                "storecluster.io",
                "v1beta1",
                plane.Namespace,
                "storeclusters",
                "unseen",
                TestContext.Current.CancellationToken
            );
        Assert.Equal(-1, read.GetProperty("status").GetProperty("observedGeneration").GetInt64());
        Assert.Null((await plane.ReadAsync("unseen")).Status!.ClusterToken);
    }
}
