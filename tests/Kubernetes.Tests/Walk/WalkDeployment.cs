using System.Text.Json;
using k8s;
using k8s.Models;

namespace Kubernetes.Tests;

/// <summary>The clusters and tenants of a walk, with the roles and placement that they should have.</summary>
sealed class WalkDeployment(string @namespace, ObjectServer bucket)
{
    /// <summary>The site with three members, which is the first primary.</summary>
    public const string East = "east";

    /// <summary>The site with one member.</summary>
    public const string West = "west";

    /// <summary>A cluster with one member and without sites, which is the target of moves.</summary>
    public const string Annex = "annex";

    /// <summary>The tenant that stays on the primary.</summary>
    const string Resident = "resident";

    /// <summary>The tenant that moves between the primary and <see cref="Annex"/>.</summary>
    const string Mover = "mover";

    public static readonly string[] Clusters = [East, West, Annex];
    public static readonly string[] Tenants = [Resident, Mover];
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(8);

    bool hasMoved;

    public string Namespace => @namespace;

    public WalkManifests Manifests { get; } = new(@namespace, bucket);

    public string Primary { get; private set; } = East;

    public string Standby => Primary == East ? West : East;

    public string ClusterOf(string tenant) => tenant == Mover && hasMoved ? Annex : Primary;

    public async Task CreateAsync()
    {
        await Kubectl.RunAsync("delete", "namespace", @namespace, "--ignore-not-found");
        await StrictNamespace.CreateAsync(@namespace);
        await Kubectl.ApplyAsync(Manifests.All());
    }

    public Task DeleteAsync() => Kubectl.TryAsync("delete", "namespace", @namespace, "--wait=false");

    public Task MoveTenantAsync()
    {
        hasMoved = !hasMoved;
        return ApplyTenantsAsync();
    }

    public async Task SwitchOverAsync()
    {
        var epoch = await EpochAsync() + 1;
        await PatchAsync(Standby, $"replication: {{promotion: {{epoch: {epoch}}}}}");
        Primary = Standby;
        await UntilAsync(Primary, "the promotion", status => StandbyPair.Has(status, "Primary", epoch));
        await ApplyTenantsAsync();
    }

    /// <summary>Returns the primary's epoch, which restores and repairs also raise.</summary>
    public async Task<int> EpochAsync() =>
        (await StatusAsync(Primary)).TryGetProperty("replication", out var replication)
        && replication.TryGetProperty("epoch", out var epoch)
            ? epoch.GetInt32()
            : 0;

    /// <param name="spec">The fields to merge into the spec, as YAML.</param>
    public Task PatchAsync(string cluster, string spec) =>
        KubectlAsync("patch", "storecluster", cluster, "--type=merge", "-p", $"---\nspec: {{{spec}}}");

    public Task<string> KubectlAsync(params string[] arguments) => Kubectl.RunAsync([.. arguments, "-n", @namespace]);

    /// <summary>Runs the plugin's restore-cluster command, confirms the plan, and waits for the result.</summary>
    public async Task RestoreAsync(string cluster, params string[] flags)
    {
        var plugin = Repository.At("out/plugin/kubectl-storecluster");
        string[] arguments = ["restore-cluster", cluster, "-n", @namespace, "--yes", .. flags];
        (await Shell.RunAsync(plugin, arguments, null, Timeout)).Succeeded();
    }

    /// <summary>Takes a full backup, and returns the name of its StoreBackup.</summary>
    public async Task<string> BackUpAsync(string cluster)
    {
        var name = $"{cluster}-{DateTime.UtcNow:HHmmssfff}";
        await Kubectl.ApplyAsync(Manifests.Backup(name, cluster));
        await TenantClusterFixture.UntilAsync("storebackups", name, @namespace, status =>
            status.TryGetProperty("phase", out var phase) && phase.GetString() == "Succeeded"
        );
        return name;
    }

    public Task<JsonElement> StatusAsync(string cluster) => StoreClusterFixture.StatusAsync(cluster, @namespace);

    public Task<JsonElement> UntilAsync(string cluster, string description, Func<JsonElement, bool> predicate) =>
        StoreClusterFixture.UntilAsync($"{description} of {cluster}", predicate, cluster, @namespace, Timeout);

    public Task UntilReasonAsync(string cluster, string condition, string reason) =>
        UntilAsync(cluster, $"{condition} with reason {reason}", status =>
            StoreClusterFixture.Reason(status, condition) == reason
        );

    public async Task<IReadOnlyList<string>> MembersAsync(string cluster) =>
        StoreClusterFixture.Members(await StatusAsync(cluster));

    /// <summary>Returns the pods of one cluster, or of all clusters.</summary>
    public async Task<IList<V1Pod>> ListPodsAsync(string? cluster = null)
    {
        var selector = cluster is null ? "storecluster.io/cluster" : $"storecluster.io/cluster={cluster}";
        return (await Kubectl.ReadAsync(api => api.ListNamespacedPodAsync(@namespace, labelSelector: selector))).Items;
    }

    async Task ApplyTenantsAsync()
    {
        foreach (var tenant in Tenants)
            await Kubectl.ApplyAsync(Manifests.Tenant(tenant, ClusterOf(tenant)));
    }
}
