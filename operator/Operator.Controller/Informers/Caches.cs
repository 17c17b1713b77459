using System.Collections.Concurrent;
using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Controller.KubernetesApi;
using Operator.Controller.Queues;
using Operator.Core.Model;
using Operator.Core.Workload;

namespace Operator.Controller.Informers;

/// <summary>What the operator watches: StoreClusters, and of everything else only what carries its label. Secrets and
/// ConfigMaps are not among them.</summary>
sealed class Caches
{
    readonly List<IReflector> reflectors = [];

    /// <param name="queues">Get what a change concerns.</param>
    /// <param name="networkPolicies">Whether the operator keeps any.</param>
    public Caches(
        KubeApi api,
        IReadOnlyList<string> namespaces,
        WorkQueues queues,
        TimeProvider time,
        ILogger log,
        bool networkPolicies = false
    )
    {
        var quota = CacheQuota.OfProcess();
        // No namespace listed means all of them, with one watch a kind.
        foreach (var scope in namespaces.Count == 0 ? [null] : namespaces.Select(name => (string?)name))
        {
            void Watch<T>(ObjectCache<T> store, WorkQueue queue, string? labels = null)
                where T : class, IKubernetesObject<V1ObjectMeta> =>
                reflectors.Add(new Reflector<T>(api, scope, labels, store, queue.Add, time, log, quota));
            void WatchOwned<T>(ObjectCache<T> store)
                where T : class, IKubernetesObject<V1ObjectMeta> =>
                Watch(store, queues.Clusters, Labels.ManagedByOperator);

            Watch(Clusters, queues.Clusters);
            Watch(Backups, queues.Backups);
            Watch(Schedules, queues.Schedules);
            Watch(Restores, queues.Restores);
            WatchOwned(StatefulSets);
            WatchOwned(Pods);
            WatchOwned(Claims);
            WatchOwned(Services);
            WatchOwned(Budgets);
            Watch(Revisions, queues.Clusters, $"{Labels.ManagedByOperator},{SpecRevisions.Label}=true");
            if (networkPolicies)
                WatchOwned(NetworkPolicies);
        }
    }

    /// <summary>By StoreCluster.</summary>
    public ConcurrentDictionary<ObjectKey, PodDryRun> Trials { get; } = new();

    /// <summary>By StoreCluster: when Kubernetes last said that it would take one more volume claim.</summary>
    public ConcurrentDictionary<ObjectKey, DateTime> AcceptedVolumes { get; } = new();

    public ObjectCache<StoreCluster> Clusters { get; } = new(cluster => ObjectKey.Of(cluster));
    public ObjectCache<StoreBackup> Backups { get; } = new(backup => ObjectKey.Of(backup));
    public ObjectCache<StoreBackupSchedule> Schedules { get; } = new(schedule => ObjectKey.Of(schedule));
    public ObjectCache<StoreRestore> Restores { get; } = new(restore => ObjectKey.Of(restore));
    public ObjectCache<V1StatefulSet> StatefulSets { get; } = new(ByLabel);
    public ObjectCache<V1ControllerRevision> Revisions { get; } = new(ByLabel);
    public ObjectCache<V1Pod> Pods { get; } = new(ByLabel);
    public ObjectCache<V1PersistentVolumeClaim> Claims { get; } = new(ByLabel);
    public ObjectCache<V1Service> Services { get; } = new(ByLabel);
    public ObjectCache<V1PodDisruptionBudget> Budgets { get; } = new(ByLabel);
    public ObjectCache<V1NetworkPolicy> NetworkPolicies { get; } = new(ByLabel);

    public IReadOnlyList<IReflector> Reflectors => reflectors;

    /// <summary>Stores the response to a write, so that the next reconcile sees it before the watch delivers it.
    /// Objects of a kind without a cache are ignored.</summary>
    public ApiResult<T> Update<T>(ApiResult<T> response)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        object[] all =
        [
            Clusters,
            Backups,
            Schedules,
            Restores,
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

    /// <summary>Of the cluster's members: made by a StatefulSet of the member's name, and by the one that is there now
    /// unless the pod is on its way out. Anybody who may make pods can write the labels, and what answers there would
    /// be asked, and told passwords.</summary>
    public IReadOnlyList<V1Pod> MembersPods(ObjectKey cluster) =>
        [
            .. Pods.OwnedBy(cluster)
                .Where(pod =>
                    MemberName.OfPod(cluster.Name, pod.Metadata.Name) is { } member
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

    public IEnumerable<StoreRestore> RestoresOf(ObjectKey cluster) =>
        Restores.All.Where(restore => restore.Namespace() == cluster.Namespace && restore.Spec.Cluster == cluster.Name);

    /// <summary>Objects of a cluster that cannot be read, and why.</summary>
    public IReadOnlyList<string> UnreadableOf(ObjectKey cluster) =>
        [
            .. StatefulSets
                .UnreadableOf(cluster)
                .Concat(Pods.UnreadableOf(cluster))
                .Concat(Claims.UnreadableOf(cluster))
                .Concat(Services.UnreadableOf(cluster))
                .Concat(Budgets.UnreadableOf(cluster))
                .Concat(NetworkPolicies.UnreadableOf(cluster))
                .Where(flaw => ReservedNames.Contains(cluster.Name, flaw.Key.Name))
                .Select(flaw => $"{flaw.Kind} {flaw.Key.Name} cannot be read: {flaw.Why}"),
            .. from reflector in reflectors
            where reflector.Refusal is not null && reflector.Namespace == cluster.Namespace
            select $"objects of kind {reflector.Kind} cannot be read: {reflector.Refusal}",
        ];

    public Task Synced => Task.WhenAll(reflectors.Select(reflector => reflector.Synced));

    /// <summary>Until it is cancelled. Should one watch end before, all do, with what was wrong: an operator that no
    /// longer sees one kind would decide from old objects.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        using var all = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var running = reflectors.Select(reflector => reflector.RunAsync(all.Token)).ToList();
        await Task.WhenAny(running);
        var byItself = !cancellation.IsCancellationRequested;
        await all.CancelAsync();
        await Task.WhenAll(running);
        if (byItself)
            throw new InvalidOperationException("a watch has ended by itself");
    }

    static ObjectKey? ByLabel(IKubernetesObject<V1ObjectMeta> item) =>
        item.GetLabel(Labels.Cluster) is { } cluster ? new ObjectKey(item.Namespace(), cluster) : null;
}
