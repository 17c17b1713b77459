using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>
/// A one-node Kubernetes cluster on the store. Its API server has an unusual key prefix and encrypts Secrets and PVCs.
/// </summary>
public sealed class UndoCluster : IAsyncLifetime
{
    public const string Prefix = "/clusters/a/";

    static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(2);

    LocalKubernetes? kubernetes;

    public LoopbackCluster Store { get; private set; } = null!;

    public string Kubeconfig => kubernetes!.Kubeconfig;

    /// <summary>The pause image, which is the only image that every node has.</summary>
    public string Image => "kube.local/pause:3.10.1";

    public async ValueTask InitializeAsync()
    {
        Store = await LoopbackCluster.StartAsync(Product.Store, 1, TestContext.Current.CancellationToken);
        var encryption = Path.Combine(Store.DirectoryPath, "encryption.yaml");
        await File.WriteAllTextAsync(
            encryption,
            $$"""
            apiVersion: apiserver.config.k8s.io/v1
            kind: EncryptionConfiguration
            resources:
              - resources: [secrets, persistentvolumeclaims]
                providers:
                  - aesgcm: {keys: [{name: one, secret: {{Convert.ToBase64String(
                RandomNumberGenerator.GetBytes(32)
            )}} }]}
            """
        );
        kubernetes = new("undo", "10.88")
        {
            ApiServerArguments = $"--etcd-prefix={Prefix} --encryption-provider-config={encryption}",
        };
        await kubernetes.StartAsync(nodes: 1, Store[0].ClientUrl);
    }

    public async ValueTask DisposeAsync()
    {
        if (kubernetes is null)
            return;
        await using (Store)
            await kubernetes.DisposeAsync();
    }

    /// <summary>Runs a bash command line in which kubectl, helm and store use this cluster.</summary>
    public Task<ShellResult> TryAsync(string line, string? input = null)
    {
        var setup = $"export ETCDCTL_ENDPOINTS={Store[0].ClientUrl}; store() {{ {Binaries.Store} \"$@\"; }}";
        return kubernetes!.ShellAsync($"set -eo pipefail; {setup}; {line}", WaitTimeout * 2, input);
    }

    /// <summary>Runs a command line that must succeed, and returns its output.</summary>
    public async Task<string> RunAsync(string line, string? input = null) =>
        (await TryAsync(line, input)).Succeeded().Output;

    public Task UntilAsync(string line, string? input = null) =>
        Kubectl.UntilAsync(
            async () => await TryAsync(line, input) is { ExitCode: not 0 } failed ? failed.ToString() : null,
            WaitTimeout
        );

    /// <summary>Returns the result of <c>kubectl get</c>, including the managed fields.</summary>
    public async Task<JsonNode> GetAsync(string arguments) =>
        JsonNode.Parse(await RunAsync($"kubectl get {arguments} -o json --show-managed-fields"))!;

    public Task<long> RevisionAsync() =>
        BackedUpKeys.RevisionAsync(new ClientEndpoint(Store[0].ClientUrl, "localhost", null));
}
