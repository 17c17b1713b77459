using System.Text.Json;
using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Crds;
using Operator.Controller.KubernetesApi;
using Xunit;

namespace Operator.Tests;

/// <summary>The collection of tests that run sequentially in one namespace on one API server.</summary>
[CollectionDefinition]
public sealed class ControlPlaneTests : ICollectionFixture<ControlPlane>;

/// <summary>
/// Creates a dedicated namespace and installs the CRDs on the API server that KUBECONFIG points to. The cluster does
/// not need to run pods.
/// </summary>
public sealed class ControlPlane : IAsyncLifetime
{
    readonly string? kubeConfig = Environment.GetEnvironmentVariable("KUBECONFIG");

    /// <summary>The label that marks the CRDs that these tests created.</summary>
    const string TestLabel = "storecluster.io/made-by-tests";

    readonly List<string> namespaces = [];

    Kubernetes? client;

    public string Namespace { get; } = $"store-{Guid.NewGuid():n}"[..18];

    /// <summary>The client that tests use to act as a user. It is separate from the operator's client.</summary>
    public Kubernetes Client => client ?? throw new InvalidOperationException("requires a Kubernetes cluster");

    internal KubeApi Api { get; private set; } = null!;

    public void Require() =>
        Assert.SkipUnless(kubeConfig is { Length: > 0 }, "requires a Kubernetes API server; set KUBECONFIG");

    public async ValueTask InitializeAsync()
    {
        if (kubeConfig is not { Length: > 0 })
            return;
        var configuration = KubernetesClientConfiguration.BuildConfigFromConfigFile(kubeConfig);
        client = new Kubernetes(configuration);
        Api = KubeApi.Connect(configuration);
        await client.CoreV1.CreateNamespaceAsync(new V1Namespace { Metadata = new V1ObjectMeta { Name = Namespace } });
        foreach (var (_, yaml) in CrdFiles.All)
            await InstallCrdAsync(yaml);
        await UntilAsync("the CRDs are served", async () =>
            (await Api.ListAsync<StoreCluster>(Namespace, null, null, CancellationToken.None)).Error is null
            && (await Api.ListAsync<StoreBackup>(Namespace, null, null, CancellationToken.None)).Error is null
            && (await Api.ListAsync<StoreBackupSchedule>(Namespace, null, null, CancellationToken.None)).Error is null
            && (await Api.ListAsync<StoreRestore>(Namespace, null, null, CancellationToken.None)).Error is null
            && (await Api.ListAsync<StoreTenant>(Namespace, null, null, CancellationToken.None)).Error is null
        );
    }

    public async ValueTask DisposeAsync()
    {
        if (client is null)
            return;
        foreach (var name in namespaces.Append(Namespace))
            await client.CoreV1.DeleteNamespaceAsync(name);
        // Delete only the CRDs that the tests created, because an installed operator needs the others.
        foreach (
            var definition in (
                await client.ApiextensionsV1.ListCustomResourceDefinitionAsync(labelSelector: TestLabel)
            ).Items
        )
            await client.ApiextensionsV1.DeleteCustomResourceDefinitionAsync(definition.Metadata.Name);
        client.Dispose();
    }

    /// <summary>Creates an empty namespace for an operator that must not see the objects of other tests.</summary>
    internal async Task<string> CreateNamespaceAsync()
    {
        var name = $"{Namespace}-{namespaces.Count}";
        await Client.CoreV1.CreateNamespaceAsync(new V1Namespace { Metadata = new V1ObjectMeta { Name = name } });
        namespaces.Add(name);
        return name;
    }

    /// <summary>
    /// Installs a CRD for the duration of the tests. If a killed test run left the CRD behind, it is replaced, because
    /// it may be outdated. If the CRD exists but was not created by the tests, it is left unchanged.
    /// </summary>
    internal async Task InstallCrdAsync(string yaml)
    {
        var wanted = KubernetesYaml.Deserialize<V1CustomResourceDefinition>(yaml);
        wanted.Metadata.Labels = new Dictionary<string, string> { [TestLabel] = "true" };
        await UntilAsync($"CRD {wanted.Metadata.Name} is installed", async () =>
        {
            var created = await Api.CreateAsync(wanted, CancellationToken.None);
            if (created.Error is not { } error)
                return true;
            Assert.True(error.Conflict, $"{wanted.Metadata.Name}: {error}");
            var existing = (await Client.ApiextensionsV1.ListCustomResourceDefinitionAsync()).Items.FirstOrDefault(
                other => other.Metadata.Name == wanted.Metadata.Name
            );
            if (existing is not { Metadata.DeletionTimestamp: null })
                return false;
            if (existing.Metadata.Labels?.ContainsKey(TestLabel) != true)
                return true;
            wanted.Metadata.ResourceVersion = existing.Metadata.ResourceVersion;
            var replaced = await Api.ReplaceAsync(wanted, CancellationToken.None);
            wanted.Metadata.ResourceVersion = null;
            return replaced.Error is null;
        });
    }

