using System.Globalization;
using System.Text.Json.Nodes;
using Operator.Api;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// What people do to a cluster, at random and one after the other: they delete it and apply it again, alone or with
/// all it owns, restore it by Velero, pause and suspend it, change its image, make mistakes in its spec, exhaust
/// its quota, cordon, drain and lose nodes, delete and spoil objects of the operator's, while operators die at a
/// write. <see cref="OperatorConduct"/> judges after each step that no data was deleted that others do not serve,
/// and that none is hidden. Once everything is put right, the cluster serves, and it is the same one, unless
/// somebody asked for its data to be deleted.
/// </summary>
sealed class PeopleWalk : IWalk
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

    /// <summary>Fine ones meet more moments, and coarse ones cost less.</summary>
    static readonly TimeSpan[] Ticks = [TimeSpan.FromSeconds(0.4), TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(2)];

    readonly Random chance;
    readonly Simulation simulation;
    readonly List<string> story = [];
    StoreClusterSpec spec = Scenario.Spec(3);
    string? silent;

    public PeopleWalk(int seed)
    {
        chance = new Random(seed);
        var lagging = chance.Next(2) == 0;
        simulation = new Simulation(
            seed,
            lagging ? Watches.Lagging : Watches.Prompt,
            chance.Next(3) == 0 ? 2 : 1,
            Ticks[chance.Next(Ticks.Length)]
        );
        simulation.Kubernetes.UseLocalVolumes();
        simulation.Store.LostPercent = chance.Next(2) * 3;
        Tell(
            $"seed {seed}: {(lagging ? "lagging" : "prompt")} watches, {simulation.Store.LostPercent} % of"
                + " what members are asked is lost"
        );
        Want(spec);
        simulation.RunUntilSettled(Scenario.Cluster);
    }

    public string Story => string.Join('\n', story);

    public int Steps { get; private set; }

    /// <summary>What people have done.</summary>
    public int Acts { get; private set; }

    /// <summary>How many clusters there ought to have been.</summary>
    public int Begun { get; private set; } = 1;

    public void Run(int steps)
    {
        for (; Steps < steps; Steps++)
        {
            for (var acts = 1 + chance.Next(3); acts > 0; acts--)
            {
                Crash();
                Act();
                Acts++;
                simulation.Run(TimeSpan.FromSeconds(chance.Next(60)));
            }

            PutRight();
            simulation.Writes.CrashAt = null;
            simulation.RunUntilSettled(Scenario.Cluster, minutes: 60);
            Assert.Equal(Begun, simulation.Store.Groups.Count);
        }
    }

    public void Dispose() => simulation.Dispose();

    void Act()
    {
        switch (chance.Next(20))
        {
            case 0 or 1:
                Delete();
                break;
            case 2:
                Tell("kubectl delete --cascade=orphan, and applied again");
                simulation.DeleteAlone(Scenario.Cluster);
                simulation.Run(TimeSpan.FromSeconds(chance.Next(40)));
                Want(spec);
                break;
            case 3:
                Tell("restored by Velero");
                simulation.Conduct.Disturbed();
                simulation.RestoreAllByVelero();
                break;
            case 4 or 5:
                Want(spec with { Replicas = 1 + 2 * chance.Next(3) });
                break;
            case 6:
                Want(spec with { Paused = !spec.Paused });
                break;
            case 7:
                Want(InvalidSpecs.Of(spec));
                break;
            case 8:
                Want(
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
                Tell("the quota is used up");
                simulation.Kubernetes.RefusesPods = "exceeded quota";
                break;
            case 10:
                simulation.Kubernetes.Closed.Add(Nodes[chance.Next(Nodes.Length)]);
                Tell($"cordoned: {string.Join(", ", simulation.Kubernetes.Closed)}");
                break;
            case 11:
                Remove(Removable[chance.Next(Removable.Length)]);
                break;
            case 12 when silent is null:
                silent = Nodes[chance.Next(Nodes.Length)];
                Tell($"{silent} is switched off");
                simulation.Conduct.Disturbed();
                simulation.Kubernetes.KillNode(silent);
                break;
            case 13:
                Want(spec with { Suspend = !spec.Suspend });
                break;
            case 14:
                Want(spec with { Image = $"registry.example.com/store:{chance.Next(3)}" });
                break;
            case 15 or 16:
                Strip();
                break;
            case 17:
                Drain(Nodes[chance.Next(Nodes.Length)]);
                break;
            case 18:
                ForgetStatus();
                break;
            case 19:
                Tell("the operator is upgraded");
                simulation.UpgradeOperators($"registry.example.com/store:{chance.Next(3)}");
                break;
        }
    }

    /// <summary>With its data, if that is what its spec says and the operator has had the time to see it.</summary>
    void Delete()
    {
        var uid = simulation.Cluster(Scenario.Cluster).Metadata.Uid;
        var claims = simulation.Table.List("persistentvolumeclaims");
        var owned = claims.Count(claim =>
            claim["metadata"]!["ownerReferences"]?.ToJsonString().Contains(uid, StringComparison.Ordinal) == true
        );
        Tell($"kubectl delete storecluster, which owns {owned} of {claims.Count} volumes, and applied again");
        simulation.Delete("storeclusters", Scenario.Cluster);
        if (owned > 0)
        {
            // A part of the volumes may be left: who asks for deletion and applies it again at once has both wishes.
            simulation.Conduct.Ended();
            foreach (var claim in claims)
                simulation.Delete("persistentvolumeclaims", ObjectTable.KeyOf(claim).Name);
            simulation.Run(TimeSpan.FromMinutes(2));
            // It may have had a volume and not begun yet.
            if (simulation.Store.Groups.Count >= Begun)
                Begun++;
        }

        simulation.Run(TimeSpan.FromSeconds(chance.Next(40)));
        Want(spec);
    }

    void Remove(string plural)
    {
        var there = simulation.Table.List(plural);
        if (there.Count == 0)
            return;
        var name = ObjectTable.KeyOf(there[chance.Next(there.Count)]).Name;
        Tell($"kubectl delete {plural} {name}");
        simulation.Conduct.Disturbed();
        simulation.Delete(plural, name);
    }

    /// <summary>kubectl edit, a script, or a tool that copies only what it knows.</summary>
    void Strip()
    {
        var plural = Strippable[chance.Next(Strippable.Length)];
        var there = simulation.Table.List(plural);
        // Beside claims that do not say whose data they hold no cluster begins: a person has to say it.
        var isAsked =
            plural == "persistentvolumeclaims" && simulation.Cluster(Scenario.Cluster).Status?.FormedAt is null;
        if (there.Count == 0 || isAsked)
            return;
        var changed = (JsonObject)there[chance.Next(there.Count)].DeepClone();
        // A claim without labels is one that nobody finds: status asks for them. A pod that its StatefulSet no longer
        // knows keeps the name from a new one.
        var fields = plural is "persistentvolumeclaims" or "pods" ? ["annotations"] : Fields;
        var field = fields[chance.Next(fields.Length)];
        // By its owner or by its annotations it is known for this cluster's. Without both it is anybody's.
        if (fields.Any(other => other != "labels" && changed["metadata"]![other] is null))
            return;
        Tell($"{plural} {ObjectTable.KeyOf(changed).Name} loses its {field}");
        changed["metadata"]!.AsObject().Remove(field);
        simulation.Conduct.Disturbed();
        simulation.Table.Put(plural, changed);
        if (plural == "persistentvolumeclaims")
            simulation.Run(TimeSpan.FromSeconds(30));
    }

    void Drain(string node)
    {
        Tell($"kubectl drain {node}");
        simulation.Kubernetes.Closed.Add(node);
        simulation.Conduct.Disturbed();
        simulation.Kubernetes.EvictFrom(node);
    }

    /// <summary>As of an object that a backup of Kubernetes or a pipeline puts in its place.</summary>
    void ForgetStatus()
    {
        Tell("the StoreCluster loses its status");
        var changed = (JsonObject)simulation.Table.Get("storeclusters", Simulation.Key(Scenario.Cluster))!.DeepClone();
        changed.Remove("status");
        simulation.Table.Put("storeclusters", changed);
    }

    void PutRight()
    {
        Tell("everything is put right");
        simulation.Kubernetes.RefusesPods = null;
        simulation.Kubernetes.Closed.Clear();
        if (silent is { } node)
            simulation.Kubernetes.ReviveNode(node);
        silent = null;
        Want(spec with { Paused = false, Suspend = false, Update = spec.Update with { Windows = null } });
    }

    void Want(StoreClusterSpec wanted)
    {
        spec = wanted;
        Tell(
            $"{spec.Replicas}"
                + $" members{(spec.Paused ? ", paused" : "")}{(spec.Suspend ? ", suspended" : "")}"
                + $"{(spec.Update.Windows is not null ? ", an invalid window" : "")}, image {spec.Image},"
                + $" data {(spec.DeletesData ? "goes" : "stays")}"
        );
        simulation.Apply(Scenario.Cluster, spec);
    }

    void Crash()
    {
        if (chance.Next(2) == 0)
            return;
        var crash = (simulation.Writes.Writes.Count + chance.Next(12), chance.Next(2) == 0);
        simulation.Writes.CrashAt = crash;
        Tell($"an operator dies {(crash.Item2 ? "before" : "after")} write {crash.Item1}");
    }

    void Tell(string what) => story.Add(string.Create(CultureInfo.InvariantCulture, $"{Steps}: {what}"));
}
