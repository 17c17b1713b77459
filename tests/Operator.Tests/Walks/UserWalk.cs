using System.Globalization;
using System.Text.Json.Nodes;
using Operator.Api;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Applies a random sequence of user actions to a cluster while operators crash at random writes. The user may delete
/// and reapply the cluster, with or without its dependent objects, or restore it with Velero. The user may also pause
/// or suspend the cluster, change its image, apply an invalid spec or exhaust its quota. Other actions cordon, drain or
/// fail nodes, and delete or corrupt the operator's objects.
/// After each step, <see cref="SafetyChecker"/> verifies that no new cluster was bootstrapped while a PVC still
/// contained data. It also verifies that a member's data was deleted only while other members were serving that data.
/// Once all faults are repaired, the original cluster must be serving, unless the user requested the deletion of its
/// data.
/// </summary>
sealed class UserWalk : IWalk
{
    static readonly string[] Nodes = ["node-1", "node-2", "node-3", "node-4"];

    static readonly string[] Removable =
    [
        "pods",
        "statefulsets",
        "services",
        "secrets",
        "networkpolicies",
        "poddisruptionbudgets",
    ];

    static readonly string[] Strippable = ["statefulsets", "services", "pods", "persistentvolumeclaims"];
    static readonly string[] Fields = ["labels", "annotations", "ownerReferences"];

    /// <summary>
    /// The possible tick durations. Short ticks cover more event orderings, and long ticks make the test run faster.
    /// </summary>
    static readonly TimeSpan[] Ticks = [TimeSpan.FromSeconds(0.4), TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(2)];

    readonly Random random;
    readonly Simulation simulation;
    readonly List<string> log = [];
    StoreClusterSpec spec = Scenario.Spec(3);
    string? failedNode;

    public UserWalk(int seed)
    {
        random = new Random(seed);
        var lagging = random.Next(2) == 0;
        simulation = new Simulation(
            seed,
            lagging ? WatchMode.Lagging : WatchMode.Immediate,
            random.Next(3) == 0 ? 2 : 1,
            Ticks[random.Next(Ticks.Length)]
        );
        simulation.Kubernetes.UseLocalVolumes();
        simulation.Store.DropPercent = random.Next(2) * 3;
        Log(
            $"seed {seed}: {(lagging ? "lagging" : "immediate")} watches, {simulation.Store.DropPercent}% of member"
                + $" requests dropped"
        );
        Apply(spec);
        simulation.RunUntilSettled(Scenario.Cluster);
    }

    public string History => string.Join('\n', log);

    public int Steps { get; private set; }

    /// <summary>The number of user actions performed.</summary>
    public int Actions { get; private set; }

    /// <summary>The expected number of bootstrapped clusters.</summary>
    public int ExpectedClusters { get; private set; } = 1;

    public void Run(int steps)
    {
        for (; Steps < steps; Steps++)
        {
            for (var actions = 1 + random.Next(3); actions > 0; actions--)
            {
                Crash();
                Act();
                Actions++;
                simulation.Run(TimeSpan.FromSeconds(random.Next(60)));
            }

            RepairAll();
            simulation.Writes.CrashAt = null;
            simulation.RunUntilSettled(Scenario.Cluster, minutes: 60);
            Assert.Equal(ExpectedClusters, simulation.Store.Groups.Count);
        }
    }

    public void Dispose() => simulation.Dispose();

    void Act()
    {
        switch (random.Next(20))
        {
            case 0 or 1:
                Delete();
                break;
            case 2:
                Log("kubectl delete --cascade=orphan, then reapplied");
                simulation.DeleteOrphaning(Scenario.Cluster);
                simulation.Run(TimeSpan.FromSeconds(random.Next(40)));
                Apply(spec);
                break;
            case 3:
                Log("restored by Velero");
                simulation.Safety.RecordDisruption();
                simulation.RestoreWithVelero();
                break;
            case 4 or 5:
                Apply(spec with { Replicas = 1 + 2 * random.Next(3) });
                break;
            case 6:
                Apply(spec with { Paused = !spec.Paused });
                break;
            case 7:
                Apply(InvalidSpecs.Of(spec));
                break;
            case 8:
                Apply(
                    spec with
                    {
                        Storage = new StorageSpec
                        {
                            RetentionPolicy = new RetentionPolicySpec
                            {
                                WhenDeleted = spec.DeletesData
                                    ? RetentionPolicySpec.Retain
                                    : RetentionPolicySpec.Delete,
                            },
                        },
                    }
                );
                break;
            case 9:
                Log("the quota is exhausted");
                simulation.Kubernetes.PodRejection = "exceeded quota";
                break;
            case 10:
                simulation.Kubernetes.UnschedulableNodes.Add(Nodes[random.Next(Nodes.Length)]);
                Log($"cordoned: {string.Join(", ", simulation.Kubernetes.UnschedulableNodes)}");
                break;
            case 11:
                Remove(Removable[random.Next(Removable.Length)]);
                break;
            case 12 when failedNode is null:
                failedNode = Nodes[random.Next(Nodes.Length)];
                Log($"{failedNode} is powered off");
                simulation.Safety.RecordDisruption();
                simulation.Kubernetes.KillNode(failedNode);
                break;
            case 13:
                Apply(spec with { Suspend = !spec.Suspend });
                break;
            case 14:
                Apply(spec with { Image = $"registry.example.com/store:{random.Next(3)}" });
                break;
            case 15 or 16:
                Strip();
                break;
            case 17:
                Drain(Nodes[random.Next(Nodes.Length)]);
                break;
            case 18:
                RemoveStatus();
                break;
            case 19:
                Log("the operator is upgraded");
                simulation.UpgradeOperators($"registry.example.com/store:{random.Next(3)}");
                break;
        }
    }

