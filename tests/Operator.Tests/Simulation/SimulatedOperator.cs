using System.Text.Json;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;
using Operator.Api;
using Operator.Controller.Controllers;
using Operator.Controller.Executors;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Operator.Controller.LeaderElection;
using Operator.Controller.Members;
using Operator.Controller.Metrics;
using Operator.Controller.Observers;
using Operator.Controller.Queues;
using Operator.Core.Model;
using Operator.Core.Network;

namespace Operator.Tests;

/// <summary>Specifies how far an operator's caches lag behind the API server.</summary>
enum WatchMode
{
    /// <summary>Every event is delivered immediately.</summary>
    Immediate,

    /// <summary>
    /// The watch for each resource kind stalls independently for up to <see cref="SimulatedOperator.MaxLag"/>. When the
    /// watch resumes, multiple events for the same object are coalesced.
    /// </summary>
    Lagging,
}

/// <summary>
/// Represents one operator process, which runs the real controllers against the simulated API server and members.
/// Creating a new instance simulates an operator restart.
/// </summary>
sealed class SimulatedOperator : IDisposable
{
    /// <summary>
    /// The maximum watch lag. A test that has waited this long knows that all earlier events have been delivered.
    /// </summary>
    public static readonly TimeSpan MaxLag = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Serializer options that allow any depth, because the API server returns whatever it has stored.
    /// </summary>
    static readonly JsonSerializerOptions UnlimitedDepth = new() { MaxDepth = 10_000 };

    readonly ObjectTable table;
    readonly TimeProvider time;
    readonly Random? random;

    /// <summary>The work queues, which stay empty because the simulation runs no real watches.</summary>
    readonly WorkQueues queues;
    readonly Caches caches;
    readonly MemberPool members;
    readonly LeadershipGuard guard;
    readonly EventRecorder events;
    readonly NamespaceLeaderFilter<StoreCluster> controller;
    readonly FailureStatusWriter failureWriter;
    readonly StoreBackupController backups;
    readonly StoreBackupScheduleController schedules;
    readonly StoreRestoreController restores;
    readonly StoreTenantController tenants;
    readonly Dictionary<ObjectKey, DateTimeOffset> dueTenants = [];
    readonly Dictionary<ObjectKey, DateTimeOffset> dueBackups = [];
    readonly Dictionary<ObjectKey, DateTimeOffset> dueSchedules = [];
    readonly Dictionary<ObjectKey, DateTimeOffset> dueRestores = [];
    readonly Dictionary<ObjectKey, DateTimeOffset> due = [];
    readonly Dictionary<(Type Kind, ObjectKey Key), int> failures = [];
    readonly List<Feed> feeds = [];

    sealed record Feed(string Plural, Action<Change> Handle)
    {
        /// <summary>The labels of the objects that have been delivered to the operator.</summary>
        public Dictionary<ObjectKey, JsonNode?> Delivered { get; } = [];

        public void Deliver(Change change)
        {
            if (change.Deleted)
                Delivered.Remove(change.Key);
            else
                Delivered[change.Key] = change.Object["metadata"]!["labels"];
            Handle(change);
        }

        public int Read { get; set; }

        /// <summary>The time at which this watch last had no undelivered events.</summary>
        public DateTimeOffset LastSyncedAt { get; set; }
    }

