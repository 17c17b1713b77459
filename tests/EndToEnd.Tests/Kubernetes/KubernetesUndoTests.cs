using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using LocalCluster;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Deletes a namespace from a Kubernetes cluster that runs on the store, together with the CRD of the custom resources
/// in that namespace. <c>store restore | kubectl apply</c> must restore both, so that the application runs again.
/// </summary>
public sealed class KubernetesUndoTests(ITestOutputHelper output)
{
    static readonly DedicatedKubernetes Dedicated = new("/run/kube-undo", "7643", "10.88");

    const string Application = """
        apiVersion: v1
        kind: Namespace
        metadata: {name: shop}
        ---
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata: {name: offers.shop.example}
        spec:
          group: shop.example
          scope: Namespaced
          names: {kind: Offer, plural: offers}
          versions:
            - name: v1
              served: true
              storage: true
              schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true} }
        ---
        apiVersion: v1
        kind: ConfigMap
        metadata: {name: prices, namespace: shop}
        data: {apple: "3"}
        ---
        apiVersion: v1
        kind: Secret
        metadata: {name: bank, namespace: shop}
        stringData: {pin: "1234"}
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: web, namespace: shop}
        spec:
          replicas: 2
          selector: {matchLabels: {app: web} }
          template:
            metadata: {labels: {app: web} }
            spec:
              terminationGracePeriodSeconds: 0
              containers:
                - name: web
                  image: IMAGE
                  volumeMounts: [{name: prices, mountPath: /prices}, {name: bank, mountPath: /bank}]
              volumes:
                - {name: prices, configMap: {name: prices} }
                - {name: bank, secret: {secretName: bank} }
        """;

    const string OfferManifest = """
        apiVersion: shop.example/v1
        kind: Offer
        metadata: {name: monday, namespace: shop}
        spec: {apple: 2}
        """;

    /// <summary>
    /// Manifests of cluster-scoped resources. For each of these kinds, at least one supported Kubernetes release stores
    /// objects in an API version that its API server does not serve.
    /// </summary>
    const string ClusterScoped = """
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata: {name: rates.shop.example, labels: {undo: "yes"} }
        spec:
          group: shop.example
          scope: Cluster
          names: {kind: Rate, plural: rates}
          conversion:
            strategy: Webhook
            webhook: {conversionReviewVersions: [v1], clientConfig: {url: "https://127.0.0.1:1/convert"} }
          versions:
            - name: v1
              served: true
              storage: true
              subresources: {status: {} }
              selectableFields: [{jsonPath: .currency}]
              additionalPrinterColumns: [{name: Currency, type: string, jsonPath: .currency}]
              schema: {openAPIV3Schema: {type: object, properties: {currency: {type: string} } } }
        ---
        apiVersion: apiregistration.k8s.io/v1
        kind: APIService
        metadata: {name: v1.local.example, labels: {undo: "yes"} }
        spec: {group: local.example, version: v1, groupPriorityMinimum: 100, versionPriority: 100}
        ---
        apiVersion: storage.k8s.io/v1
        kind: VolumeAttributesClass
        metadata: {name: fast, labels: {undo: "yes"} }
        driverName: disk.example
        parameters: {iops: "3000"}
        ---
        apiVersion: networking.k8s.io/v1
        kind: ServiceCIDR
        metadata: {name: more, labels: {undo: "yes"} }
        spec: {cidrs: [192.0.2.0/24]}
        ---
        apiVersion: resource.k8s.io/v1
        kind: DeviceClass
        metadata: {name: gpu, labels: {undo: "yes"} }
        spec: {selectors: [{cel: {expression: "device.driver == 'gpu.example'"} }]}
        """;

    static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(2);

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_deleted_namespace_is_restored_from_the_history_and_from_backups()
    {
        DedicatedKubernetes.Require();
        await using var store = await LoopbackCluster.StartAsync(Product.Store, 1, Cancellation);
        try
        {
            (await KubeAsync("up", "--nodes", "1", "--etcd-servers", store[0].ClientUrl)).Succeeded();
            await InstallAsync();
            using var agent = StartAgent(store, out var status);
            try
            {
                await DeleteAndRestoreAsync(store[0], "history");
                // Compact the history, as a Kubernetes API server does every five minutes.
                await DeleteAndRestoreAsync(store[0], "backups", revision => CompactAsync(store[0], status, revision));
            }
            finally
            {
                agent.Kill(entireProcessTree: true);
            }
            await DeleteAndRestoreClusterScopedAsync(store[0]);
        }
        finally
        {
            await KubeAsync("down");
        }
    }

    /// <summary>Installs the application with the pause image, which is the only image that every node has.</summary>
    static async Task InstallAsync()
    {
        var images = await KubeAsync("in-node", "node-1", "ctr", "-n", "k8s.io", "images", "ls", "-q");
        var pause = images
            .Succeeded()
            .Output.Split('\n')
            .First(name => name.Contains("pause", StringComparison.Ordinal));
        await ShellAsync("kubectl apply -f -", Application.Replace("IMAGE", pause, StringComparison.Ordinal));
        await UntilAsync("kubectl apply -f -", OfferManifest);
        await AssertApplicationRunsAsync();
    }

