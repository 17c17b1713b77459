using System.Security.Cryptography;
using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>
/// The StoreCluster "orders" of the operator's guides, with authentication, backups and a tenant, in its own namespace.
/// </summary>
sealed class GuideCluster(ObjectServer bucket, int replicas) : IAsyncDisposable
{
    static readonly TimeSpan Limit = TimeSpan.FromMinutes(6);
    static readonly ByteString Key = ByteString.CopyFromUtf8("key");

    /// <summary>The administrator's working directory, which has the copy of the encryption key.</summary>
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("guide-");

    public string Namespace { get; } = $"guide-{RandomNumberGenerator.GetHexString(6, lowercase: true)}";

    /// <summary>Creates the cluster, and asserts that it never reports the condition of a backup alert.</summary>
    public async Task CreateAsync()
    {
        await RunAsync("openssl rand -hex 32 > key");
        await ApplyAsync("key");
        await UntilAsync("a verified backup", status =>
        {
            Assert.True(StoreClusterFixture.Condition(status, "BackupReady") != "False", $"{status}");
            return IsHealthy(status)
                && status.GetProperty("backup").TryGetProperty("lastSuccessfulVerificationTime", out _);
        });
    }

    public async Task ApplyAsync(string keyFile)
    {
        await Kubectl.RunAsync("create", "namespace", Namespace);
        await RunAsync(
            $$"""
            kubectl create secret generic orders-root --from-literal=password=secret
            kubectl create secret generic orders-backup --from-file=key={{keyFile}} \
              --from-literal=access-key-id=test --from-literal=secret-access-key=testsecret
            kubectl apply -f - <<'END'
            apiVersion: storecluster.io/v1beta1
            kind: StoreCluster
            metadata: {name: orders}
            spec:
              replicas: {{replicas}}
              storage: {size: 1Gi}
              update: {minReadySeconds: 1}
              auth: {rootSecretRef: {name: orders-root} }
              tenants: {}
              backup:
                target: {{bucket.Target("orders-backup")}}
                encryptionKeySecretRef: {name: orders-backup}
            ---
            apiVersion: storecluster.io/v1beta1
            kind: StoreTenant
            metadata: {name: shop}
            spec: {clusterRef: {name: orders}, quota: 100Mi, secret: {name: shop} }
            END
            """
        );
    }

    /// <summary>Runs the first code block of a section in operator/docs, and returns its output.</summary>
    /// <param name="confirm">Whether the last command prompts for confirmation.</param>
    public Task<string> FollowAsync(string page, string heading, bool confirm = false)
    {
        var section = File.ReadAllText(Repository.At("operator/docs", page)).Split($"## {heading}\n")[1];
        return RunAsync(section.Split("```\n")[1].TrimEnd() + (confirm ? " --yes" : ""));
    }

    /// <summary>Runs a script in which kubectl has the plugin and uses the cluster's namespace.</summary>
    public async Task<string> RunAsync(string script)
    {
        var plugin = Path.GetDirectoryName(Repository.Built("operator/Operator.Cli", "kubectl-storecluster"));
        var setup =
            $$"""cd {{directory}}; PATH={{plugin}}:$PATH; kubectl() { command kubectl "$@" -n {{Namespace}}; }""";
        return (await Shell.RunAsync("bash", ["-ec", $"{setup}\n{script}"], null, Limit)).Succeeded().Output;
    }

    public Task<JsonElement> UntilAsync(string description, Func<JsonElement, bool> predicate) =>
        StoreClusterFixture.UntilAsync(description, predicate, "orders", Namespace, Limit);

    public Task<JsonElement> UntilReasonAsync(string type, string reason) =>
        UntilAsync($"{type} with reason {reason}", status => StoreClusterFixture.Reason(status, type) == reason);

    public Task<JsonElement> UntilHealthyAsync() => UntilAsync("a ready cluster with backups", IsHealthy);

    public Task PutAsync(string value) =>
        AsTenantAsync(
            (kv, options) => kv.PutAsync(new() { Key = Key, Value = ByteString.CopyFromUtf8(value) }, options)
        );

    public async Task<string> GetAsync() =>
        Assert
            .Single((await AsTenantAsync((kv, options) => kv.RangeAsync(new() { Key = Key }, options))).Kvs)
            .Value.ToStringUtf8();

    public async ValueTask DisposeAsync()
    {
        directory.Delete(recursive: true);
        await Kubectl.RunAsync("delete", "namespace", Namespace, "--ignore-not-found");
    }

    bool IsHealthy(JsonElement status) =>
        StoreClusterFixture.IsReadyWith(status, replicas)
        && StoreClusterFixture.Condition(status, "BackupReady") == "True"
        && StoreClusterFixture.Condition(status, "Degraded") is null;

    /// <summary>Sends one request on a new connection through the tenant's Service.</summary>
    async Task<T> AsTenantAsync<T>(Func<KV.KVClient, CallOptions, AsyncUnaryCall<T>> call)
    {
        var status = await TenantClusterFixture.UntilAsync(
            "storetenants",
            "shop",
            Namespace,
            StoreClusterFixture.Ready
        );
        var secret = await TenantClusterFixture.ReadSecretAsync(Namespace, "shop");
        using var channel = await ServiceAddress.ConnectAsync(
            status.GetProperty("endpoints")[0].GetString()!,
            secret["ca.crt"],
            secret["tls.crt"],
            secret["tls.key"]
        );
        return await call(new(channel), new(deadline: DateTime.UtcNow + Limit));
    }
}