    public SimulatedOperator(
        ObjectTable table,
        SimulatedStore store,
        SimulatedTls tls,
        WriteLog writes,
        string image,
        TimeProvider time,
        Random? random,
        PlatformPolicy? platform = null,
        NetworkPolicyPeers? neighbors = null
    )
    {
        (this.table, this.time, this.random) = (table, time, random);
        queues = new WorkQueues(time);
        var log = NullLogger.Instance;
        var api = new KubeApi(new HttpClient(new SimulatedApi(table, writes)), new Uri("http://simulated/"), null);
        caches = new Caches(api, [], queues, time, log);
        Metrics = new ClusterMetrics(caches.Clusters, caches.Schedules, caches.Tenants, time);
        HttpMessageHandler Dial(MemberEndpoint endpoint, Action<string>? onCertificate) =>
            new SimulatedMembers(store, tls, writes, endpoint, onCertificate);
        members = new MemberPool(time, Dial, deadlines: false);
        guard = LeadershipGuard.Open(time, CancellationToken.None);
        events = new EventRecorder(api, "simulated", time, log);
        failureWriter = new FailureStatusWriter(api, guard, time);
        var tokens = new LoginTokens(time);
        var hosts = new TenantHosts(members, tokens, cluster =>
        {
            foreach (var tenant in caches.TenantsOf(cluster))
                Schedule(dueTenants, ObjectKey.Of(tenant), time.GetUtcNow());
        });
        var statuses = new StatusClient(api, caches, guard);
        var (authentication, agents) = (new AuthObserver(api, members, tokens), new AgentClient(Dial));
        var fullBackups = new FullBackupRequester(api, members, agents, authentication, guard, time);
        var holds = new HoldKeeper(api, caches, agents, fullBackups, guard, events, time);
        backups = new StoreBackupController(statuses, caches, agents, fullBackups, holds, time);
        schedules = new StoreBackupScheduleController(api, caches, guard, events, time);
        var tenantObserver = new StoreTenantObserver(api, caches, hosts, "cluster.local", time);
        tenants = new StoreTenantController(
            tenantObserver,
            new TenantExecutor(api, caches, hosts, guard),
            statuses,
            caches,
            events,
            log
        );
        restores = new StoreRestoreController(
            api,
            statuses,
            caches,
            agents,
            fullBackups,
            holds,
            new TenantRewinder(tenantObserver, hosts, caches, guard, time),
            key => Schedule(due, key, time.GetUtcNow()),
            events,
            time
        );
        var leadership = new NamespaceLeadership(api, caches.Clusters, guard, "store-system/store-operator", time);
        var inner = new StoreClusterController(
            new Observer(
                api,
                caches,
                members,
                agents,
                authentication,
                hosts,
                new HandshakeProbe(Dial),
                image,
                time,
                platform ?? new PlatformPolicy(),
                neighbors
            ),
            new CacheRefresher(api, caches),
            new Executor(api, caches, members, authentication, tokens, hosts, events, guard),
            new StatusWriter(statuses, events, log),
            new RevisionWriter(api, caches.Revisions, guard, events),
            tokens,
            events,
            Metrics,
            new RolloutLimiter(maxClusters: 1, time),
            leadership.Own,
            log
        );
        controller = new NamespaceLeaderFilter<StoreCluster>(inner, leadership, caches, events);
        Watch("storeclusters", caches.Clusters);
        Watch("statefulsets", caches.StatefulSets);
        Watch("pods", caches.Pods);
        Watch("persistentvolumeclaims", caches.Claims);
        Watch("services", caches.Services);
        Watch("controllerrevisions", caches.Revisions);
        Watch("poddisruptionbudgets", caches.Budgets);
        Watch("networkpolicies", caches.NetworkPolicies);
        Watch("storebackups", caches.Backups, dueBackups);
        Watch("storebackupschedules", caches.Schedules, dueSchedules);
        Watch("storerestores", caches.Restores, dueRestores);
        Watch("storetenants", caches.Tenants, dueTenants);
        foreach (var feed in feeds)
            ListInitial(feed);
    }

    public ClusterMetrics Metrics { get; }

    public Caches Caches => caches;

    /// <summary>The value of controller_runtime_reconcile_errors_total.</summary>
    public int ReconcileErrors { get; private set; }

    /// <summary>Delivers all pending events, or a random number of them if watches lag.</summary>
    public void Deliver(WatchMode watches)
    {
        foreach (var feed in feeds.Where(feed => !table.StalledWatches.Contains(feed.Plural)))
        {
            if (feed.Read == table.History.Count)
                feed.LastSyncedAt = time.GetUtcNow();
            var late = time.GetUtcNow() - feed.LastSyncedAt >= MaxLag;
            if (watches == WatchMode.Lagging && !late && random!.NextDouble() < 0.8)
                continue;
            Deliver(
                feed,
                watches == WatchMode.Immediate || late
                    ? table.History.Count
                    : feed.Read + random!.Next(table.History.Count - feed.Read + 1)
            );
        }
    }

    /// <summary>Reconciles every object that is due.</summary>
    public void ReconcileDue()
    {
        var now = time.GetUtcNow();
        ReconcileKind(caches.Clusters, controller, due, now);
        ReconcileKind(caches.Backups, backups, dueBackups, now);
        ReconcileKind(caches.Schedules, schedules, dueSchedules, now);
        ReconcileKind(caches.Restores, restores, dueRestores, now);
        ReconcileKind(caches.Tenants, tenants, dueTenants, now);
    }

    /// <summary>
    /// Sends the queued Kubernetes events. Events do not affect the operator's behavior, so they are sent only when a
    /// test requests it.
    /// </summary>
    public void SendEvents()
    {
        using var stop = new CancellationTokenSource();
        var sending = events.RunAsync(stop.Token);
        stop.Cancel();
        sending.GetAwaiter().GetResult();
    }

