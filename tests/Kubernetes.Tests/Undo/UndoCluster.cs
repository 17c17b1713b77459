using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.History;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>
/// A one-node Kubernetes cluster with a past: it was migrated from etcd with its history, and is in the middle of a key
/// rotation. Its API server has an unusual key prefix, encrypts Secrets and PVCs, and compacts only on request.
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

    string EncryptionFile => Path.Combine(Store.DirectoryPath, "encryption.yaml");

    public async ValueTask InitializeAsync()
    {
        var token = TestContext.Current.CancellationToken;
        Store = LoopbackCluster.Create(Product.Store, 1);
        await using var etcd = await LoopbackCluster.StartAsync(Product.Etcd, 1, token);
        WriteKeys("one");
        kubernetes = new("undo", "10.88")
        {
            ApiServerArguments =
                $"--etcd-prefix={Prefix} --encryption-provider-config={EncryptionFile} --etcd-compaction-interval=24h",
        };
        await kubernetes.StartAsync(nodes: 1, etcd[0].ClientUrl);
        await RunAsync(UndoManifests.Past);
        await RunAsync(
            $"store migrate --from {etcd[0].ClientUrl} --data-dir {Store[0].DataDirectory} --name {Store[0].Name}"
                + $" --initial-advertise-peer-urls {Store[0].PeerUrl}",
            "\n"
        );
        Store[0].Start();
        await Store.WaitUntilReadyAsync(token);
        await UseKeysAsync("two", "one");
        await RunAsync(UndoManifests.Present);
    }

    /// <summary>Restarts the API server with these encryption keys. It encrypts with the first one.</summary>
    public Task UseKeysAsync(params string[] names)
    {
        WriteKeys(names);
        return kubernetes!.RestartApiServerAsync(Store[0].ClientUrl);
    }

    /// <summary>Compacts as an API server does, and waits until its cache has dropped the old revisions too.</summary>
    public async Task CompactAsync()
    {
        var old = await RevisionAsync();
        await EtcdctlAsync("put", "compact_rev_key", $"{old + 1}");
        await EtcdctlAsync("compact", $"{old + 1}");
        foreach (var type in (string[])["secrets", "persistentvolumeclaims"])
            await UntilAsync($"! kubectl get --raw '/api/v1/{type}?resourceVersion={old}&resourceVersionMatch=Exact'");
    }

    /// <summary>Returns the last revision at which a deleted key existed.</summary>
    /// <param name="key">The key without the prefix.</param>
    public async Task<long> BeforeRemovalAsync(string key)
    {
        using var changes = new HistoryService.HistoryServiceClient(Store[0].Channel).Changes(
            new() { Key = ByteString.CopyFromUtf8(Prefix + key), DeletionsOnly = true }
        );
        var deletions = changes.ResponseStream.ReadAllAsync().SelectMany(response => response.Changes);
        return (await deletions.FirstAsync()).Position.Revision - 1;
    }

    public async Task EtcdctlAsync(params string[] arguments) =>
        (await Etcdctl.RunAsync("3.5", Store[0].ClientUrl, arguments)).Succeeded();

    /// <summary>Runs <c>store restore</c>, and returns the action and the result by key, without the prefix.</summary>
    /// <param name="exitCode">The expected exit code, or <c>null</c> for any.</param>
    public async Task<ILookup<string, string>> RestoreAsync(string arguments, int? exitCode = 0)
    {
        var result = await TryAsync($"store restore {arguments} -o json");
        TestContext.Current.TestOutputHelper?.WriteLine($"store restore {arguments}\n{result}");
        Assert.True(exitCode is null || result.ExitCode == exitCode, result.ToString());
        return result
            .Output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => JsonNode.Parse(line)!)
            .ToLookup(line => $"{line["key"]}"[Prefix.Length..], line => $"{line["status"]}", StringComparer.Ordinal);
    }

    /// <summary>Creates the CRD offers.GROUP. <c>kubectl wait</c> fails until the CRD has any condition.</summary>
    public Task CreateCrdAsync(string group, string scope = "Namespaced") =>
        UntilAsync(
            $"kubectl apply -f -; kubectl wait --for=condition=Established crd/offers.{group}",
            UndoManifests
                .OfferCrd.Replace("GROUP", group, StringComparison.Ordinal)
                .Replace("SCOPE", scope, StringComparison.Ordinal)
        );

    /// <summary>Waits until the garbage collector watches a new CRD, which takes up to 30 s.</summary>
    public async Task AwaitCollectorAsync(string group)
    {
        var owner = await CreateAsync(UndoManifests.Object($"{group}/v1", "Offer", "default", "probe"));
        await CreateAsync(UndoManifests.Object("v1", "ConfigMap", "default", group, owner));
        await RunAsync($"kubectl delete offers.{group} probe --cascade=foreground --timeout=3m");
    }

    /// <summary>
    /// Deletes the CRD offers.GROUP, and waits until the dependents are collected. The garbage collector cannot resolve
    /// an owner whose CRD is gone, so a finalizer keeps the CRD until then.
    /// </summary>
    /// <param name="dependents">Arguments of kubectl that select the dependents.</param>
    public Task<string> DeleteCrdAsync(string group, string dependents) =>
        RunAsync(
            $$$"""
            kubectl patch crd offers.{{{group}}} -p '{"metadata":{"finalizers":["example.com/wait"]}}'
            kubectl delete crd offers.{{{group}}} --wait=false
            kubectl wait --for=delete {{{dependents}}} --timeout=3m
            kubectl patch crd offers.{{{group}}} -p '{"metadata":{"finalizers":null}}'
            kubectl wait --for=delete crd/offers.{{{group}}} apiservice/v1.{{{group}}} --timeout=1m
            """
        );

    /// <summary>Creates a volume with a PVC and a pod, and returns a revision at which the volume is in use.</summary>
    public async Task<long> CreateVolumeAsync(string space, string name)
    {
        var manifests = UndoManifests.VolumeInUse.Replace("NAME", name, StringComparison.Ordinal);
        await UntilAsync($"kubectl -n {space} apply -f -", manifests);
        await UntilAsync(
            $"kubectl -n {space} wait --for=jsonpath='{{.status.phase}}'=Bound pv/{name} pvc/{name};"
                + $" kubectl -n {space} wait --for=condition=PodScheduled pod/{name}"
        );
        return await RevisionAsync();
    }

    public async Task<JsonNode> CreateAsync(JsonNode manifest) =>
        JsonNode.Parse(await RunAsync("kubectl create -o json -f -", manifest.ToJsonString()))!;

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

    void WriteKeys(params string[] names)
    {
        var keys = names.Select(name =>
            $"{{name: {name}, secret: {Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(name)))}}}"
        );
        File.WriteAllText(
            EncryptionFile,
            $$"""
            apiVersion: apiserver.config.k8s.io/v1
            kind: EncryptionConfiguration
            resources:
              - resources: [secrets, persistentvolumeclaims]
                providers: [aesgcm: {keys: [{{string.Join(", ", keys)}}]}]
            """
        );
    }
}
