using System.Text.Json;

namespace Kubernetes.Tests;

/// <summary>Two StoreClusters with authentication in one namespace, which stand for two sites.</summary>
sealed class StandbyPair(string @namespace) : IAsyncDisposable
{
    public const string East = "east",
        West = "west",
        Password = "correct-horse";

    /// <summary>Creates the namespace with the root password and the key of the sites.</summary>
    public async Task PrepareAsync()
    {
        await DeleteAsync("--wait=true");
        await StrictNamespace.CreateAsync(@namespace);
        await Kubectl.RunAsync(
            "create",
            "secret",
            "generic",
            "root",
            "-n",
            @namespace,
            $"--from-literal=password={Password}"
        );
        await Kubectl.RunAsync(
            "create",
            "secret",
            "generic",
            "sites",
            "-n",
            @namespace,
            $"--from-literal=replication.key={Guid.NewGuid():n}"
        );
    }

    public Task CreateBackupVolumeAsync() =>
        Kubectl.ApplyAsync(
            $$"""
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: {name: backups, namespace: {{@namespace}} }
            spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi} } }
            """
        );

    /// <param name="spec">Additional fields of the spec, each followed by a comma.</param>
    public Task ApplyAsync(string site, string spec) =>
        Kubectl.ApplyAsync(
            $$"""
            apiVersion: storecluster.io/v1beta1
            kind: StoreCluster
            metadata: {name: {{site}}, namespace: {{@namespace}} }
            spec: { {{spec}} storage: {size: 1Gi}, auth: {rootSecretRef: {name: root} } }
            """
        );

    /// <summary>Returns the value of spec.replication for a site.</summary>
    public string Replication(string site, string tlsSecret) =>
        $"{{site: {site}, sites: [{SiteOf(East)}, {SiteOf(West)}], credentialsSecretRef: {{name: sites}},"
        + $" tlsSecretRef: {{name: {tlsSecret}}}}}";

    /// <param name="spec">The fields to merge into the spec, as YAML.</param>
    public Task PatchAsync(string site, string spec) =>
        Kubectl.RunAsync(
            "patch",
            "storecluster",
            site,
            "-n",
            @namespace,
            "--type=merge",
            "-p",
            $"---\nspec: {{{spec}}}"
        );

    /// <summary>Waits until a site has the role in the epoch, and the operator has nothing left to do.</summary>
    public Task<JsonElement> UntilSettledAsync(string site, string role, int epoch) =>
        UntilAsync(site, $"{role} in epoch {epoch}", status =>
            StoreClusterFixture.Ready(status)
            && StoreClusterFixture.Condition(status, "Reconciling") is null
            && StoreClusterFixture.Condition(status, "Stalled") is null
            && StoreClusterFixture.Condition(status, "AuthReady") == "True"
            && Has(status, role, epoch)
        );

    public Task<JsonElement> UntilAsync(string site, string description, Func<JsonElement, bool> predicate) =>
        StoreClusterFixture.UntilAsync($"{site}: {description}", predicate, site, @namespace, TimeSpan.FromMinutes(8));

    public static bool Has(JsonElement status, string role, int epoch) =>
        status.TryGetProperty("replication", out var replication)
        && replication.GetProperty("role").GetString() == role
        && replication.TryGetProperty("epoch", out var current)
        && current.GetInt32() == epoch;

    public async ValueTask DisposeAsync() => await DeleteAsync("--wait=false");

    string SiteOf(string name) => $"{{name: {name}, endpoints: ['https://{name}.{@namespace}.svc:2379']}}";

    Task<string> DeleteAsync(string wait) =>
        Kubectl.RunAsync("delete", "namespace", @namespace, "--ignore-not-found", wait);
}
