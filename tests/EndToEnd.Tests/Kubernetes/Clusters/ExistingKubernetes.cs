namespace EndToEnd.Tests;

/// <summary>
/// The existing cluster that KUBECONFIG points to. This process can reach its Services and pods by IP address.
/// </summary>
sealed class ExistingKubernetes : IKubernetes
{
    public bool CanReachPods => true;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task<string> EndpointAsync(string service) =>
        $"http://{await Kubectl.RunAsync("get", "service", service, "-o", "jsonpath={.spec.clusterIP}")}:2379";

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