    /// <summary>Deletes and restores the application.</summary>
    /// <param name="beforeRestore">
    /// Runs between the deletion and the restore, and receives the revision before the deletion.
    /// </param>
    async Task DeleteAndRestoreAsync(MemberProcess member, string source, Func<long, Task>? beforeRestore = null)
    {
        var before = await RevisionAsync(member);
        await ShellAsync("kubectl delete namespace shop && kubectl delete crd offers.shop.example");
        if (beforeRestore is not null)
            await beforeRestore(before);

        var clock = Stopwatch.StartNew();
        var restore = string.Create(
            CultureInfo.InvariantCulture,
            $"{Binaries.Store} restore /registry/ --to {before} --namespace shop --endpoints {member.ClientUrl}"
        );
        // The first attempt may fail, because a custom resource can be applied only after its CRD is established.
        await UntilAsync($"set -o pipefail; {restore} | kubectl apply -f -");
        await AssertApplicationRunsAsync();
        output.WriteLine($"restore from {source}: the application was running after {clock.Elapsed.TotalSeconds:0} s");
    }

    static async Task DeleteAndRestoreClusterScopedAsync(MemberProcess member)
    {
        const string Content = "jsonpath='{.items[*].spec}{.items[*].parameters}'";
        await ShellAsync("kubectl apply -f -", ClusterScoped);
        var original = await ShellAsync($"kubectl get -f - -o {Content}", ClusterScoped);
        var before = await RevisionAsync(member);
        await ShellAsync("kubectl delete -f -", ClusterScoped);
        var restore = string.Create(
            CultureInfo.InvariantCulture,
            $"{Binaries.Store} restore /registry/ --to {before} --only-deleted --endpoints {member.ClientUrl}"
        );
        await ShellAsync($"set -o pipefail; {restore} | kubectl apply -l undo=yes -f -");
        Assert.Equal(original, await ShellAsync($"kubectl get -f - -o {Content}", ClusterScoped));
    }

    static async Task AssertApplicationRunsAsync()
    {
        await UntilAsync("kubectl -n shop rollout status deployment/web --timeout=10s");
        const string Read =
            "kubectl -n shop get configmap/prices secret/bank offer/monday -o"
            + " jsonpath='{.items[*].data}{.items[*].spec}'";
        var found = await ShellAsync(Read);
        Assert.Contains("\"apple\":\"3\"", found, StringComparison.Ordinal);
        Assert.Contains("\"pin\":\"MTIzNA==\"", found, StringComparison.Ordinal);
        Assert.Contains("\"apple\":2", found, StringComparison.Ordinal);
    }

    static async Task CompactAsync(MemberProcess member, Uri agent, long before)
    {
        using var http = new HttpClient();
        await Kubectl.UntilAsync(
            async () =>
                JsonDocument
                    .Parse(await http.GetStringAsync(agent, Cancellation))
                    .RootElement.GetProperty("recoverableRevision")
                    is var recoverable
                && recoverable.GetInt64() < before
                    ? $"revision {before} is not backed up; the recoverable revision is {recoverable}"
                    : null,
            WaitTimeout
        );
        var now = await RevisionAsync(member);
        string[] compaction = ["compaction", "--physical", now.ToString(CultureInfo.InvariantCulture)];
        (await Etcdctl.RunAsync("3.5", member.ClientUrl, compaction)).Succeeded();
    }

    static Process StartAgent(LoopbackCluster store, out Uri status)
    {
        var url = $"http://127.0.0.1:{Ports.Allocate()}";
        status = new Uri(url + "/status");
        var (location, scratch) = (
            Path.Combine(store.DirectoryPath, "backups"),
            Path.Combine(store.DirectoryPath, "scratch")
        );
        Directory.CreateDirectory(location);
        var agent = $"exec {Binaries.Store} agent --endpoint {store[0].ClientUrl} --location {location}";
        return Shell.Start(
            new ProcessStartInfo(
                "bash",
                ["-c", $"{agent} --scratch-dir {scratch} --listen-metrics-urls {url} 2> {scratch}.log"]
            )
        );
    }

    static Task<long> RevisionAsync(MemberProcess member) =>
        BackedUpKeys.RevisionAsync(new ClientEndpoint(member.ClientUrl, "localhost", null));

    static Task UntilAsync(string line, string? input = null) =>
        Kubectl.UntilAsync(
            async () => await RunAsync(line, input) is { ExitCode: not 0 } failed ? failed.ToString() : null,
            WaitTimeout
        );

    static async Task<string> ShellAsync(string line, string? input = null) =>
        (await RunAsync(line, input)).Succeeded().Output;

    static Task<ShellResult> RunAsync(string line, string? input) => Dedicated.ShellAsync(line, WaitTimeout, input);

    static Task<ShellResult> KubeAsync(string script, params string[] arguments) =>
        Dedicated.RunAsync(script, TimeSpan.FromMinutes(6), arguments);
}
