using System.Text;
using System.Text.Json;
using Grpc.Net.Client;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>
/// The StoreCluster of the Kamaji sample, which also accepts StoreTenants from the namespaces with the label
/// <see cref="Allowed"/>.
/// </summary>
public sealed class TenantClusterFixture : IAsyncLifetime
{
    public const string Name = "kamaji",
        Namespace = "stores";

    /// <summary>The name of each test tenant's resource and Secret. Only the namespaces differ.</summary>
    public const string Tenant = "etcd";

    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    const string Label = "example.com/tenants",
        Allowed = "allowed";

    public async ValueTask InitializeAsync()
    {
        await DeleteNamespacesAsync("--wait=true");
        await StrictNamespace.CreateAsync(Namespace);
        await Kubectl.RunAsync("label", "namespace", Namespace, $"{Label}={Allowed}");
        var sample = Path.Combine(Repository.Root, "crds/examples/storecluster-kamaji.yaml");
        await Kubectl.RunAsync("apply", "-n", Namespace, "-f", sample);
        var patch =
            $$"""{spec: {tenants: {allowedNamespaces: {selector: {matchLabels: { {{Label}}: {{Allowed}} } } } } } }""";
        await Kubectl.RunAsync("patch", "storecluster", Name, "-n", Namespace, "--type=merge", "-p", $"---\n{patch}");
        await StoreClusterFixture.UntilAsync(
            "three ready members with tenants",
            status =>
                StoreClusterFixture.IsReadyWith(status, 3)
                && status.TryGetProperty("tenants", out var tenants)
                && tenants.TryGetProperty("ready", out var ready)
                && ready.GetBoolean(),
            Name,
            Namespace
        );
    }

    public async ValueTask DisposeAsync()
    {
        await DeleteNamespacesAsync("--wait=false");
    }

    public static Task CreateNamespaceAsync(string name, bool isAllowed = true) =>
        Kubectl.ApplyAsync(
            $$"""
            apiVersion: v1
            kind: Namespace
            metadata: {name: {{name}}, labels: { {{Label}}: {{(isAllowed ? Allowed : "denied")}} } }
            """
        );

    public static Task ApplyTenantAsync(string @namespace, string deletionPolicy = "Retain") =>
        Kubectl.ApplyAsync(
            $$"""
            apiVersion: storecluster.io/v1beta1
            kind: StoreTenant
            metadata: {name: {{Tenant}}, namespace: {{@namespace}} }
            spec:
              clusterRef: {name: {{Name}}, namespace: {{Namespace}} }
              quota: 100Mi
              secret: {name: {{Tenant}} }
              deletionPolicy: {{deletionPolicy}}
            """
        );

    /// <summary>Applies a StoreTenant, waits until it is ready, and returns its endpoint.</summary>
    public static async Task<string> CreateTenantAsync(string @namespace, string deletionPolicy = "Retain")
    {
        await ApplyTenantAsync(@namespace, deletionPolicy);
        var status = await UntilAsync("storetenants", Tenant, @namespace, StoreClusterFixture.Ready);
        return status.GetProperty("endpoints").EnumerateArray().Single().GetString()!;
    }

    /// <summary>Connects to a tenant's endpoint with the credentials in its Secret.</summary>
    public static async Task<GrpcChannel> ConnectAsync(string @namespace, string endpoint)
    {
        var secret = await ReadSecretAsync(@namespace, Tenant);
        return await ServiceAddress.ConnectAsync(endpoint, secret["ca.crt"], secret["tls.crt"], secret["tls.key"]);
    }

    public static async Task<Dictionary<string, string>> ReadSecretAsync(string @namespace, string name) =>
        (await Kubectl.GetAsync("secret", name, "-n", @namespace))
            .GetProperty("data")
            .EnumerateObject()
            .ToDictionary(
                entry => entry.Name,
                entry => Encoding.UTF8.GetString(entry.Value.GetBytesFromBase64()),
                StringComparer.Ordinal
            );

    /// <summary>Polls until a resource's status reflects its current generation and satisfies the predicate.</summary>
    public static async Task<JsonElement> UntilAsync(
        string plural,
        string name,
        string @namespace,
        Func<JsonElement, bool> predicate
    )
    {
        var status = default(JsonElement);
        await Kubectl.UntilAsync(
            async () =>
            {
                var item = await Kubectl.ReadAsync(plural, name, @namespace);
                return
                    item.TryGetProperty("status", out status)
                    && status.TryGetProperty("observedGeneration", out var observed)
                    && observed.GetInt64() == item.GetProperty("metadata").GetProperty("generation").GetInt64()
                    && predicate(status)
                    ? null
                    : $"timed out waiting for {plural}/{name} in {@namespace}: {status}";
            },
            Timeout
        );
        return status;
    }

    static Task<string> DeleteNamespacesAsync(string wait) =>
        Kubectl.RunAsync("delete", "namespace", "-l", Label, wait);
}
