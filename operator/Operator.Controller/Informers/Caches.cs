using System.Collections.Concurrent;
using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Controller.KubernetesApi;
using Operator.Controller.Queues;
using Operator.Core.Model;
using Operator.Core.Restore;
using Operator.Core.Workload;

namespace Operator.Controller.Informers;

/// <summary>
/// The informer caches. They contain all of the operator's custom resources, and the built-in objects that carry the
/// operator's label. Secrets and ConfigMaps are not cached.
/// </summary>
sealed class Caches
{
    readonly List<IReflector> reflectors = [];

    /// <summary>Creates the caches and the reflectors that fill them.</summary>
    /// <param name="queues">The queues that receive the key of each object that is affected by a change.</param>
    /// <param name="networkPolicies">Whether the operator manages NetworkPolicies.</param>
    public Caches(
        KubeApi api,
        IReadOnlyList<string> namespaces,
        WorkQueues queues,
        TimeProvider time,
        ILogger log,
        bool networkPolicies = false
    )
    {
        var quota = CacheQuota.FromProcessMemory();
        // An empty list means all namespaces, with a single watch per kind.
        foreach (var scope in namespaces.Count == 0 ? [null] : namespaces.Select(name => (string?)name))
        {
            void Watch<T>(ObjectCache<T> store, WorkQueue queue, string? labels = null)
                where T : class, IKubernetesObject<V1ObjectMeta> =>
                reflectors.Add(new Reflector<T>(api, scope, labels, store, queue.Add, time, log, quota));
            void WatchOwned<T>(ObjectCache<T> store)
                where T : class, IKubernetesObject<V1ObjectMeta> =>
                Watch(store, queues.Clusters, Labels.ManagedByOperator);

            reflectors.Add(new Reflector<StoreCluster>(api, scope, null, Clusters, ClusterChanged, time, log, quota));
            Watch(Backups, queues.Backups);
            Watch(Schedules, queues.Schedules);
            Watch(Restores, queues.Restores);
            Watch(Tenants, queues.Tenants);
            WatchOwned(StatefulSets);
            WatchOwned(Pods);
            WatchOwned(Claims);
            WatchOwned(Services);
            WatchOwned(Budgets);
            Watch(Revisions, queues.Clusters, $"{Labels.ManagedByOperator},{SpecRevisions.Label}=true");
            if (networkPolicies)
                WatchOwned(NetworkPolicies);
        }

        // The backups and restores of a deleted cluster must lose their finalizers.
        void ClusterChanged(ObjectKey key)
        {
            queues.Clusters.Add(key);
            if (Clusters.Get(key) is not null)
                return;
            foreach (
                var backup in Backups.All.Where(each =>
                    each.Namespace() == key.Namespace && each.Spec.Cluster == key.Name
                )
            )
                queues.Backups.Add(ObjectKey.Of(backup));
            foreach (var restore in RestoresOf(key))
                queues.Restores.Add(ObjectKey.Of(restore));
        }
    }

    /// <summary>The result of the latest pod dry run, by StoreCluster.</summary>
    public ConcurrentDictionary<ObjectKey, PodDryRun> PodDryRuns { get; } = new();

    public ObjectCache<StoreCluster> Clusters { get; } = new(cluster => ObjectKey.Of(cluster));
    public ObjectCache<StoreBackup> Backups { get; } = new(backup => ObjectKey.Of(backup));
    public ObjectCache<StoreBackupSchedule> Schedules { get; } = new(schedule => ObjectKey.Of(schedule));
    public ObjectCache<StoreRestore> Restores { get; } = new(restore => ObjectKey.Of(restore));
    public ObjectCache<StoreTenant> Tenants { get; } = new(tenant => ObjectKey.Of(tenant));
    public ObjectCache<V1StatefulSet> StatefulSets { get; } = new(ByLabel);
    public ObjectCache<V1ControllerRevision> Revisions { get; } = new(ByLabel);
    public ObjectCache<V1Pod> Pods { get; } = new(ByLabel);
    public ObjectCache<V1PersistentVolumeClaim> Claims { get; } = new(ByLabel);
    public ObjectCache<V1Service> Services { get; } = new(ByLabel);
    public ObjectCache<V1PodDisruptionBudget> Budgets { get; } = new(ByLabel);
    public ObjectCache<V1NetworkPolicy> NetworkPolicies { get; } = new(ByLabel);

    public IReadOnlyList<IReflector> Reflectors => reflectors;

