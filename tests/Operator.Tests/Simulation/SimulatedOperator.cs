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

/// <summary>How far behind the truth an operator's caches are.</summary>
enum Watches
{
    /// <summary>Every event at once.</summary>
    Prompt,

    /// <summary>Each kind for itself stands still for a while (<see cref="SimulatedOperator.LagsAtMost"/>), and then
    /// has several events of one object as one.</summary>
    Lagging,
}

/// <summary>One process of the operator: the real controller over the simulated API server and members. A new instance
/// is a restarted process.</summary>
sealed class SimulatedOperator : IDisposable
{
    /// <summary>So that who waits for a world at rest need not fear that its last event has yet to arrive.</summary>
    public static readonly TimeSpan LagsAtMost = TimeSpan.FromSeconds(30);

    /// <summary>An API server writes whatever it stores.</summary>
    static readonly JsonSerializerOptions Deep = new() { MaxDepth = 10_000 };

    readonly ObjectTable table;
    readonly TimeProvider time;
    readonly Random? chance;

    /// <summary>Nothing comes into them, as nothing is watched here.</summary>
    readonly WorkQueues queues;
    readonly Caches caches;
    readonly MemberClient members;
    readonly Fence fence;
    readonly EventRecorder events;
    readonly NamespaceLeaderFilter<StoreCluster> controller;
    readonly FailureStatusWriter notice;
    readonly StoreBackupController backups;
    readonly StoreBackupScheduleController schedules;
    readonly StoreRestoreController restores;
    readonly Dictionary<ObjectKey, DateTimeOffset> dueBackups = [];
    readonly Dictionary<ObjectKey, DateTimeOffset> dueSchedules = [];
    readonly Dictionary<ObjectKey, DateTimeOffset> dueRestores = [];
    readonly Dictionary<ObjectKey, DateTimeOffset> due = [];
    readonly Dictionary<(Type Kind, ObjectKey Key), int> failures = [];
    readonly List<Feed> feeds = [];

    sealed record Feed(string Plural, Action<Change> Take)
    {
        /// <summary>The labels of those that the operator has been shown.</summary>
        public Dictionary<ObjectKey, JsonNode?> Shown { get; } = [];

        public void Show(Change change)
        {
            if (change.Deleted)
                Shown.Remove(change.Key);
            else
                Shown[change.Key] = change.Object["metadata"]!["labels"];
            Take(change);
        }

        public int Read { get; set; }

        /// <summary>When everything was last read.</summary>
        public DateTimeOffset CurrentAt { get; set; }
    }

    public SimulatedOperator(
        ObjectTable table,
        SimulatedStore store,
        SimulatedTls tls,
        WriteLog writes,
        string image,
        TimeProvider time,
        Random? chance,
        PlatformPolicy? platform = null,
        NetworkPolicyPeers? neighbours = null
    )
    {
        (this.table, this.time, this.chance) = (table, time, chance);
        queues = new WorkQueues(time);
        var log = NullLogger.Instance;
        var api = new KubeApi(new HttpClient(new SimulatedApi(table, writes)), new Uri("http://simulated/"), null);
        caches = new Caches(api, [], queues, time, log);
        Metrics = new ClusterMetrics(caches.Clusters, caches.Schedules);
        HttpMessageHandler Dial(MemberEndpoint endpoint, Action<string>? shown) =>
            new SimulatedMembers(store, tls, writes, endpoint, shown);
        members = new MemberClient(time, Dial, deadlines: false);
        fence = Fence.Open(time, CancellationToken.None);
        events = new EventRecorder(api, "simulated", time, log);
        notice = new FailureStatusWriter(api, fence, time);
        var tokens = new LoginTokens(time);
        var statuses = new StatusClient(api, caches, fence);
        var (authentication, agents) = (new AuthObserver(api, members, tokens), new AgentClient(Dial));
        var fulls = new FullBackupRequester(api, members, agents, authentication, fence, time);
        backups = new StoreBackupController(statuses, caches, agents, fulls, time);
        schedules = new StoreBackupScheduleController(api, caches, fence, events, time);
        restores = new StoreRestoreController(
            statuses,
            caches,
            agents,
            fulls,
            key => Schedule(due, key, time.GetUtcNow()),
            events,
            time
        );
        var leadership = new NamespaceLeadership(api, caches.Clusters, fence, "store-system/store-operator", time);
        var inner = new StoreClusterController(
            new Observer(
                api,
                caches,
                members,
                agents,
                authentication,
                new HandshakeProbe(Dial),
                image,
                time,
                platform ?? new PlatformPolicy(),
                neighbours
            ),
            new Executor(api, caches, members, authentication, tokens, events, fence),
            new StatusWriter(statuses, events, log),
            new RevisionWriter(api, caches.Revisions, fence, events),
            tokens,
            events,
            Metrics,
            new RolloutLimiter(maxClusters: 1, time),
            leadership.Own,
            log
        );
        controller = new NamespaceLeaderFilter<StoreCluster>(inner, leadership, events);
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
        foreach (var feed in feeds)
            Begin(feed);
    }

