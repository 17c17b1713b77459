using System.Diagnostics;
using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Tenants;
using Xunit;
using static Kubernetes.Tests.TenantClusterFixture;

namespace Kubernetes.Tests;

/// <summary>Hosts control planes as tenants of one StoreCluster, with StoreTenants and in Kamaji's way.</summary>
[Collection<KubernetesInstallation>]
[Soak(Shard.KubernetesTenants)]
public sealed class KubernetesTenantTests(ITestOutputHelper output) : IClassFixture<TenantClusterFixture>
{
    const string Restore = "undo";

    static readonly ByteString Key = ByteString.CopyFromUtf8("/registry/key");

    static CallOptions Options => new(deadline: DateTime.UtcNow.AddSeconds(30));

    [Fact]
    public async Task One_of_three_API_servers_is_restored_without_a_restart_and_the_others_notice_nothing()
    {
        RequireHostedPods();
        string[] namespaces = ["plane-a", "plane-b", "plane-c"];
        var servers = await Task.WhenAll(namespaces.Select(StartControlPlaneAsync));
        var stop = new TaskCompletionSource();
        try
        {
            var workloads = await Task.WhenAll(
                servers[1..].Select(server => WatchedWrites.StartAsync(server, stop.Task))
            );
            var members = await MemberPodsAsync();

            await UndoNamespaceDeletionAsync(servers[0], namespaces[0]);

            stop.SetResult();
            foreach (var (writes, slowest) in await Task.WhenAll(workloads))
                output.WriteLine($"another tenant: {writes} writes, the slowest in {slowest.TotalMilliseconds:0} ms");
            foreach (var other in servers[1..])
                Assert.DoesNotContain("shop", await other.ListAsync("namespaces"));
            Assert.Equal(members, await MemberPodsAsync());
        }
        finally
        {
            stop.TrySetResult();
            foreach (var server in servers)
                await server.DisposeAsync();
        }
    }

    [Fact]
    public async Task Kamaji_sets_up_a_control_plane_that_is_an_isolated_tenant_and_deletes_it()
    {
        RequireHostedPods();
        const string Plane = "plane-kamaji",
            Schema = "plane_kamaji_shop";
        using var kamaji = await Kamaji.ConnectAsync(Schema);
        await kamaji.SetUpAsync();
        var (ca, certificate, key) = kamaji.IssueCertificate();
        await CreateNamespaceAsync(Plane);
        await Kubectl.RunAsync(
            "create",
            "secret",
            "generic",
            Tenant,
            "-n",
            Plane,
            $"--from-literal=ca.crt={ca}",
            $"--from-literal=tls.crt={certificate}",
            $"--from-literal=tls.key={key}"
        );
        await using (
            var server = await HostedApiServer.StartAsync(Plane, kamaji.Endpoint, Tenant, kamaji.ApiServerFlags)
        )
            await await WatchedWrites.StartAsync(server, Task.CompletedTask);

        var tenant = Assert.Single(await ListTenantsAsync(kamaji.Root), tenant => tenant.Role == Schema);
        Assert.Equal(
            (true, kamaji.Prefix, 500L << 20),
            (tenant.IsRoleTenant, tenant.Prefix, tenant.EffectiveLimits.QuotaBytes)
        );
        Assert.InRange(tenant.Keys, 100, 1000);
        using var user = await ServiceAddress.ConnectAsync(kamaji.Endpoint, ca, certificate, key);
        await AssertDeniedAsync(user, Key);

        await kamaji.TearDownAsync();

        await AssertDeniedAsync(user, kamaji.Prefix);
        Assert.DoesNotContain(await ListTenantsAsync(kamaji.Root), tenant => tenant.Role == Schema);
        var left = await new KV.KVClient(kamaji.Root).RangeAsync(
            new() { Key = kamaji.Prefix, RangeEnd = kamaji.PrefixEnd },
            Options
        );
        Assert.Empty(left.Kvs);
    }

    [Fact]
    public async Task A_namespace_that_is_not_allowed_gets_a_condition_and_nothing_else()
    {
        const string Outsider = "outsider";
        await CreateNamespaceAsync(Outsider, isAllowed: false);
        await ApplyTenantAsync(Outsider);
        await UntilAsync("storetenants", Tenant, Outsider, status =>
            StoreClusterFixture.Reason(status, "Ready") == "NamespaceNotAllowed"
        );
        await ApplyRestoreAsync(Outsider, "revision: 1");
        await RestoreUntilAsync(Outsider, "Pending");

        Assert.Empty(await Kubectl.RunAsync("get", "secrets,services", "-n", Outsider, "-o", "name"));
        Assert.DoesNotContain($"{Outsider}.{Tenant}", await TenantNamesAsync());
    }

    [Fact]
    public async Task The_data_outlives_a_StoreTenant_with_Retain_but_not_with_Delete()
    {
        const string Owner = "keeper";
        await CreateNamespaceAsync(Owner);
        using var first = await ConnectAsync(Owner, await CreateTenantAsync(Owner));
        await new KV.KVClient(first).PutAsync(new() { Key = Key, Value = Key }, Options);

        await Kubectl.RunAsync("delete", "storetenant", Tenant, "-n", Owner);
        await Kubectl.UntilAsync(
            async () => await ReadErrorAsync(first, Key) is null ? "the deleted credentials still work" : null,
            TenantClusterFixture.Timeout
        );
        using var second = await ConnectAsync(Owner, await CreateTenantAsync(Owner, "Delete"));
        Assert.Equal(
            Key,
            Assert.Single((await new KV.KVClient(second).RangeAsync(new() { Key = Key }, Options)).Kvs).Value
        );
        Assert.NotNull(await ReadErrorAsync(first, Key));

        await Kubectl.RunAsync("delete", "storetenant", Tenant, "-n", Owner);
        Assert.DoesNotContain($"{Owner}.{Tenant}", await TenantNamesAsync());
        using var third = await ConnectAsync(Owner, await CreateTenantAsync(Owner));
        Assert.Empty((await new KV.KVClient(third).RangeAsync(new() { Key = Key }, Options)).Kvs);
    }