    /// <summary>Reconciles the due objects of one kind, in the same way as <see cref="ReconcileLoop{T}"/>.</summary>
    void ReconcileKind<T>(
        ObjectCache<T> store,
        IReconciler<T> controller,
        Dictionary<ObjectKey, DateTimeOffset> due,
        DateTimeOffset now
    )
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        foreach (
            var (key, _) in due.Where(pair => pair.Value <= now)
                .OrderBy(pair => pair.Key.ToString(), StringComparer.Ordinal)
                .ToList()
        )
        {
            due.Remove(key);
            if (store.UnreadableAt(key) is { } error)
            {
                failureWriter
                    .WriteAsync<T>(key, Reason.ObjectUnreadable, error.Message, CancellationToken.None)
                    .GetAwaiter()
                    .GetResult();
                continue;
            }

            if (store.Get(key) is not { } item)
            {
                failures.Remove((typeof(T), key));
                controller.Forget(key);
                continue;
            }

            var result = Reconcile(controller, item);
            ReconcileErrors += result.Error is null ? 0 : 1;
            if (result.RequeueAfter is { } again)
                Schedule(due, key, now + again);
            if (result.Error is null)
                failures.Remove((typeof(T), key));
            else
                Schedule(
                    due,
                    key,
                    now
                        + ExponentialBackoff.Delay(
                            failures[(typeof(T), key)] = failures.GetValueOrDefault((typeof(T), key)) + 1
                        )
                );
        }
    }

    static Result Reconcile<T>(IReconciler<T> controller, T item)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        try
        {
            return controller.ReconcileAsync(item, CancellationToken.None).GetAwaiter().GetResult();
        }
        catch (HttpRequestException failure)
        {
            return Result.Fail(new TestError(failure.Message));
        }
    }

    public void Dispose()
    {
        members.Dispose();
        guard.Dispose();
        queues.Dispose();
    }

    void Watch<T>(string plural, ObjectCache<T> store, Dictionary<ObjectKey, DateTimeOffset>? due = null)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        void Handle(Change change)
        {
            using var text = JsonDocument.Parse(change.Object.ToJsonString(UnlimitedDepth), ObjectReader.Documents);
            var read = ObjectReader.Read<T>(text.RootElement);
            if (read.Error is { } error)
            {
                if (change.Deleted)
                    store.Remove(error);
                else
                    store.Reject(error);
                if (error.Cluster is { } cluster)
                    Schedule(due ?? this.due, cluster, time.GetUtcNow());
                return;
            }

            var item = read.Object!;
            if (change.Deleted)
                store.Remove(item);
            else
                store.Upsert(item);
            if (store.OwnerOf(item) is { } owner)
                Schedule(due ?? this.due, owner, time.GetUtcNow());
        }

        feeds.Add(new Feed(plural, Handle));
    }

    /// <summary>Delivers the initial list of objects, as at process start.</summary>
    void ListInitial(Feed feed)
    {
        foreach (var item in table.List(feed.Plural))
        {
            var existing = new Change(table.Version, feed.Plural, ObjectTable.KeyOf(item), item, Deleted: false);
            if (IsSelected(existing))
                feed.Deliver(existing);
        }

        feed.Read = table.History.Count;
    }

    /// <summary>Delivers only the last event of each object, like a watch that fell behind and relisted.</summary>
    void Deliver(Feed feed, int upTo)
    {
        var last = new Dictionary<ObjectKey, Change>();
        for (; feed.Read < upTo; feed.Read++)
        {
            var change = table.History[feed.Read];
            if (change.Plural == feed.Plural && (IsSelected(change) || feed.Delivered.ContainsKey(change.Key)))
                last[change.Key] = change;
        }

        foreach (var change in last.Values.OrderBy(change => change.Version))
            feed.Deliver(IsSelected(change) ? change : ToDeletionIfUnselected(change, feed.Delivered[change.Key]));
    }

    /// <summary>
    /// Converts an update into a deletion if the object no longer matches the label selector, as a real watch does. The
    /// deletion event carries the object's previous labels.
    /// </summary>
    static Change ToDeletionIfUnselected(Change change, JsonNode? labels)
    {
        var before = (JsonObject)change.Object.DeepClone();
        before["metadata"]!["labels"] = labels?.DeepClone();
        return change with { Object = before, Deleted = true };
    }

    static bool IsSelected(Change change) =>
        change.Plural
            is "storeclusters"
                or "storebackups"
                or "storebackupschedules"
                or "storerestores"
                or "storetenants"
        || (string?)(change.Object["metadata"]!["labels"] as JsonObject)?[Labels.ManagedBy] == "store-operator";

    static void Schedule(Dictionary<ObjectKey, DateTimeOffset> due, ObjectKey key, DateTimeOffset at)
    {
        if (!due.TryGetValue(key, out var existing) || at < existing)
            due[key] = at;
    }
}