    public ClusterMetrics Metrics { get; }

    public Caches Caches => caches;

    /// <summary>Events up to now, or as many as the watches happen to give.</summary>
    public void Deliver(Watches watches)
    {
        foreach (var feed in feeds)
        {
            if (feed.Read == table.History.Count)
                feed.CurrentAt = time.GetUtcNow();
            var late = time.GetUtcNow() - feed.CurrentAt >= LagsAtMost;
            if (watches == Watches.Lagging && !late && chance!.NextDouble() < 0.8)
                continue;
            Deliver(
                feed,
                watches == Watches.Prompt || late
                    ? table.History.Count
                    : feed.Read + chance!.Next(table.History.Count - feed.Read + 1)
            );
        }
    }

    /// <summary>Has the controllers look at everything that is due.</summary>
    public void Work()
    {
        var now = time.GetUtcNow();
        WorkOn(caches.Clusters, controller, due, now);
        WorkOn(caches.Backups, backups, dueBackups, now);
        WorkOn(caches.Schedules, schedules, dueSchedules, now);
        WorkOn(caches.Restores, restores, dueRestores, now);
    }

    /// <summary>Those that wait to be sent. They are no part of the conduct of an operator, so nobody does it
    /// otherwise.</summary>
    public void SendEvents()
    {
        using var stop = new CancellationTokenSource();
        var sending = events.RunAsync(stop.Token);
        stop.Cancel();
        sending.GetAwaiter().GetResult();
    }

    /// <summary>As <see cref="ReconcileLoop{T}"/> does.</summary>
    void WorkOn<T>(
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
            if (store.UnreadableAt(key) is { } flaw)
            {
                notice
                    .WriteAsync<T>(key, Reason.ObjectUnreadable, flaw.Why, CancellationToken.None)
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
            if (result.Again is { } again)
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
        fence.Dispose();
        queues.Dispose();
    }

    void Watch<T>(string plural, ObjectCache<T> store, Dictionary<ObjectKey, DateTimeOffset>? due = null)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        void Take(Change change)
        {
            using var text = JsonDocument.Parse(change.Object.ToJsonString(Deep), ObjectReader.Documents);
            var read = ObjectReader.Read<T>(text.RootElement);
            if (read.Flaw is { } flaw)
            {
                if (change.Deleted)
                    store.Remove(flaw);
                else
                    store.Reject(flaw);
                if (flaw.Cluster is { } concerned)
                    Schedule(due ?? this.due, concerned, time.GetUtcNow());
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

        feeds.Add(new Feed(plural, Take));
    }

    /// <summary>A process begins with everything that is there now.</summary>
    void Begin(Feed feed)
    {
        foreach (var item in table.List(feed.Plural))
        {
            var there = new Change(table.Version, feed.Plural, ObjectTable.KeyOf(item), item, Deleted: false);
            if (IsSelected(there))
                feed.Show(there);
        }

        feed.Read = table.History.Count;
    }

    /// <summary>Of several events of one object, the last: so a watch that fell behind and lists again sees
    /// it.</summary>
    void Deliver(Feed feed, int upTo)
    {
        var last = new Dictionary<ObjectKey, Change>();
        for (; feed.Read < upTo; feed.Read++)
        {
            var change = table.History[feed.Read];
            if (change.Plural == feed.Plural && (IsSelected(change) || feed.Shown.ContainsKey(change.Key)))
                last[change.Key] = change;
        }

        foreach (var change in last.Values.OrderBy(change => change.Version))
            feed.Show(IsSelected(change) ? change : Unselected(change, feed.Shown[change.Key]));
    }

    /// <summary>Whoever watches by a label hears of an object that has lost it as of one that was deleted, as it was
    /// before.</summary>
    static Change Unselected(Change change, JsonNode? labels)
    {
        var before = (JsonObject)change.Object.DeepClone();
        before["metadata"]!["labels"] = labels?.DeepClone();
        return change with { Object = before, Deleted = true };
    }

    static bool IsSelected(Change change) =>
        change.Plural is "storeclusters" or "storebackups" or "storebackupschedules" or "storerestores"
        || (string?)(change.Object["metadata"]!["labels"] as JsonObject)?[Labels.ManagedBy] == "store-operator";

    static void Schedule(Dictionary<ObjectKey, DateTimeOffset> due, ObjectKey key, DateTimeOffset at)
    {
        if (!due.TryGetValue(key, out var there) || at < there)
            due[key] = at;
    }
}