    /// <summary>
    /// Caches the response to a write, so that the next reconcile sees the change even before the watch delivers it.
    /// Objects of a kind that is not cached are ignored.
    /// </summary>
    public ApiResult<T> Update<T>(ApiResult<T> response)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        object[] all =
        [
            Clusters,
            Backups,
            Schedules,
            Restores,
            Tenants,
            StatefulSets,
            Revisions,
            Pods,
            Claims,
            Services,
            Budgets,
            NetworkPolicies,
        ];
        if (response.Value is { } item)
            all.OfType<ObjectCache<T>>().SingleOrDefault()?.Upsert(item);
        return response;
    }

    /// <summary>
    /// Returns the pods of the cluster's members. A pod is included only if it is controlled by a StatefulSet that has
    /// the member's name. Unless the pod is terminating, its controller must also be the current StatefulSet with that
    /// name. Labels are not sufficient, because any user who can create pods could set them and would then receive the
    /// operator's requests and passwords.
    /// </summary>
    public IReadOnlyList<V1Pod> MemberPods(ObjectKey cluster) =>
        [
            .. Pods.OwnedBy(cluster)
                .Where(pod =>
                    MemberName.FromPodName(cluster.Name, pod.Metadata.Name) is { } member
                    && pod.Metadata.OwnerReferences?.FirstOrDefault(owner => owner.Controller == true)
                        is { Kind: "StatefulSet" } owner
                    && owner.Name == member.ToString()
                    && (
                        pod.Metadata.DeletionTimestamp is not null
                        || StatefulSets.Get(new ObjectKey(cluster.Namespace, owner.Name)) is not { } set
                        || set.Metadata.Uid == owner.Uid
                    )
                ),
        ];

    /// <summary>Returns the StatefulSets with the cluster's label, except for those of backup agents.</summary>
    public IReadOnlyList<V1StatefulSet> MemberSets(ObjectKey cluster) =>
        [.. StatefulSets.OwnedBy(cluster).Where(set => MemberName.FromAgentName(cluster.Name, set.Name()) is null)];

    public IReadOnlyList<SeparateAgent> SeparateAgents(ObjectKey cluster) =>
        [
            .. from set in StatefulSets.OwnedBy(cluster)
            let member = MemberName.FromAgentName(cluster.Name, set.Name())
            where member is not null
            orderby member
            let pod = Pods.Get(cluster with { Name = member!.Value.AgentPod })
            select new SeparateAgent(member!.Value, set, pod?.GetController()?.Uid == set.Uid() ? pod : null),
        ];

    /// <summary>
    /// Returns the pods of the members, followed by those of the separate backup agents that the cluster owns.
    /// </summary>
    public IReadOnlyList<V1Pod> MemberAndAgentPods(ObjectKey cluster) =>
        [
            .. MemberPods(cluster),
            .. SeparateAgents(cluster)
                .Where(agent =>
                    agent.StatefulSet.GetController() is { } owner && owner.Uid == Clusters.Get(cluster)?.Uid()
                )
                .Select(agent => agent.Pod)
                .OfType<V1Pod>(),
        ];

    /// <summary>Returns a cluster's restores. Deleting one cancels it, even while its finalizer remains.</summary>
    public IEnumerable<StoreRestore> RestoresOf(ObjectKey cluster) =>
        Restores.All.Where(restore =>
            restore.Namespace() == cluster.Namespace
            && restore.Spec.Cluster == cluster.Name
            && restore.Metadata.DeletionTimestamp is null
        );

    public V1Pod? SourceCheckOf(ObjectKey cluster, string? restoreUid) =>
        restoreUid is null ? null : Pods.Get(new(cluster.Namespace, SourceCheck.PodName(restoreUid)));

    public IEnumerable<StoreTenant> TenantsOf(ObjectKey cluster) => Tenants.All.Where(cluster.IsClusterOf);

    /// <summary>Returns the StoreTenant that a restore references, or <c>null</c> if there is none.</summary>
    public StoreTenant? TenantOf(StoreRestore restore) =>
        restore.Spec.TenantRef is { } tenant ? Tenants.Get(new ObjectKey(restore.Namespace(), tenant.Name)) : null;

    /// <summary>Returns a message for each of the cluster's objects that cannot be read.</summary>
    public IReadOnlyList<string> UnreadableOf(ObjectKey cluster) =>
        [
            .. StatefulSets
                .UnreadableOf(cluster)
                .Concat(Pods.UnreadableOf(cluster))
                .Concat(Claims.UnreadableOf(cluster))
                .Concat(Services.UnreadableOf(cluster))
                .Concat(Budgets.UnreadableOf(cluster))
                .Concat(NetworkPolicies.UnreadableOf(cluster))
                .Where(unreadable => ReservedNames.Contains(cluster.Name, unreadable.Key.Name))
                .Select(unreadable => $"{unreadable.Kind} {unreadable.Key.Name} cannot be read: {unreadable.Message}"),
            .. from reflector in reflectors
            where reflector.AccessError is not null && reflector.Namespace == cluster.Namespace
            select $"objects of kind {reflector.Kind} cannot be read: {reflector.AccessError}",
        ];

    public Task Synced => Task.WhenAll(reflectors.Select(reflector => reflector.Synced));

    /// <summary>
    /// Runs all reflectors until canceled. If one reflector fails, this method stops the others and throws the error.
    /// The operator would otherwise keep acting on a stale cache.
    /// </summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        using var all = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var running = reflectors.Select(reflector => reflector.RunAsync(all.Token)).ToList();
        await Task.WhenAny(running);
        var stoppedEarly = !cancellation.IsCancellationRequested;
        await all.CancelAsync();
        await Task.WhenAll(running);
        if (stoppedEarly)
            throw new InvalidOperationException("a watch stopped unexpectedly");
    }

    static ObjectKey? ByLabel(IKubernetesObject<V1ObjectMeta> item) =>
        item.GetLabel(Labels.Cluster) is { } cluster ? new ObjectKey(item.Namespace(), cluster) : null;
}
