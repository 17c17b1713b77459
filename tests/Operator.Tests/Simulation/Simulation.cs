using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using k8s;
using Microsoft.Extensions.Time.Testing;
using Operator.Api;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Operator.Controller.Metrics;
using Operator.Core.Model;
using Operator.Core.Network;
using Xunit;

namespace Operator.Tests;

/// <summary>A Kubernetes with a store in it and the operator at work on it, in one thread and on virtual time. With a
/// seed, who leads, how long things take and what watches deliver is thrown; without one it is always the
/// same.</summary>
sealed class Simulation : IDisposable
{
    public const string Namespace = "shop";
    public const string Image = "localhost/store:dev";
    readonly FakeTimeProvider time;
    readonly ObjectTable table;
    readonly Random? chance;
    readonly List<SimulatedOperator> operators = [];

    /// <summary>StoreClusters as last read: who waits for one looks at every turn.</summary>
    readonly Dictionary<string, (JsonObject Stored, StoreCluster Cluster)> read = new(StringComparer.Ordinal);
    readonly Watches watches;
    readonly TimeSpan tick;
    readonly PlatformPolicy? platform;
    readonly NetworkPolicyPeers? neighbours;

    /// <param name="tick">How long everybody waits between two turns; a fifth of a second when absent.</param>
    /// <param name="begin">When it begins; some day when absent.</param>
    /// <param name="network">The first half of pods' addresses.</param>
    /// <param name="platform">The operator's flags; no restrictions when null.</param>
    /// <param name="neighbours">Whom NetworkPolicies let in; there are none when null.</param>
    public Simulation(
        int? seed = null,
        Watches watches = Watches.Prompt,
        int operators = 1,
        TimeSpan? tick = null,
        DateTimeOffset? begin = null,
        string network = "10.1",
        PlatformPolicy? platform = null,
        NetworkPolicyPeers? neighbours = null
    )
    {
        (this.platform, this.neighbours) = (platform, neighbours);
        time = new FakeTimeProvider(begin ?? new DateTimeOffset(2026, 11, 23, 10, 0, 0, TimeSpan.Zero));
        this.tick = tick ?? TimeSpan.FromMilliseconds(200);
        chance = seed is { } given ? new Random(given) : null;
        this.watches = watches;
        table = new ObjectTable(time);
        Store = new SimulatedStore(time, chance);
        Tls = new SimulatedTls(table, Store, time);
        Kubernetes = new SimulatedKubernetes(table, Store, time, chance) { Network = network };
        Conduct = new OperatorConduct(this, time);
        Writes.Watcher = Conduct.Watch;
        for (var number = 0; number < operators; number++)
            this.operators.Add(NewOperator());
    }

    /// <summary>Of operators that are started from now on.</summary>
    public string DefaultImage { get; set; } = Image;

    public WriteLog Writes { get; } = new();

    public SimulatedStore Store { get; }

    public SimulatedKubernetes Kubernetes { get; }

    public SimulatedTls Tls { get; }

    /// <summary>Null while it is not installed.</summary>
    public SimulatedCertManager? CertManager { get; private set; }

    public ObjectTable Table => table;

    public DateTimeOffset Now => time.GetUtcNow();

    /// <summary>How often the operator died.</summary>
    public int Crashes { get; private set; }

    public static ObjectKey Key(string name) => new(Namespace, name);

    /// <summary>What operators tell people arrives.</summary>
    public void SendEvents() => operators.ForEach(one => one.SendEvents());

    /// <summary>Those of the first operator.</summary>
    public ClusterMetrics Metrics => operators[0].Metrics;

    /// <summary>Those of the first operator, up to date.</summary>
    public Caches CachesOfOperator()
    {
        operators[0].Deliver(Watches.Prompt);
        return operators[0].Caches;
    }

    /// <summary>What operators did that they must not do, whatever is wanted.</summary>
    public OperatorConduct Conduct { get; }

