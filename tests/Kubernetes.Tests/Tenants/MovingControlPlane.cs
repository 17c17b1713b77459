using System.Text.Json;
using Xunit;
using static Kubernetes.Tests.TenantClusterFixture;

namespace Kubernetes.Tests;

/// <summary>
/// A real API server whose tenant moves between two StoreClusters in different namespaces, while a client writes and an
/// informer watches.
/// </summary>
sealed class MovingControlPlane(string plane, ITestOutputHelper output)
{
    string Source => $"{plane}-source";

    string Target => $"{plane}-target";

    /// <summary>Verifies the control plane until and after <paramref name="move"/> has completed.</summary>
    /// <param name="move">Gets the function that requests the move, and waits for the move's result.</param>
    public async Task RunAsync(Func<Func<Task>, Task> move)
    {
        await DeleteNamespacesAsync("--wait=true");
        await Task.WhenAll(CreateClusterAsync(Source, Target), CreateClusterAsync(Target, Source));
        await Kubectl.RunAsync("create", "namespace", plane);
        await ApplyTenantAsync(Source);
        var status = await UntilAsync(StoreClusterFixture.Ready);
        var (endpoint, secret) = (
            status.GetProperty("endpoints")[0].GetString()!,
            await ReadSecretAsync(plane, Tenant)
        );
        await using (var server = await HostedApiServer.StartAsync(plane, endpoint, Tenant))
            await new ControlPlaneLoad(output).RunAsync(server, () => move(() => ApplyTenantAsync(Target)));
        Assert.Equal(secret, await ReadSecretAsync(plane, Tenant));
        await DeleteNamespacesAsync("--wait=false");
    }

    public Task<JsonElement> UntilAsync(Func<JsonElement, bool> predicate) =>
        TenantClusterFixture.UntilAsync("storetenants", Tenant, plane, predicate);

    public bool IsServedByTarget(JsonElement status) =>
        StoreClusterFixture.Ready(status)
        && status.GetProperty("clusterRef").GetProperty("namespace").GetString() == Target;

    public async Task AssertSourceIsEmptyAsync()
    {
        await StoreClusterFixture.UntilAsync(
            "no tenants",
            status => status.TryGetProperty("tenants", out var tenants) && tenants.GetProperty("count").GetInt32() == 0,
            "store",
            Source
        );
        Assert.DoesNotContain(
            "tenant-ca",
            await Kubectl.RunAsync("get", "secrets", "-n", Source),
            StringComparison.Ordinal
        );
    }

    async Task CreateClusterAsync(string @namespace, string other)
    {
        await StrictNamespace.CreateAsync(@namespace);
        await Kubectl.ApplyAsync(
            $$"""
            apiVersion: v1
            kind: Secret
            metadata: {name: root, namespace: {{@namespace}} }
            stringData: {password: {{Guid.NewGuid()}} }
            ---
            apiVersion: storecluster.io/v1beta1
            kind: StoreCluster
            metadata: {name: store, namespace: {{@namespace}} }
            spec:
              replicas: 1
              storage: {size: 1Gi}
              auth: {rootSecretRef: {name: root} }
              tenants: {allowedNamespaces: {names: [{{plane}}]}, moveNamespaces: [{{other}}] }
            """
        );
        await StoreClusterFixture.UntilAsync("a ready member", StoreClusterFixture.Ready, "store", @namespace);
    }

    Task ApplyTenantAsync(string clusterNamespace) =>
        Kubectl.ApplyAsync(
            $$"""
            apiVersion: storecluster.io/v1beta1
            kind: StoreTenant
            metadata: {name: {{Tenant}}, namespace: {{plane}} }
            spec:
              clusterRef: {name: store, namespace: {{clusterNamespace}} }
              quota: 100Mi
              secret: {name: {{Tenant}} }
            """
        );

    Task<string> DeleteNamespacesAsync(string wait) =>
        Kubectl.RunAsync("delete", "namespace", plane, Source, Target, "--ignore-not-found", wait);
}