    void RequireHostedPods() { }

    static async Task<HostedApiServer> StartControlPlaneAsync(string @namespace)
    {
        await CreateNamespaceAsync(@namespace);
        return await HostedApiServer.StartAsync(@namespace, await CreateTenantAsync(@namespace), Tenant);
    }

    async Task UndoNamespaceDeletionAsync(HostedApiServer server, string @namespace)
    {
        const string ConfigMaps = "namespaces/shop/configmaps";
        await server.CreateNamespaceAsync("shop");
        await server.CreateConfigMapAsync("shop", "prices");
        var (namespaces, configMaps) = (await server.ListAsync("namespaces"), await server.ListAsync(ConfigMaps));
        var time = await SeparatePointInTimeAsync();
        await server.DeleteNamespaceAsync("shop");
        await server.CreateNamespaceAsync("later");
        Assert.DoesNotContain("shop", await server.ListAsync("namespaces"));

        await ApplyRestoreAsync(@namespace, $"time: \"{time:yyyy-MM-dd'T'HH:mm:ss.fff'Z'}\"");
        var planned = await RestoreUntilAsync(@namespace, "AwaitingConfirmation");
        var patch = JsonSerializer.Serialize(new { spec = new { confirm = planned.GetProperty("confirmation") } });
        await Kubectl.RunAsync("patch", "storerestore", Restore, "-n", @namespace, "--type=merge", "-p", patch);
        var confirmed = Stopwatch.StartNew();
        var result = await RestoreUntilAsync(@namespace, "Succeeded");

        // With resourceVersion=0, the API server responds from its watch cache without consulting the store.
        foreach (var query in new[] { "?resourceVersion=0", "" })
        {
            await UntilListedAsync(server, $"namespaces{query}", namespaces);
            await UntilListedAsync(server, $"{ConfigMaps}{query}", configMaps);
        }

        output.WriteLine($"{result.GetProperty("message")}; served after {confirmed.Elapsed.TotalSeconds:0.0} s");
        await server.CreateConfigMapAsync("shop", "offers");
        Assert.Contains(
            "RestoreSucceeded",
            await Kubectl.RunAsync("events", "-n", @namespace, $"--for=storetenant/{Tenant}"),
            StringComparison.Ordinal
        );
    }

    /// <summary>
    /// Returns a time that is more than a second away from earlier and later writes, because the store records the
    /// times of revisions with that precision.
    /// </summary>
    static async Task<DateTime> SeparatePointInTimeAsync()
    {
        var margin = TimeSpan.FromSeconds(1.5);
        var time = DateTime.UtcNow + margin;
        await Task.Delay(2 * margin, TestContext.Current.CancellationToken);
        return time;
    }

    static Task UntilListedAsync(HostedApiServer server, string path, Dictionary<string, string> expected) =>
        Kubectl.UntilAsync(
            async () =>
                await server.ListAsync(path) is var actual && actual.ToHashSet().SetEquals(expected)
                    ? null
                    : $"{path} has {string.Join(", ", actual)} instead of {string.Join(", ", expected)}",
            TimeSpan.FromMinutes(1)
        );

    static Task ApplyRestoreAsync(string @namespace, string point) =>
        Kubectl.ApplyAsync(
            $$"""
            apiVersion: storecluster.io/v1beta1
            kind: StoreRestore
            metadata: {name: {{Restore}}, namespace: {{@namespace}} }
            spec: {tenantRef: {name: {{Tenant}} }, {{point}} }
            """
        );

    static Task<JsonElement> RestoreUntilAsync(string @namespace, string phase) =>
        UntilAsync("storerestores", Restore, @namespace, status =>
        {
            var current = status.GetProperty("phase").GetString();
            Assert.True(current != "Failed", $"{status}");
            return current == phase;
        });

    static Task<string> MemberPodsAsync() =>
        Kubectl.RunAsync("get", "pods", "-n", Namespace, "-o", "jsonpath={.items[*].metadata.uid} {..restartCount}");

    static async Task<IEnumerable<string>> TenantNamesAsync()
    {
        using var kamaji = await Kamaji.ConnectAsync(schema: "");
        return (await ListTenantsAsync(kamaji.Root)).Select(tenant => tenant.Name);
    }

    static async Task<IList<TenantInfo>> ListTenantsAsync(GrpcChannel root) =>
        (await new TenantService.TenantServiceClient(root).ListAsync(new(), Options)).Tenants;

    static async Task AssertDeniedAsync(GrpcChannel channel, ByteString key) =>
        Assert.Equal(StatusCode.PermissionDenied, await ReadErrorAsync(channel, key));

    static async Task<StatusCode?> ReadErrorAsync(GrpcChannel channel, ByteString key) =>
        (
            await Record.ExceptionAsync(() =>
                new KV.KVClient(channel).RangeAsync(new() { Key = key }, Options).ResponseAsync
            ) as RpcException
        )?.StatusCode;
}
