using System.Diagnostics;
using System.Text.Json;
using Xunit;
using static EndToEnd.Tests.TenantClusterFixture;

namespace EndToEnd.Tests;

/// <summary>
/// A real API server whose tenant moves between two StoreClusters in different namespaces, while a client writes and an
/// informer watches.
/// </summary>
sealed class MovingControlPlane(string plane, ITestOutputHelper output)
{
    const string ConfigMaps = "namespaces/shop/configmaps";

    /// <summary>Events have no watch cache, so no watch makes their connection follow the tenant.</summary>
    const string Events = "namespaces/shop/events";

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
            await RunUnderLoadAsync(server, () => move(() => ApplyTenantAsync(Target)));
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

    async Task RunUnderLoadAsync(HostedApiServer server, Func<Task> move)
    {
        await server.CreateNamespaceAsync("shop");
        await server.CreateConfigMapAsync("shop", "unchanged");
        await server.ListAsync(Events);
        await using var informer = new Informer(server, ConfigMaps);
        var moving = move();
        var expected = await WriteAsync(server, moving);
        await moving;

        await server.ListAsync(Events);
        await Kubectl.UntilAsync(
            async () =>
            {
                var listed = Informer.VersionsOf(await server.SendAsync(HttpMethod.Get, ConfigMaps));
                Assert.Equal(
                    expected.Append("unchanged").Order(StringComparer.Ordinal),
                    listed.Keys.Order(StringComparer.Ordinal)
                );
                return listed.ToHashSet().SetEquals(await informer.ReadAsync()) ? null : "the informer is outdated";
            },
            TenantClusterFixture.Timeout
        );
        output.WriteLine($"the informer listed {informer.Lists} times");
    }

    /// <summary>Creates ConfigMaps and deletes every other one. Returns the names of those that must exist.</summary>
    async Task<List<string>> WriteAsync(HostedApiServer server, Task until)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        var (kept, writes, version, longest) = (new List<string>(), 0, 0L, TimeSpan.Zero);
        for (var isLast = false; !isLast; await pace.WaitForNextTickAsync(TestContext.Current.CancellationToken))
        {
            isLast = until.IsCompleted;
            var (name, elapsed) = ($"write-{++writes}", Stopwatch.StartNew());
            var created = await RetryAsync(server, HttpMethod.Post, ConfigMaps, new { metadata = new { name } });
            if (created is { } item)
            {
                Assert.True(Informer.VersionOf(item) > version, $"{name} has a resourceVersion below {version}");
                version = Informer.VersionOf(item);
            }

            if (writes % 2 == 0)
                await RetryAsync(server, HttpMethod.Delete, $"{ConfigMaps}/{name}");
            else
                kept.Add(name);
            longest = elapsed.Elapsed > longest ? elapsed.Elapsed : longest;
        }

        output.WriteLine($"{writes} writes, longest pause {longest.TotalMilliseconds:0} ms");
        return kept;
    }

    /// <summary>Returns <c>null</c> if a failed attempt had already taken effect.</summary>
    static async Task<JsonElement?> RetryAsync(
        HostedApiServer server,
        HttpMethod method,
        string path,
        object? body = null
    )
    {
        var (result, attempts) = ((JsonElement?)null, 0);
        await Kubectl.UntilAsync(
            async () =>
            {
                var (code, text) = await server.TrySendAsync(method, path, body);
                result = code is 200 or 201 ? JsonDocument.Parse(text).RootElement : null;
                var isRepeated = attempts++ > 0 && code == (method == HttpMethod.Post ? 409 : 404);
                return result is not null || isRepeated ? null : $"{method} {path}: {code}: {text}";
            },
            TenantClusterFixture.Timeout
        );
        return result;
    }

    async Task CreateClusterAsync(string @namespace, string other)
    {
        await Kubectl.ApplyAsync(
            $$"""
            apiVersion: v1
            kind: Namespace
            metadata: {name: {{@namespace}} }
            ---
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
