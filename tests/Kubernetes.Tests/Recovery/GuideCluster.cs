using System.Security.Cryptography;
using System.Text.Json;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>
/// The StoreCluster "orders" of the operator's guides, with authentication, backups and a tenant, in its own namespace.
/// </summary>
sealed class GuideCluster : IAsyncDisposable
{
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(6);

    readonly Workstation workstation;

    GuideCluster(ObjectServer bucket)
    {
        Bucket = bucket;
        workstation = new Workstation(("guide", Namespace));
        Tenant = new GuideTenant(Namespace);
    }

    public string Namespace { get; } = $"guide-{RandomNumberGenerator.GetHexString(6, lowercase: true)}";

    public ObjectServer Bucket { get; }

    public GuideTenant Tenant { get; }

    CompanyCertificates Certificates => new("orders", Namespace);

    /// <summary>Returns a namespace that has only the root Secret and the certificates.</summary>
    public static async Task<GuideCluster> PrepareAsync()
    {
        var cluster = new GuideCluster(await ObjectServer.StartAsync());
        await cluster.CreateNamespaceAsync();
        return cluster;
    }

    /// <summary>Creates the cluster, and asserts that it never reports the condition of a backup alert.</summary>
    /// <param name="spec">Fields that replace those of the manifest, as YAML in flow style.</param>
    public async Task CreateAsync(int replicas, string spec = "")
    {
        await RunAsync("openssl rand -hex 32 > key");
        await CreateBackupSecretAsync("key");
        await ApplyAsync($"replicas: {replicas}, {BackupSpec}, {spec}");
        await UntilAsync("a verified backup", status =>
        {
            Assert.True(StoreClusterFixture.Condition(status, "BackupReady") != "False", $"{status}");
            return IsHealthy(status)
                && status.GetProperty("backup").TryGetProperty("lastSuccessfulVerificationTime", out _);
        });
    }

    public string BackupSpec =>
        $"backup: {{target: {Bucket.Target("orders-backup")}, encryptionKeySecretRef: {{name: orders-backup}}}}";

    /// <summary>Creates the namespace, with a root password that no earlier one had.</summary>
    public async Task CreateNamespaceAsync()
    {
        await StrictNamespace.CreateAsync(Namespace);
        await Certificates.ProvideAsync();
        await RunAsync("kubectl create secret generic orders-root --from-literal=password=$(openssl rand -hex 16)");
    }

    public Task CreateBackupSecretAsync(string keyFile) =>
        RunAsync(
            $"kubectl create secret generic orders-backup --from-file=key={keyFile}"
                + " --from-literal=access-key-id=test --from-literal=secret-access-key=testsecret"
        );

    /// <summary>Saves the manifest as orders.yaml, and applies it.</summary>
    public Task ApplyAsync(string spec) =>
        RunAsync(
            $$"""
            cat > orders.yaml <<'END'
            apiVersion: storecluster.io/v1beta1
            kind: StoreCluster
            metadata: {name: orders}
            spec: {update: {minReadySeconds: 1}, auth: {rootSecretRef: {name: orders-root} }, tenants: {},
              tls: {{Certificates.PeerSpec}}, {{spec}} }
            ---
            apiVersion: storecluster.io/v1beta1
            kind: StoreTenant
            metadata: {name: shop}
            spec: {clusterRef: {name: orders}, quota: 100Mi, secret: {name: shop} }
            END
            kubectl apply -f orders.yaml
            """
        );

    /// <inheritdoc cref="Workstation.RunAsync"/>
    public Task<string> RunAsync(string script, params (string Example, string Value)[] values) =>
        workstation.RunAsync(script, values);

    public Task PatchAsync(string spec) =>
        RunAsync($"kubectl patch storecluster orders --type merge -p 'spec: {{{spec}}}'");

    /// <summary>Deletes the volumes and the pods of members.</summary>
    public Task LoseAsync(params IEnumerable<string> members) =>
        RunAsync(
            $"kubectl delete --wait=false {string.Join(' ', members.Select(name => $"pvc/data-{name}-0 pod/{name}-0"))}"
        );

    public Task<JsonElement> UntilAsync(
        string description,
        Func<JsonElement, bool> predicate,
        string name = "orders"
    ) => StoreClusterFixture.UntilAsync(description, predicate, name, Namespace, Limit);

    public Task<JsonElement> UntilReasonAsync(string type, string reason) =>
        UntilAsync($"{type} with reason {reason}", status => StoreClusterFixture.Reason(status, type) == reason);

    public Task<JsonElement> UntilHealthyAsync() => UntilAsync("a ready cluster with backups", IsHealthy);

    public async ValueTask DisposeAsync()
    {
        workstation.Dispose();
        await Kubectl.RunAsync("delete", "namespace", Namespace, "--ignore-not-found");
        await Bucket.DisposeAsync();
    }

    public static bool IsHealthy(JsonElement status) =>
        StoreClusterFixture.Ready(status)
        && StoreClusterFixture.Condition(status, "AuthReady") == "True"
        && StoreClusterFixture.Condition(status, "BackupReady") == "True"
        && StoreClusterFixture.Condition(status, "Degraded") is null;

    public static string Backup(JsonElement status, string field) =>
        $"{status.GetProperty("backup").GetProperty(field)}";
}