    /// <summary>kubectl apply: makes the StoreCluster or changes its spec.</summary>
    public void Apply(string name, StoreClusterSpec spec) =>
        Apply(name, JsonNode.Parse(KubernetesJson.Serialize(spec))!);

    /// <param name="wanted">With the schema's defaults filled in.</param>
    public void Apply(string name, JsonNode wanted)
    {
        if (table.Get("storeclusters", Key(name)) is { } there)
        {
            var changed = (JsonObject)there.DeepClone();
            changed["spec"] = wanted.DeepClone();
            table.Put("storeclusters", changed);
            return;
        }

        table.Create(
            "storeclusters",
            new JsonObject
            {
                ["apiVersion"] = StoreCluster.ApiVersionText,
                ["kind"] = StoreCluster.KindText,
                ["metadata"] = new JsonObject { ["name"] = name, ["namespace"] = Namespace },
                ["spec"] = wanted.DeepClone(),
            }
        );
    }

    public void InstallCertManager()
    {
        table.Unknown.Remove("certificates");
        CertManager = new SimulatedCertManager(table, time);
    }

    /// <summary>Has a backup taken.</summary>
    public void Backup(string name, string cluster) =>
        table.Create(
            "storebackups",
            new JsonObject
            {
                ["apiVersion"] = StoreCluster.ApiVersionText,
                ["kind"] = "StoreBackup",
                ["metadata"] = new JsonObject { ["name"] = name, ["namespace"] = Namespace },
                ["spec"] = new JsonObject { ["clusterRef"] = new JsonObject { ["name"] = cluster } },
            }
        );

    /// <summary>Has backups taken at the times of a cron expression.</summary>
    public void Schedule(string name, string cluster, string cron, int succeeded) =>
        table.Create(
            "storebackupschedules",
            new JsonObject
            {
                ["apiVersion"] = StoreCluster.ApiVersionText,
                ["kind"] = StoreBackupSchedule.KindText,
                ["metadata"] = new JsonObject { ["name"] = name, ["namespace"] = Namespace },
                ["spec"] = new JsonObject
                {
                    ["clusterRef"] = new JsonObject { ["name"] = cluster },
                    ["schedule"] = cron,
                    ["historyLimit"] = new JsonObject { ["succeeded"] = succeeded },
                },
            }
        );

    /// <summary>Asks to take a cluster back; with the words of its status it is confirmed later.</summary>
    public void Restore(string name, StoreRestoreSpec spec) =>
        table.Create(
            "storerestores",
            new JsonObject
            {
                ["apiVersion"] = StoreCluster.ApiVersionText,
                ["kind"] = StoreRestore.KindText,
                ["metadata"] = new JsonObject { ["name"] = name, ["namespace"] = Namespace },
                ["spec"] = JsonNode.Parse(KubernetesJson.Serialize(spec)),
            }
        );

    /// <summary>Asks to go on with what one member has; <see cref="StoreRestoreSpec.Best"/> leaves it to the operator
    /// which.</summary>
    public void Repair(string name, string cluster, string member) =>
        Restore(
            name,
            new StoreRestoreSpec
            {
                ClusterRef = new ClusterReference { Name = cluster },
                Member = member,
            }
        );

    public void Confirm(string name, string words)
    {
        var changed = (JsonObject)table.Get("storerestores", Key(name))!.DeepClone();
        changed["spec"]!["confirm"] = words;
        table.Put("storerestores", changed);
    }

    public StoreRestore Restore(string name) =>
        KubernetesJson.Deserialize<StoreRestore>(table.Get("storerestores", Key(name))!.ToJsonString());

    public void RunUntilRestore(string name, string phase) =>
        RunUntil(
            () => Restore(name).Status?.Phase == phase,
            TimeSpan.FromMinutes(10),
            () => $"{Restore(name).Status}\n{Describe(Restore(name).Spec.Cluster)}"
        );

    public StoreBackup Backup(string name) =>
        KubernetesJson.Deserialize<StoreBackup>(table.Get("storebackups", Key(name))!.ToJsonString());

