using k8s.Models;
using Operator.Api;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Operator.Controller.Members;
using Operator.Core.Model;
using Operator.Core.Replication;
using Operator.Core.Tenants;

namespace Operator.Controller.Observers;

/// <summary>Builds the <see cref="TenantView"/> of a StoreTenant.</summary>
sealed class StoreTenantObserver(KubeApi api, Caches caches, TenantHosts hosts, string clusterDomain, TimeProvider time)
{
    public async Task<TenantView> ObserveAsync(StoreTenant tenant, CancellationToken cancellation)
    {
        if (tenant.OtherCluster is not { } otherCluster)
            return await ObserveHostAsync(tenant, cancellation);
        // Observe the target first. The source is fenced before the target is promoted, so in this order the views
        // never show both clusters serving the tenant.
        var other = await ObserveOtherClusterAsync(tenant, otherCluster, cancellation);
        var hasRestore = caches.Restores.All.Any(restore =>
            restore.Status?.IsInProgress == true && caches.TenantOf(restore)?.Uid() == tenant.Uid()
        );
        return await ObserveHostAsync(tenant, cancellation) with { OtherClusterView = other, HasRestore = hasRestore };
    }

    async Task<TenantView> ObserveOtherClusterAsync(
        StoreTenant tenant,
        TenantClusterReference cluster,
        CancellationToken cancellation
    )
    {
        var view = await LocateAsync(tenant, cluster, cancellation);
        // A move that has started must be cleaned up even if the namespace is no longer allowed.
        var isRelevant = view.IsAllowed == true || tenant.Status?.Move is not null;
        if (!view.IsObserved || !isRelevant || !view.Cluster!.Spec.IsAuthRequested)
            return view;
        if (hosts.Connect(view.Cluster, cancellation) is not { } client)
            return Unavailable(view);
        if (view.Stored is null)
        {
            if (await client.Users.IsUnassignedAsync(view.User) is not { } isUnassigned)
                return Unavailable(view);
            view = await AddPrecedingTenantsAsync(view with { HasUnassignedUser = isUnassigned }, cancellation);
        }
        else if (view.Stored.Phase == TenantPhase.Receiving)
        {
            if ((await client.Replication.StatusAsync()).State is not { } state)
                return Unavailable(view);
            view = view with { Link = state.Tenants.FirstOrDefault(link => link.Tenant == tenant.StoreName) };
        }

        return view.Failure is null ? await AddCAAsync(view, cancellation) : view;
    }

    async Task<TenantView> ObserveHostAsync(StoreTenant tenant, CancellationToken cancellation)
    {
        var view = await LocateAsync(tenant, cancellation);
        if (view is { IsAllowed: true, IsStandby: true })
            return await AddObjectsAndCAAsync(view with { Failure = null }, cancellation) with
            {
                Failure = view.Failure,
            };
        if (view is not { IsAllowed: true, Failure: null, Cluster: { } cluster })
            return view;
        // The deletion of a namespace also removes the RoleBinding that lets the operator read its Secrets.
        if (tenant.Metadata.DeletionTimestamp is not null)
            return await AddCAAsync(view, cancellation);
        if (view.Stored?.Users.Contains(view.User) != true && cluster.Spec.IsAuthRequested)
        {
            if (
                hosts.Connect(cluster, cancellation) is not { } client
                || await client.Users.RolesAsync(view.User) is not { } roles
            )
                return Unavailable(view);
            view = view with { UserRoles = roles };
        }

        if (view.Stored is null && cluster.Spec.IsAuthRequested)
            view = await AddPrecedingTenantsAsync(view, cancellation);
        return view.Failure is null ? await AddObjectsAndCAAsync(view, cancellation) : view;
    }

    async Task<TenantView> AddObjectsAndCAAsync(TenantView view, CancellationToken cancellation)
    {
        view = await AddObjectsAsync(view, cancellation);
        if (view.Failure is null)
            view = await AddCAAsync(view, cancellation);
        return view with { HasReadSecrets = view.Failure is null };
    }

    /// <summary>
    /// Finds the cluster, checks the namespace and reads the tenant from the store. The view has no Kubernetes objects.
    /// Use <see cref="TenantHosts"/> to connect to the view's cluster.
    /// </summary>
    public Task<TenantView> LocateAsync(StoreTenant tenant, CancellationToken cancellation) =>
        LocateAsync(tenant, tenant.HostCluster, cancellation);

