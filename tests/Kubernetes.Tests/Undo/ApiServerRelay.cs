using System.Net;
using k8s;

namespace Kubernetes.Tests;

/// <summary>Forwards reads to the API server, and changes the cluster just before one of them.</summary>
sealed class ApiServerRelay : IAsyncDisposable
{
    readonly HttpListener listener = new();
    readonly k8s.Kubernetes upstream;
    readonly Task serving;

    /// <param name="path">The start of the path of the request that waits for <paramref name="change"/>.</param>
    public ApiServerRelay(UndoCluster cluster, string path, Func<Task> change)
    {
        var url = $"http://127.0.0.1:{Ports.Allocate()}/";
        Kubeconfig = Path.Combine(cluster.Store.DirectoryPath, "relay.yaml");
        File.WriteAllText(
            Kubeconfig,
            $$$"""
            clusters: [{name: relay, cluster: {server: "{{{url}}}"}}]
            users: [{name: relay, user: {token: unused}}]
            contexts: [{name: relay, context: {cluster: relay, user: relay}}]
            current-context: relay
            """
        );
        upstream = new(KubernetesClientConfiguration.BuildConfigFromConfigFile(cluster.Kubeconfig));
        listener.Prefixes.Add(url);
        listener.Start();
        serving = ServeAsync(path, change);
    }

    public string Kubeconfig { get; }

    public bool HasChanged { get; private set; }

    public async ValueTask DisposeAsync()
    {
        listener.Close();
        await serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        upstream.Dispose();
    }

    async Task ServeAsync(string path, Func<Task> change)
    {
        while (true)
        {
            var context = await listener.GetContextAsync();
            var target = context.Request.RawUrl!;
            if (!HasChanged && target.StartsWith(path, StringComparison.Ordinal))
            {
                await change();
                HasChanged = true;
            }
            using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(upstream.BaseUri, target));
            request.Headers.TryAddWithoutValidation("Accept", context.Request.Headers["Accept"]);
            if (upstream.Credentials is { } credentials)
                await credentials.ProcessHttpRequestAsync(request, CancellationToken.None);
            using var response = await upstream.HttpClient.SendAsync(request);
            context.Response.StatusCode = (int)response.StatusCode;
            context.Response.ContentType = $"{response.Content.Headers.ContentType}";
            context.Response.Close(await response.Content.ReadAsByteArrayAsync(), willBlock: false);
        }
    }
}
