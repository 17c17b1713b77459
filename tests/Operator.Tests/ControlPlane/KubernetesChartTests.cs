using System.Text.Json;
using k8s;
using Operator.Api;
using Xunit;

namespace Operator.Tests;

/// <summary>Helm and a real API server.</summary>
[Collection<ControlPlaneTests>]
public sealed class KubernetesChartTests(ControlPlane plane)
{
    /// <summary>Helm by itself refuses: "cannot be imported into the current release".</summary>
    [Fact]
    public async Task The_chart_is_installed_anew_under_another_release_name()
    {
        plane.Require();
        var chart = Repository.At("charts", "store-operator");
        string[] values =
        [
            "--namespace",
            plane.Namespace,
            "--set",
            $"watchNamespaces={{{plane.Namespace}}},image.tag=nowhere,replicaCount=1",
        ];
        var (code, said) = await Helm.RunAsync(["install", "another-name", chart, .. values]);
        Assert.True(code == 0, said);
        Assert.Contains("The CRDs are of another release", said, StringComparison.Ordinal);
        (code, said) = await Helm.RunAsync(["upgrade", "another-name", chart, .. values]);
        Assert.True(code == 0, said);
        (code, said) = await Helm.RunAsync(["uninstall", "another-name", "--namespace", plane.Namespace]);
        Assert.True(code == 0, said);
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

    [Fact]
    public async Task A_StoreCluster_that_nobody_has_looked_at_has_a_status_that_says_so()
    {
        plane.Require();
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
