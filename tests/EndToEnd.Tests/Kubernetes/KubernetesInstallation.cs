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
    readonly IKubernetes? kubernetes = KubernetesSelector.Of(
        Environment.GetEnvironmentVariable(KubernetesSelector.Variable),
        Environment.GetEnvironmentVariable("KUBECONFIG")
    );

    public bool HasKubernetes => kubernetes is not null;

    /// <summary>Whether this process can reach pods by IP address.</summary>
    public bool CanReachPods => kubernetes?.CanReachPods == true;

    public string Output { get; private set; } = "";

    public async ValueTask InitializeAsync()
    {
        if (kubernetes is null)
            return;
        if (log is not null)
        {
            Output = await File.ReadAllTextAsync(log);
            if (!Output.Contains("Left running", StringComparison.Ordinal))
                throw new InvalidOperationException($"make demo failed:\n{Output}");
            return;
        }
        await kubernetes.StartAsync(CancellationToken.None);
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
                + " minikube), or set E2E_CLUSTER=k3s if Docker is available"
        );

    public void RequirePodAddresses()
    {
        RequireKubernetes();
        Assert.SkipUnless(
            CanReachPods,
            "requires pod IP addresses that are reachable from this process, which K3s in Docker does not provide"
        );
    }

    /// <summary>Returns the endpoint at which this process can reach the client Service of a StoreCluster.</summary>
    internal async Task<ClientEndpoint> ClientEndpointAsync(string name)
    {
        RequireKubernetes();
        return await ClientEndpoint.OpenAsync(name, await kubernetes!.EndpointAsync(name));
    }

    public async ValueTask DisposeAsync()
    {
        if (kubernetes is null || log is not null)
            return;
        await RemoveAsync();
        await kubernetes.DisposeAsync();
    }

    static async Task RemoveAsync() =>
        (await Shell.RunAsync("make", ["demo-down"], null, TimeSpan.FromMinutes(5))).Succeeded();
}