    /// <summary>Deletes a CRD if a killed test run left it behind.</summary>
    internal Task DeleteLeftoverCrdAsync(string definition) => UntilAsync($"CRD {definition} is deleted", async () =>
        {
            var leftover = (
                await Client.ApiextensionsV1.ListCustomResourceDefinitionAsync(labelSelector: TestLabel)
            ).Items.FirstOrDefault(created => created.Metadata.Name == definition);
            if (leftover is { Metadata.DeletionTimestamp: null })
                await Client.ApiextensionsV1.DeleteCustomResourceDefinitionAsync(definition);
            return leftover is null;
        });

    internal async Task<StoreCluster> CreateAsync(string name, StoreClusterSpec spec)
    {
        var response = await Api.CreateAsync(
            new StoreCluster
            {
                Metadata = new V1ObjectMeta { Name = name, NamespaceProperty = Namespace },
                Spec = spec,
            },
            TestContext.Current.CancellationToken
        );
        Assert.Null(response.Error);
        return response.Value!;
    }

    internal async Task<StoreCluster> ReadAsync(string name)
    {
        var response = await Api.GetAsync<StoreCluster>(
            new ObjectKey(Namespace, name),
            TestContext.Current.CancellationToken
        );
        Assert.Null(response.Error);
        return response.Value!;
    }

    internal async Task PatchAsync(string name, object patch, string? subresource = null)
    {
        var body = new V1Patch(JsonSerializer.Serialize(patch), V1Patch.PatchType.MergePatch);
        if (subresource is null)
            await Client.CustomObjects.PatchNamespacedCustomObjectAsync(
                body,
                "storecluster.io",
                "v1beta1",
                Namespace,
                "storeclusters",
                name
            );
        else
            await Client.CustomObjects.PatchNamespacedCustomObjectScaleAsync(
                body,
                "storecluster.io",
                "v1beta1",
                Namespace,
                "storeclusters",
                name
            );
    }

    /// <summary>Returns the resource versions of a StoreCluster and its StatefulSets, Services and PVCs.</summary>
    internal async Task<IReadOnlyList<string>> VersionsAsync(string name)
    {
        var sets = await Client.AppsV1.ListNamespacedStatefulSetAsync(Namespace);
        var services = await Client.CoreV1.ListNamespacedServiceAsync(Namespace);
        var claims = await Client.CoreV1.ListNamespacedPersistentVolumeClaimAsync(Namespace);
        var clusters = (await Api.ListAsync<StoreCluster>(Namespace, null, null, TestContext.Current.CancellationToken))
            .Value!
            .Items;
        return
        [
            .. sets
                .Items.Cast<IKubernetesObject<V1ObjectMeta>>()
                .Concat(services.Items)
                .Concat(claims.Items)
                .Concat(clusters)
                .Where(item => item.Metadata.Name.Contains(name, StringComparison.Ordinal))
                .Select(item => $"{item.GetType().Name} {item.Metadata.Name} {item.Metadata.ResourceVersion}")
                .Order(StringComparer.Ordinal),
        ];
    }

    internal static Task UntilAsync(string description, Func<Task<bool>> condition, int seconds = 300) =>
        UntilAsync(description, async () => await condition() ? null : "", seconds);

    /// <summary>Polls a condition until it is met.</summary>
    /// <param name="check">
    /// Returns <c>null</c> if the condition is met, and otherwise details for the failure message.
    /// </param>
    internal static async Task UntilAsync(
        string description,
        Func<Task<string?>> check,
        int seconds = 300,
        int pauseMilliseconds = 100
    )
    {
        for (
            var deadline = DateTime.UtcNow.AddSeconds(seconds);
            await check() is { } details;
            await Task.Delay(pauseMilliseconds, TestContext.Current.CancellationToken)
        )
            Assert.True(
                DateTime.UtcNow < deadline,
                $"timed out after {seconds} s waiting until {description}\n{details}"
            );
    }
}
