using System.Collections.Concurrent;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Operator.Controller.Members;
using Operator.Core.Auth;
using Operator.Core.Model;
using Operator.Core.Replication;
using Operator.Core.Tenants;

namespace Operator.Controller.Observers;

/// <summary>Lists the tenants for the reconcile of a StoreCluster, and updates <see cref="TenantHosts"/>.</summary>
sealed class TenantsObserver(KubeApi api, Caches caches, MemberPool members, TenantHosts hosts)
{
    /// <summary>The maximum number of StoreTenants that one scan reads from the API server.</summary>
    const int MaxLookups = 20;

    /// <summary>
    /// The minimum time between scans for orphaned users. A reconcile makes only one change, so a user who keeps
    /// recreating StoreTenants could otherwise starve every rule of the cluster that runs after the revocation.
    /// </summary>
    static readonly TimeSpan ScanInterval = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The time of each cluster's last scan, and the last tenant that it read. The next scan continues after that
    /// tenant, so that tenants that are always candidates cannot hide the others.
    /// </summary>
    readonly ConcurrentDictionary<ObjectKey, (DateTime At, string Tenant)> scans = new();

    /// <param name="view">The cluster view, including the members' reports and the state of authentication.</param>
    /// <param name="password">The password of the operator's user, or <c>null</c> if it is unknown.</param>
    public async Task<TenantsObservation?> ObserveAsync(
        ClusterView view,
        string? password,
        CancellationToken cancellation
    )
    {
        var cluster = view.Cluster;
        if (
            view is not { IsPrimary: true, Auth: { Enabled: true, AuthenticatedAs: not LoginUser.None } }
            || members.TrustedVoterOf(view) is not { } member
            || await hosts.Connect(cluster, member, cancellation).ListAsync() is not var (summary, tenants)
        )
        {
            hosts.Publish(new TenantHost(cluster, Member: null, Defaults: new LimitValues()));
            return null;
        }

        var urls =
            from report in view.Reports
            where !report.Value.Learner
            orderby report.Key.Number
            select report.Key.ClientUrl(view.Namespace, "https");
        var access = member.Tls is { } tls && password is not null ? new SourceAccess([.. urls], tls, password) : null;
        hosts.Publish(new TenantHost(cluster, member, summary.EffectiveDefaults) { Access = access });
        var orphans = await FindOrphanedUsersAsync(view, tenants, cancellation);
        return summary with { OrphanedUsers = orphans };
    }

    public void Forget(ObjectKey cluster)
    {
        hosts.Forget(cluster);
        scans.TryRemove(cluster, out _);
    }

    /// <summary>
    /// Returns the users whose StoreTenant was deleted, replaced or is no longer allowed. The API server must confirm
    /// each case, because the cache lacks objects that exceed its quota or are in an unwatched namespace.
    /// </summary>
    async Task<IReadOnlyList<string>> FindOrphanedUsersAsync(
        ClusterView view,
        IReadOnlyList<TenantRecord> tenants,
        CancellationToken cancellation
    )
    {
        var cluster = ObjectKey.Of(view.Cluster);
        var (scannedAt, last) = scans.GetValueOrDefault(cluster, (DateTime.MinValue, ""));
        if ((view.ObservedAt - scannedAt).Duration() < ScanInterval)
            return [];
        var candidates =
            from tenant in tenants
            let parts = tenant.Name.Split('.', 2)
            where parts.Length == 2
            let key = new ObjectKey(parts[0], parts[1])
            let cached = caches.Tenants.UnreadableAt(key) is null ? caches.Tenants.Get(key) : null
            where StaleUsers(cached, tenant, cluster).Any()
            // The tenants that follow the last one of the previous scan come first.
            orderby string.CompareOrdinal(tenant.Name, last) <= 0
            select (key, tenant);
        List<string> orphans = [];
        foreach (var (key, tenant) in candidates.Take(MaxLookups))
        {
            last = tenant.Name;
            orphans.AddRange(await ConfirmOrphansAsync(view.Cluster, key, tenant, cancellation));
        }

        scans[cluster] = (view.ObservedAt, last);
        return orphans;
    }

    /// <summary>
    /// Returns the operator's users of a tenant that do not belong to the StoreTenant. A terminating StoreTenant has no
    /// user, because its author can keep it forever with a finalizer.
    /// </summary>
    static IEnumerable<string> StaleUsers(StoreTenant? resource, TenantRecord tenant, ObjectKey cluster) =>
        resource is { Metadata.DeletionTimestamp: null } && cluster.IsClusterOf(resource)
            ? tenant.ManagedUsers.Except([TenantNames.User(resource)])
            : tenant.ManagedUsers;

    async Task<IEnumerable<string>> ConfirmOrphansAsync(
        StoreCluster cluster,
        ObjectKey key,
        TenantRecord tenant,
        CancellationToken cancellation
    )
    {
        V1Secret? ca = null;
        if (TenantUsers.MayBeReplicated(cluster))
        {
            var name = new ObjectKey(cluster.Namespace(), TenantNames.CASecretIn(cluster.Name(), tenant.Name));
            ca = (await api.GetAsync<V1Secret>(name, cancellation)).Value;
            if (ca is null && hosts.Connect(cluster, cancellation) is { } client)
                tenant = (await client.GetAsync(tenant.Name)).Tenant ?? tenant;
            // Without a list, only other sites have had a StoreTenant for the tenant.
            if (TenantUsers.Listed(tenant, cluster, ca) is [])
                return [];
        }

        var (live, error) = await api.GetAsync<StoreTenant>(key, cancellation);
        if (error is { NotFound: true } || await IsNamespaceDeniedAsync(cluster, key.Namespace, cancellation))
            return tenant.ManagedUsers;
        return live switch
        {
            null => [],
            // After a promotion, the StoreTenant may still refer to the previous primary.
            { Metadata.DeletionTimestamp: null } when TenantUsers.MayBeReplicated(cluster) => TenantUsers.Obsolete(
                tenant,
                TenantNames.User(live),
                cluster,
                ca
            ),
            _ => StaleUsers(live, tenant, ObjectKey.Of(cluster)),
        };
    }

    async Task<bool> IsNamespaceDeniedAsync(StoreCluster cluster, string @namespace, CancellationToken cancellation)
    {
        if (TenantPolicy.Allows(cluster, @namespace, labels: null) is { } isAllowed)
            return !isAllowed;
        var (live, _) = await api.GetClusterWideAsync<V1Namespace>(@namespace, cancellation);
        return TenantPolicy.Allows(cluster, @namespace, live?.Metadata.EnsureLabels()) == false;
    }
}