    public void Delete(string plural, string name) => table.Delete(plural, Key(name));

    public void Delete(string plural, string @namespace, string name) =>
        table.Delete(plural, new ObjectKey(@namespace, name));

    /// <summary>A member's disk is gone; runs until another member has taken its place.</summary>
    public void LoseDisk(string cluster, int member, int successor)
    {
        Conduct.Disturbed();
        Delete("persistentvolumeclaims", $"data-{cluster}-{member}-0");
        Delete("pods", $"{cluster}-{member}-0");
        RunUntil(
            () => Cluster(cluster).Status is { ReadyReplicas: 3, Operation: null } && Has($"{cluster}-{successor}"),
            TimeSpan.FromMinutes(5),
            () => Describe(cluster)
        );
    }

    /// <summary>kubectl delete storecluster --cascade=orphan: what it owned stays and has no owner.</summary>
    public void DeleteAlone(string name)
    {
        var uid = (string)table.Get("storeclusters", Key(name))!["metadata"]!["uid"]!;
        foreach (var (plural, item) in table.All)
        {
            if (
                (item["metadata"]!["ownerReferences"] as JsonArray)?.Any(owner => (string)owner!["uid"]! == uid) != true
            )
                continue;
            var orphan = (JsonObject)item.DeepClone();
            orphan["metadata"]!.AsObject().Remove("ownerReferences");
            table.Put(plural, orphan);
        }

        table.Delete("storeclusters", Key(name));
    }

    /// <summary>velero restore, into a namespace where nothing is left: every object is made again from its name,
    /// labels, annotations and spec, without owner and
    /// status, and volumes hold what they held.</summary>
    /// <param name="filled">False when a file-system backup fills them later: until then no claim has one.</param>
    /// <param name="from">The namespace that it was saved in, if that was another one.</param>
    public void RestoreAllByVelero(bool filled = true, string? from = null)
    {
        var saved = table.All.Where(item => item.Plural is not ("events" or "nodes" or "persistentvolumes")).ToList();
        foreach (var (plural, item) in saved)
            Kubernetes.Forget(plural, item);
        if (from is not null)
            saved = BringFrom(from, saved);
        foreach (var (plural, item) in saved.OrderBy(item => item.Plural is "storeclusters"))
        {
            var metadata = item["metadata"]!.AsObject();
            var again = new JsonObject
            {
                ["metadata"] = new JsonObject(
                    metadata
                        .Where(field => field.Key is "name" or "namespace" or "labels" or "annotations")
                        .Select(field => KeyValuePair.Create(field.Key, field.Value?.DeepClone()))
                ),
            };
            foreach (var (field, value) in item.Where(field => field.Key is not ("metadata" or "status")))
                again[field] = value?.DeepClone();
            // It is bound again.
            if (plural == "persistentvolumeclaims")
                again["status"] = filled ? item["status"]?.DeepClone() : new JsonObject { ["phase"] = "Pending" };
            if (plural == "pods")
                continue;
            var made = table.Create(plural, again);
            if (plural == "persistentvolumeclaims")
                Store.MoveDisk((string)metadata["uid"]!, (string)made["metadata"]!["uid"]!);
        }
    }

    /// <summary>As if all had been in that namespace: what is in objects, and on disks, has addresses there.</summary>
    List<(string Plural, JsonObject Object)> BringFrom(string former, List<(string Plural, JsonObject Object)> saved)
    {
        string Renamed(string text) => text.Replace($".{Namespace}.svc", $".{former}.svc", StringComparison.Ordinal);
        foreach (var member in Store.Groups.SelectMany(group => group.Members))
            member.PeerUrl = Renamed(member.PeerUrl);
        return
        [
            .. saved.Select(item => (item.Plural, (JsonObject)JsonNode.Parse(Renamed(item.Object.ToJsonString()))!)),
        ];
    }