    async Task<TenantView> LocateAsync(
        StoreTenant tenant,
        TenantClusterReference reference,
        CancellationToken cancellation
    )
    {
        var now = DateTime.UnixEpoch.AddSeconds(time.GetUtcNow().ToUnixTimeSeconds());
        var view = new TenantView(tenant, now, clusterDomain) { ClusterRef = reference };
        var key = ObjectKey.Of(reference);
        if (caches.Clusters.Get(key) is not { } cached)
        {
            // Only the API server can confirm that the cluster does not exist.
            return (await api.GetAsync<StoreCluster>(key, cancellation)).Error is { NotFound: true }
                ? view
                : Unavailable(view, "the operator does not manage it");
        }

        if (cached.Metadata.DeletionTimestamp is not null)
            return view;
        if (hosts.Find(cached) is not { Cluster: var cluster } host)
            return Unavailable(view, "the operator has not observed it yet");
        view = await AddPermissionAsync(view with { Cluster = cluster, Defaults = host.Defaults }, cancellation);
        if (view.Failure is not null || !cluster.Spec.IsAuthRequested)
            return view;
        if (hosts.Connect(cluster, cancellation) is not { } client)
            return cached.IsPrimary
                ? Unavailable(view)
                : Unavailable(
                    view with
                    {
                        IsStandby = true,
                    },
                    "it is not the primary. This StoreTenant becomes ready when the cluster is promoted; if"
                        + " clients need it now and the primary is in this Kubernetes cluster, set"
                        + " spec.clusterRef to the primary"
                );
        var (stored, error) = await client.GetAsync(tenant.StoreName);
        return error is null ? view with { Stored = stored } : Unavailable(view);
    }

    async Task<TenantView> AddPermissionAsync(TenantView view, CancellationToken cancellation)
    {
        var cluster = view.Cluster!;
        var name = view.Tenant.Namespace();
        if (TenantPolicy.Allows(cluster, name, labels: null) is { } isAllowed)
            return view with { IsAllowed = isAllowed };
        var (live, error) = await api.GetClusterWideAsync<V1Namespace>(name, cancellation);
        return live is null
            ? Unreadable(view, $"namespace {name} cannot be read: {error}")
            : view with
            {
                IsAllowed = TenantPolicy.Allows(cluster, name, live.Metadata.EnsureLabels()),
            };
    }

    /// <summary>
    /// Counts the namespace's tenants. Older StoreTenants that have no tenant yet are included, because their
    /// reconciles may be creating one concurrently.
    /// </summary>
    async Task<TenantView> AddPrecedingTenantsAsync(TenantView view, CancellationToken cancellation)
    {
        var tenant = view.Tenant;
        var @namespace = view.Tenant.Namespace();
        if (TenantPolicy.MaxTenants(view.Cluster!, @namespace) is not { } max)
            return view;
        if (
            hosts.Connect(view.Cluster!, cancellation) is not { } client
            || await client.ListNamesAsync(@namespace, max) is not { } stored
        )
            return Unavailable(view);
        bool IsEarlier(StoreTenant other) =>
            other.CreationTimestamp() == tenant.CreationTimestamp()
                ? string.CompareOrdinal(other.Name(), tenant.Name()) < 0
                : other.CreationTimestamp() < tenant.CreationTimestamp();
        var earlier =
            from other in caches.TenantsOf(ObjectKey.Of(view.ClusterRef))
            where other.Namespace() == @namespace && IsEarlier(other)
            select other.StoreName;
        return view with { PrecedingTenants = stored.Union(earlier).Take(max).Count() };
    }

    async Task<TenantView> AddCAAsync(TenantView view, CancellationToken cancellation)
    {
        var key = new ObjectKey(view.ClusterRef.Namespace!, TenantNames.CASecret(view.Tenant, view.ClusterRef));
        var (live, error) = await api.GetAsync<V1Secret>(key, cancellation);
        return error is { NotFound: false }
            ? Unreadable(view, $"Secret {key} cannot be read: {error}")
            : view with
            {
                CASecret = live,
            };
    }

    async Task<TenantView> AddObjectsAsync(TenantView view, CancellationToken cancellation)
    {
        var tenant = view.Tenant;
        string? failure = null;
        async Task<T?> ReadAsync<T>(ObjectKey key)
            where T : class
        {
            var (live, error) = await api.GetAsync<T>(key, cancellation);
            if (error is { NotFound: false })
                failure ??= $"{ResourceKind.Of<T>().Kind} {key} cannot be read: {error}";
            return live;
        }

        var service = new ObjectKey(tenant.Namespace(), TenantNames.Service(tenant));
        var secrets = new List<V1Secret?>();
        foreach (var name in TenantSecrets.NamesOf(tenant.Spec.Secret))
            secrets.Add(await ReadAsync<V1Secret>(new ObjectKey(tenant.Namespace(), name)));
        view = view with
        {
            Service = caches.Services.Get(service) ?? await ReadAsync<V1Service>(service),
            Secrets = [.. secrets.OfType<V1Secret>()],
        };
        return failure is null ? view : Unreadable(view, failure);
    }

    /// <summary>
    /// Marks the cluster as unavailable. The message omits the error, because each change to it would rewrite the
    /// status of every tenant.
    /// </summary>
    static TenantView Unavailable(TenantView view, string cause = "the operator cannot read its tenants") =>
        view with
        {
            Failure = ConditionValue.False(
                TenantReasons.ClusterUnavailable,
                $"StoreCluster {view.ClusterRef} is not available, because {cause}"
            ),
        };

    static TenantView Unreadable(TenantView view, string message) =>
        view with
        {
            Failure = ConditionValue.False(Reason.ObjectUnreadable, message),
        };
}