    /// <summary>
    /// Deletes and reapplies the StoreCluster. The data is also deleted if the spec requests deletion and the operator
    /// has had time to apply that setting.
    /// </summary>
    void Delete()
    {
        var uid = simulation.Cluster(Scenario.Cluster).Metadata.Uid;
        var claims = simulation.Table.List("persistentvolumeclaims");
        var owned = claims.Count(claim =>
            claim["metadata"]!["ownerReferences"]?.ToJsonString().Contains(uid, StringComparison.Ordinal) == true
        );
        Log($"kubectl delete storecluster (owns {owned} of {claims.Count} PVCs), then reapplied");
        simulation.Delete("storeclusters", Scenario.Cluster);
        if (owned > 0)
        {
            // Delete the remaining PVCs too, because the user intends to discard the data and start a new cluster.
            simulation.Safety.RecordDeletion();
            foreach (var claim in claims)
                simulation.Delete("persistentvolumeclaims", ObjectTable.KeyOf(claim).Name);
            simulation.Run(TimeSpan.FromMinutes(2));
            // The cluster may have had a PVC without being bootstrapped.
            if (simulation.Store.Groups.Count >= ExpectedClusters)
                ExpectedClusters++;
        }

        simulation.Run(TimeSpan.FromSeconds(random.Next(40)));
        Apply(spec);
    }

    void Remove(string plural)
    {
        var existing = simulation.Table.List(plural);
        if (existing.Count == 0)
            return;
        var name = ObjectTable.KeyOf(existing[random.Next(existing.Count)]).Name;
        Log($"kubectl delete {plural} {name}");
        simulation.Safety.RecordDisruption();
        simulation.Delete(plural, name);
    }

    /// <summary>
    /// Removes metadata from an object, as kubectl edit, a script, or a tool that drops unknown fields might.
    /// </summary>
    void Strip()
    {
        var plural = Strippable[random.Next(Strippable.Length)];
        var existing = simulation.Table.List(plural);
        // Bootstrap waits for the user if a PVC lacks the annotations that identify its data.
        var needsUserAction =
            plural == "persistentvolumeclaims" && simulation.Cluster(Scenario.Cluster).Status?.BootstrappedAt is null;
        if (existing.Count == 0 || needsUserAction)
            return;
        var changed = (JsonObject)existing[random.Next(existing.Count)].DeepClone();
        // Do not remove labels from PVCs, because the user would have to restore them manually. Do not remove labels or
        // owner references from pods, because an orphaned pod would prevent its StatefulSet from creating a pod with
        // the same name.
        var fields = plural is "persistentvolumeclaims" or "pods" ? ["annotations"] : Fields;
        var field = fields[random.Next(fields.Length)];
        // The operator recognizes an object by its owner or by its annotations, so keep at least one of them.
        if (fields.Any(other => other != "labels" && changed["metadata"]![other] is null))
            return;
        Log($"{plural} {ObjectTable.KeyOf(changed).Name} loses its {field}");
        changed["metadata"]!.AsObject().Remove(field);
        simulation.Safety.RecordDisruption();
        simulation.Table.Put(plural, changed);
        if (plural == "persistentvolumeclaims")
            simulation.Run(TimeSpan.FromSeconds(30));
    }

    void Drain(string node)
    {
        Log($"kubectl drain {node}");
        simulation.Kubernetes.UnschedulableNodes.Add(node);
        simulation.Safety.RecordDisruption();
        simulation.Kubernetes.EvictFrom(node);
    }

    /// <summary>Removes the status, as happens when a Kubernetes backup or a pipeline replaces the object.</summary>
    void RemoveStatus()
    {
        Log("the StoreCluster loses its status");
        var changed = (JsonObject)simulation.Table.Get("storeclusters", Simulation.Key(Scenario.Cluster))!.DeepClone();
        changed.Remove("status");
        simulation.Table.Put("storeclusters", changed);
    }

    void RepairAll()
    {
        Log("all faults are repaired");
        simulation.Kubernetes.PodRejection = null;
        simulation.Kubernetes.UnschedulableNodes.Clear();
        if (failedNode is { } node)
            simulation.Kubernetes.PowerOnNode(node);
        failedNode = null;
        Apply(spec with { Paused = false, Suspend = false, Update = spec.Update with { Windows = null } });
    }

    void Apply(StoreClusterSpec desired)
    {
        spec = desired;
        Log(
            $"{spec.Replicas}"
                + $" members{(spec.Paused ? ", paused" : "")}{(spec.Suspend ? ", suspended" : "")}"
                + $"{(spec.Update.Windows is not null ? ", an invalid window" : "")}, image {spec.Image},"
                + $" data {(spec.DeletesData ? "deleted" : "retained")}"
        );
        simulation.Apply(Scenario.Cluster, spec);
    }

    void Crash()
    {
        if (random.Next(2) == 0)
            return;
        var crash = (simulation.Writes.Writes.Count + random.Next(12), random.Next(2) == 0);
        simulation.Writes.CrashAt = crash;
        Log($"an operator crashes {(crash.Item2 ? "before" : "after")} write {crash.Item1}");
    }

    void Log(string message) => log.Add(string.Create(CultureInfo.InvariantCulture, $"{Steps}: {message}"));
}
