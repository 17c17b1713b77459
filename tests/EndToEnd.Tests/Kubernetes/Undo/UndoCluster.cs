using System.Security.Cryptography;
using System.Text.Json.Nodes;
using LocalCluster;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// A one-node Kubernetes cluster on the store. Its API server has an unusual key prefix and encrypts Secrets and PVCs.
/// </summary>
public sealed class UndoCluster : IAsyncLifetime
{
    public const string Prefix = "/clusters/a/";

    static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(2);

    DedicatedKubernetes? kubernetes;

    public LoopbackCluster Store { get; private set; } = null!;

    public static string Kubeconfig => "/run/kube-undo/kubeconfig";

    /// <summary>The pause image, which is the only image that every node has.</summary>
    public string Image { get; private set; } = "";

    public async ValueTask InitializeAsync()
    {
        if (Binaries.KubeScripts is null)
            return;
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
        kubernetes = new(Path.GetDirectoryName(Kubeconfig)!, "7643", "10.88")
        {
            ApiServerArguments = $"--etcd-prefix={Prefix} --encryption-provider-config={encryption}",
        };
        await ScriptAsync("up", "--nodes", "1", "--etcd-servers", Store[0].ClientUrl);
        var images = await ScriptAsync("in-node", "node-1", "ctr", "-n", "k8s.io", "images", "ls", "-q");
        Image = images.Split('\n').First(name => name.Contains("pause", StringComparison.Ordinal));
    }

    public async ValueTask DisposeAsync()
    {
        if (kubernetes is null)
            return;
        await using (Store)
            await ScriptAsync("down");
    }

    /// <summary>Runs a bash command line in which kubectl, helm and store use this cluster.</summary>
    public Task<ShellResult> TryAsync(string line, string? input = null)
    {
        DedicatedKubernetes.Require();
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

    async Task<string> ScriptAsync(string script, params string[] arguments) =>
        (await kubernetes!.RunAsync(script, TimeSpan.FromMinutes(6), arguments)).Succeeded().Output;
}
