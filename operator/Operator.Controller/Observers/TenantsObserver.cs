using Operator.Api;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Operator.Controller.Members;
using Operator.Core.Auth;
using Operator.Core.Model;
using Operator.Core.Tenants;

namespace Operator.Controller.Observers;

/// <summary>Lists the tenants for the reconcile of a StoreCluster, and updates <see cref="TenantHosts"/>.</summary>
sealed class TenantsObserver(KubeApi api, Caches caches, MemberClient members, TenantHosts hosts)
{
    /// <summary>The maximum number of StoreTenants whose deletion one reconcile confirms with the API server.</summary>
    const int MaxLookups = 20;

    /// <param name="view">The cluster view, including the members' reports and the state of authentication.</param>
    public async Task<ClusterView> AddToAsync(ClusterView view, CancellationToken cancellation)
    {
        var cluster = view.Cluster;
        if (
            view.Auth is not { Enabled: true, AuthenticatedAs: not LoginUser.None }
            || members.TrustedVoterOf(view) is not { } member
            || await hosts.Connect(cluster, member, cancellation).ListAsync() is not var (summary, tenants)
        )
        {
            hosts.Publish(new TenantHost(cluster, Member: null, new()));
            return view;
        }

        hosts.Publish(new TenantHost(cluster, member, summary.EffectiveDefaults));
        var orphans = await FindOrphanedUsersAsync(ObjectKey.Of(cluster), tenants, cancellation);
        return view.With(summary with { OrphanedUsers = orphans });
    }

    public void Forget(ObjectKey cluster) => hosts.Forget(cluster);

    /// <summary>
    /// Returns the users of the first tenant whose StoreTenant is gone. The API server must confirm the deletion,
    /// because the cache also lacks objects that exceed its quota or are in a namespace that is not watched.
    /// </summary>
    async Task<IReadOnlyList<string>> FindOrphanedUsersAsync(
        ObjectKey cluster,
        IReadOnlyList<TenantRecord> tenants,
        CancellationToken cancellation
    )
    {
        bool RefersToCluster(StoreTenant? resource) => resource is not null && ObjectKey.ClusterOf(resource) == cluster;
        var candidates =
            from tenant in tenants
            let parts = tenant.Name.Split('.', 2)
            where parts.Length == 2 && tenant.ManagedUsers.Any()
            let key = new ObjectKey(parts[0], parts[1])
            where !RefersToCluster(caches.Tenants.Get(key))
            select (key, tenant);
        foreach (var (key, tenant) in candidates.Take(MaxLookups))
        {
            var (live, error) = await api.GetAsync<StoreTenant>(key, cancellation);
            if (error is null or { NotFound: true } && !RefersToCluster(live))
                return [.. tenant.ManagedUsers];
        }

        return [];
    }
}
