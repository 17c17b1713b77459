namespace EndToEnd.Tests;

/// <summary>
/// A Kubernetes cluster for the end-to-end tests. Once it has started, kubectl, helm and make find it through the
/// environment variables of this process.
/// </summary>
interface IKubernetes : IAsyncDisposable
{
    Task StartAsync(CancellationToken cancellationToken);

    /// <summary>
    /// Returns the URL at which this process can reach a Service in the default namespace, such as
    /// http://10.96.0.7:2379.
    /// </summary>
    Task<string> EndpointAsync(string service);

    /// <summary>Whether this process can reach pods by IP address.</summary>
    bool CanReachPods { get; }
}
