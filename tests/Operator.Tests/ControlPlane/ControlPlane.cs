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

/// <summary>Starts a real API server without nodes, and creates the CRDs and a namespace.</summary>
public sealed class ControlPlane : IAsyncLifetime
{
    /// <summary>The time within which the API server or the operator must reach an expected state.</summary>
    internal static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    readonly LocalKubernetes kubernetes = new("operator-api", "10.87");
    readonly List<string> namespaces = [];

    Kubernetes? client;

    public string Namespace { get; } = $"store-{Guid.NewGuid():n}"[..18];

    /// <summary>The client that tests use to act as a user. It is separate from the operator's client.</summary>
    public Kubernetes Client => client ?? throw new InvalidOperationException("requires a Kubernetes cluster");

    internal KubeApi Api { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        await kubernetes.StartAsync(nodes: 0);
        await kubernetes.UseAsDefaultAsync();
        var configuration = KubernetesClientConfiguration.BuildConfigFromConfigFile(kubernetes.Kubeconfig);
        client = new Kubernetes(configuration);
        Api = KubeApi.Connect(configuration);
        await client.CoreV1.CreateNamespaceAsync(new V1Namespace { Metadata = new V1ObjectMeta { Name = Namespace } });
        foreach (var (_, yaml) in CrdFiles.All)
            await InstallCrdAsync(yaml);
        await Wait.UntilAsync(
            async () =>
                (await Api.ListAsync<StoreCluster>(Namespace, null, null, CancellationToken.None)).Error is null
                && (await Api.ListAsync<StoreBackup>(Namespace, null, null, CancellationToken.None)).Error is null
                && (await Api.ListAsync<StoreBackupSchedule>(Namespace, null, null, CancellationToken.None)).Error
                    is null
                && (await Api.ListAsync<StoreRestore>(Namespace, null, null, CancellationToken.None)).Error is null
                && (await Api.ListAsync<StoreTenant>(Namespace, null, null, CancellationToken.None)).Error is null,
            ControlPlane.Timeout,
            "the CRDs are served"
        );
    }

    public async ValueTask DisposeAsync()
    {
        client?.Dispose();
        await kubernetes.DisposeAsync();
    }

    /// <summary>Creates an empty namespace for an operator that must not see the objects of other tests.</summary>
    internal async Task<string> CreateNamespaceAsync()
    {
        var name = $"{Namespace}-{namespaces.Count}";
        await Client.CoreV1.CreateNamespaceAsync(new V1Namespace { Metadata = new V1ObjectMeta { Name = name } });
        namespaces.Add(name);
        return name;
    }

    /// <summary>Installs a CRD unless it exists. If it is being deleted, waits and installs it again.</summary>
    internal Task InstallCrdAsync(string yaml)
    {
        var wanted = KubernetesYaml.Deserialize<V1CustomResourceDefinition>(yaml);
        return Wait.UntilAsync(
            async () =>
            {
                if ((await Api.CreateAsync(wanted, CancellationToken.None)).Error is not { } error)
                    return true;
                Assert.True(error.Conflict, $"{wanted.Metadata.Name}: {error}");
                return (await Client.ApiextensionsV1.ListCustomResourceDefinitionAsync()).Items.Any(existing =>
                    existing.Metadata.Name == wanted.Metadata.Name && existing.Metadata.DeletionTimestamp is null
                );
            },
            ControlPlane.Timeout,
            $"CRD {wanted.Metadata.Name} is installed"
        );
    }

    /// <summary>Deletes a CRD if a killed test run left it behind.</summary>
    internal Task DeleteLeftoverCrdAsync(string definition) =>
        Wait.UntilAsync(
            async () =>
            {
                var leftover = (await Client.ApiextensionsV1.ListCustomResourceDefinitionAsync()).Items.FirstOrDefault(
                    created => created.Metadata.Name == definition
                );
                if (leftover is { Metadata.DeletionTimestamp: null })
                    await Client.ApiextensionsV1.DeleteCustomResourceDefinitionAsync(definition);
                return leftover is null;
            },
            ControlPlane.Timeout,
            $"CRD {definition} is deleted"
        );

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
}