    /// <summary>Every claim that waits for a volume gets one.</summary>
    public void BindVolumes()
    {
        foreach (var claim in table.List("persistentvolumeclaims"))
        {
            if ((string?)claim["status"]?["phase"] != "Pending")
                continue;
            var bound = (JsonObject)claim.DeepClone();
            bound["status"]!["phase"] = "Bound";
            table.Put("persistentvolumeclaims", bound);
        }
    }

    public StoreCluster Cluster(string name)
    {
        var stored = table.Get("storeclusters", Key(name))!;
        if (read.TryGetValue(name, out var before) && before.Stored == stored)
            return before.Cluster;
        var cluster = KubernetesJson.Deserialize<StoreCluster>(stored.ToJsonString());
        read[name] = (stored, cluster);
        return cluster;
    }

    /// <summary>Whether this member's StatefulSet exists.</summary>
    public bool Has(string member) => table.Get("statefulsets", Key(member)) is not null;

    /// <summary>Ready for the spec as it is now, with nothing under way.</summary>
    public bool IsSettled(string name)
    {
        var cluster = Cluster(name);
        return cluster.Status is { Operation: null, Blocked: null } status
            && Says(status, ConditionTypes.Ready, "True")
            && IsReconciled(name)
            && ReasonOf(name) == Reason.MembersReady;
    }

    /// <summary>Helm and Flux would stop waiting and report success.</summary>
    public bool IsReconciled(string name) =>
        Cluster(name).Status?.ObservedGeneration == Cluster(name).Metadata.Generation
        && Condition(name, ConditionTypes.Reconciling) is null
        && Condition(name, ConditionTypes.Stalled) is null;

    public k8s.Models.V1Condition? Condition(string name, string type) =>
        Conditions.Find(Cluster(name).Status?.Conditions, type);

    /// <summary>The reason of Ready.</summary>
    public Reason ReasonOf(string name) => Reasons.Of(Condition(name, ConditionTypes.Ready));

    public bool Says(string name, string type, string wanted) =>
        Cluster(name).Status is { } status && Says(status, type, wanted);

    static bool Says(StoreClusterStatus status, string type, string wanted) =>
        status.Conditions?.Any(condition => condition.Type == type && condition.Status == wanted) == true;

    public void RunUntil(Func<bool> reached, TimeSpan limit, Func<string> state)
    {
        var deadline = time.GetUtcNow() + limit;
        while (!reached())
        {
            if (time.GetUtcNow() >= deadline)
                Assert.Fail($"not within {limit.TotalSeconds:0} s of virtual time: {state()}");
            Tick(tick);
        }

        RequireNoHarm();
    }

    /// <summary>Applies it with backups to a bucket, and runs until there is one.</summary>
    public void ApplyBackedUp(string name, StoreClusterSpec spec)
    {
        Store.Backups.Buckets.Add("backups");
        Apply(name, Scenario.BackedUp(spec, "backups"));
        RunUntilBackedUp(name);
    }

    public void RunUntilBackedUp(string name, int minutes = 5) =>
        RunUntil(
            () => IsSettled(name) && Says(name, ConditionTypes.BackupReady, "True"),
            TimeSpan.FromMinutes(minutes),
            () => Describe(name)
        );

    public void RunUntilSettled(string name, int minutes = 10) =>
        RunUntil(() => IsSettled(name), TimeSpan.FromMinutes(minutes), () => Describe(name));

    public void Run(TimeSpan duration)
    {
        for (var end = time.GetUtcNow() + duration; time.GetUtcNow() < end; )
            Tick(tick);
        RequireNoHarm();
    }

    /// <summary>One turn for everybody, up to this moment.</summary>
    public void RunTo(DateTimeOffset moment)
    {
        if (moment > time.GetUtcNow())
            Tick(moment - time.GetUtcNow());
    }

    /// <summary>Their processes are replaced by those of a chart with this default image.</summary>
    public void UpgradeOperators(string image)
    {
        DefaultImage = image;
        for (var number = 0; number < operators.Count; number++)
        {
            operators[number].Dispose();
            operators[number] = NewOperator();
        }
    }

