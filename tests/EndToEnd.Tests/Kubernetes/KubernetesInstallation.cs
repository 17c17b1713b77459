using LocalCluster;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>The collection of tests that share one operator installation on one Kubernetes cluster.</summary>
[CollectionDefinition]
public sealed class KubernetesInstallation : ICollectionFixture<KubernetesDemo>;

/// <summary>
/// Runs <c>make demo</c> once before the tests and <c>make demo-down</c> after them. If DEMO_LOG points to the output
/// of an earlier <c>make demo</c>, the tests use that installation and leave it running.
/// </summary>
public sealed class KubernetesDemo : IAsyncLifetime
{
    readonly string? log = Environment.GetEnvironmentVariable("DEMO_LOG");

    /// <summary>
    /// Whether KUBECONFIG is set. This process must be able to reach the cluster's pods and Services.
    /// </summary>
    public bool HasKubernetes { get; } = Environment.GetEnvironmentVariable("KUBECONFIG") is { Length: > 0 };

    public string Output { get; private set; } = "";

    public async ValueTask InitializeAsync()
    {
        if (!HasKubernetes)
            return;
        if (log is not null)
        {
            Output = await File.ReadAllTextAsync(log);
            if (!Output.Contains("Left running", StringComparison.Ordinal))
                throw new InvalidOperationException($"make demo failed:\n{Output}");
            return;
        }
        // A killed test run leaves its StoreCluster behind. Remove it, because it would already be Ready when the demo
        // applies the manifest.
        await RemoveAsync();
        var run = await Shell.RunAsync("make", ["demo"], null, TimeSpan.FromMinutes(25));
        Output = run.Succeeded().Output;
    }

    public void RequireKubernetes() =>
        Assert.SkipUnless(
            HasKubernetes,
            "requires a Kubernetes cluster; set KUBECONFIG (and LOAD_IMAGE unless the cluster is kind, k3d or"
                + " minikube), or run `make test-k3s` if Docker is available"
        );

    /// <summary>Returns the endpoint at which this process can reach the client Service of a StoreCluster.</summary>
    internal async Task<ClientEndpoint> ClientEndpointAsync(string name)
    {
        RequireKubernetes();
        var address = await Kubectl.RunAsync("get", "service", name, "-o", "jsonpath={.spec.clusterIP}");
        return await ClientEndpoint.OpenAsync(name, $"http://{address}:2379");
    }

    public async ValueTask DisposeAsync()
    {
        if (!HasKubernetes || log is not null)
            return;
        await RemoveAsync();
    }

    static async Task RemoveAsync() =>
        (await Shell.RunAsync("make", ["demo-down"], null, TimeSpan.FromMinutes(5))).Succeeded();
}
