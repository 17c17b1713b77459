using LocalCluster;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// A Helm release that contains only a StoreCluster with the same name as the release. The release's values are the
/// StoreCluster's spec.
/// </summary>
sealed class HelmRelease : IAsyncDisposable
{
    readonly DirectoryInfo chart = Directory.CreateTempSubdirectory("storecluster-chart-");
    readonly string name;

    public HelmRelease(string name)
    {
        this.name = name;
        File.WriteAllText(Path.Combine(chart.FullName, "Chart.yaml"), "{apiVersion: v2, name: store, version: 1.0.0}");
        File.WriteAllText(
            Path.Combine(chart.CreateSubdirectory("templates").FullName, "storecluster.yaml"),
            """
            apiVersion: storecluster.io/v1beta1
            kind: StoreCluster
            metadata:
              name: {{ .Release.Name }}
            spec: {{ toJson .Values }}
            """
        );
    }

    /// <summary>Installs or upgrades the release and lets Helm wait until it is ready. Throws if Helm fails.</summary>
    public Task UpgradeAndWaitAsync(string spec) =>
        HelmAsync(["upgrade", name, chart.FullName, "--install", "--values=-", "--wait", "--timeout=3m"], spec);

    public async ValueTask DisposeAsync()
    {
        await HelmAsync(["uninstall", name, "--ignore-not-found"], input: null);
        chart.Delete(recursive: true);
    }

    static async Task HelmAsync(string[] arguments, string? input)
    {
        var stop = TestContext.Current.CancellationToken;
        string[] all = [.. arguments, "--namespace=default"];
        (await Shell.RunAsync("helm", all, null, TimeSpan.FromMinutes(4), input, stop)).Succeeded();
    }
}