    /// <summary>The operators in here end: what comes to pass now is another process's doing.</summary>
    public void EndOperators()
    {
        foreach (var one in operators)
            one.Dispose();
        operators.Clear();
    }

    /// <summary>Until operators have written nothing for so long. The longer nothing happens, the longer is everybody's
    /// turn.</summary>
    /// <param name="isNoNews">Says of a write that it does not count; none is when absent.</param>
    /// <returns>Whether that came about within the limit.</returns>
    public bool RunUntilQuiet(TimeSpan quiet, TimeSpan limit, Func<string, bool>? isNoNews = null)
    {
        var (begun, last, writes) = (time.GetUtcNow(), time.GetUtcNow(), Writes.Writes.Count);
        while (time.GetUtcNow() - last < quiet)
        {
            if (time.GetUtcNow() - begun > limit)
                return false;
            var idle = time.GetUtcNow() - last;
            Tick(
                idle < TimeSpan.FromSeconds(10) ? tick
                : idle < TimeSpan.FromSeconds(60) ? 5 * tick
                : idle < TimeSpan.FromMinutes(10) ? 25 * tick
                : 150 * tick
            );
            var news = Writes.Writes.Skip(writes).Any(write => isNoNews?.Invoke(write) != true);
            writes = Writes.Writes.Count;
            if (news)
                last = time.GetUtcNow();
        }

        RequireNoHarm();
        return true;
    }

    public void RequireNoHarm()
    {
        Assert.Empty(Store.Violations);
        Assert.Empty(Conduct.Violations);
    }

    /// <summary>kubectl create secret generic, or with another password: makes the Secret or changes it.</summary>
    public void Secret(string name, string password) =>
        Secret(name, new Dictionary<string, byte[]> { ["password"] = Encoding.UTF8.GetBytes(password) });

    /// <inheritdoc cref="Secret(string, string)"/>
    public void Secret(string name, IDictionary<string, byte[]> entries)
    {
        var data = new JsonObject(
            entries.Select(entry => KeyValuePair.Create(entry.Key, (JsonNode?)Convert.ToBase64String(entry.Value)))
        );
        if (table.Get("secrets", Key(name)) is { } there)
        {
            var changed = (JsonObject)there.DeepClone();
            changed["data"] = data;
            table.Put("secrets", changed);
            return;
        }

        table.Create(
            "secrets",
            new JsonObject
            {
                ["metadata"] = new JsonObject { ["name"] = name, ["namespace"] = Namespace },
                ["data"] = data,
            }
        );
    }

    public string Describe(string name)
    {
        var conditions = Cluster(name)
            .Status?.Conditions?.Select(condition =>
                $"{condition.Type}={condition.Status} {condition.Reason}: {condition.Message}"
            );
        return $"{JsonSerializer.Serialize(conditions)}\nwrites: {string.Join(", ", Writes.Writes.TakeLast(12))}";
    }

    public void Dispose() => EndOperators();

    void Tick(TimeSpan turn)
    {
        time.Advance(turn);
        Kubernetes.Tick();
        CertManager?.Tick();
        Store.Tick();
        Conduct.Look();
        Tls.Tick();
        for (var number = 0; number < operators.Count; number++)
        {
            operators[number].Deliver(watches);
            try
            {
                operators[number].Work();
            }
            catch (OperatorCrash) when (Writes.Crashed)
            {
                // Seen below, for not every caller lets it through: gRPC makes its own exception of it.
            }

            if (Writes.Crashed)
                Restart(number);
        }
    }

    void Restart(int number)
    {
        Crashes++;
        operators[number].Dispose();
        Writes.Crashed = false;
        Writes.CrashAt = null;
        operators[number] = NewOperator();
    }

    SimulatedOperator NewOperator() => new(table, Store, Tls, Writes, DefaultImage, time, chance, platform, neighbours);
}
