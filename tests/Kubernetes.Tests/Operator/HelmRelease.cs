using Xunit;

namespace Kubernetes.Tests;

/// <summary>A Helm release in the default namespace. Every method throws if Helm fails.</summary>
sealed class HelmRelease(string name, string chart) : IAsyncDisposable
{
    /// <summary>Installs or upgrades the release and lets Helm wait until it is ready.</summary>
    public Task UpgradeAndWaitAsync(string values) =>
        HelmAsync(["upgrade", name, chart, "--install", "--values=-", "--wait", "--timeout=3m"], values);

    /// <summary>Runs the test hooks of the chart and its dependencies.</summary>
    public Task TestAsync() => HelmAsync(["test", name, "--timeout=3m"]);

    /// <summary>
    /// Waits until the release's objects are gone. The default strategy of Helm 4.2 can return earlier, because it
    /// counts an object whose status it has not received yet as deleted.
    /// </summary>
    public Task UninstallAsync() =>
        HelmAsync(["uninstall", name, "--ignore-not-found", "--cascade=foreground", "--wait=legacy", "--timeout=3m"]);

    public async ValueTask DisposeAsync() => await UninstallAsync();

    static async Task HelmAsync(string[] arguments, string? input = null)
    {
        var stop = TestContext.Current.CancellationToken;
        string[] all = [.. arguments, "--namespace=default"];
        (await Shell.RunAsync("helm", all, null, TimeSpan.FromMinutes(4), input, stop)).Succeeded();
    }
}
