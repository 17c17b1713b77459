using System.Diagnostics;
using Google.Protobuf;

namespace Benchmarks;

/// <summary>The objects of one resource type in a modeled cluster, and the schedule of their writes.</summary>
sealed class Resource
{
    public const int BurstWrites = 1_000;

    const int BurstPeriodSeconds = 10;

    /// <summary>The multiplier that permutes 64-bit numbers, so that writes are not in the order of keys.</summary>
    const ulong ScatterMultiplier = 0x9E3779B97F4A7C15;

    readonly Func<ulong, string> name;
    readonly Func<long, double> dueSecond;
    readonly Func<Resource, long, (ModeledObject, WriteKind)> choose;
    readonly Random random = new(1);
    long created;
    long issued;

    Resource(
        string directory,
        int valueBytes,
        int count,
        Func<ulong, string> name,
        Func<long, double> dueSecond,
        Func<Resource, long, (ModeledObject, WriteKind)> choose
    )
    {
        (Prefix, ValueBytes) = ($"/registry/{directory}/", valueBytes);
        (this.name, this.dueSecond, this.choose) = (name, dueSecond, choose);
        Objects = [.. Enumerable.Range(0, count).Select(_ => NewObject())];
    }

    public string Prefix { get; }
    public int ValueBytes { get; }

    /// <summary>The objects that later writes may change.</summary>
    public List<ModeledObject> Objects { get; }

    /// <summary>The revisions of the successful writes, which every watch must deliver.</summary>
    public List<long> Revisions { get; } = [];

    /// <summary>The lease to which new objects are attached, or zero.</summary>
    public long Lease { get; set; }

    /// <summary>Each kubelet renews its lease every 10 seconds.</summary>
    public static Resource Leases(int nodes) =>
        new("leases", 870, nodes, id => $"kube-node-lease/node-{id:x16}", n => n * 10.0 / nodes, UpdateInTurn);

    public static Resource Nodes(int nodes, int valueBytes) =>
        new("minions", valueBytes, nodes, id => $"node-{id:x16}", n => n * 250.0 / nodes, UpdateInTurn);

    /// <summary>Of five writes, one creates a pod, one deletes a random pod, and three update random pods.</summary>
    public static Resource Pods(int count) => new("pods", 10_000, count, Namespaced, InBursts, Churn);

    public static Resource Events() =>
        new("events", 1_000, count: 0, Namespaced, InBursts, (events, _) => (events.NewObject(), WriteKind.Create));

    /// <summary>Returns the next write if it is due. The times are <see cref="Stopwatch"/> timestamps.</summary>
    public Write? TakeDue(long start, long now)
    {
        var due = start + (long)(dueSecond(issued) * Stopwatch.Frequency);
        if (due > now)
            return null;
        var (target, kind) = choose(this, issued++);
        return new(target, kind, due);
    }

    static string Namespaced(ulong id) => $"namespace-{id >> 54:D4}/workload-{id:x16}";

    /// <summary>A burst takes one second, and is followed by nine quiet ones.</summary>
    static double InBursts(long number) =>
        (number / BurstWrites * BurstPeriodSeconds) + (number % BurstWrites / (double)BurstWrites);

    static (ModeledObject, WriteKind) UpdateInTurn(Resource resource, long number) =>
        (resource.Objects[(int)(number % resource.Objects.Count)], WriteKind.Update);

    static (ModeledObject, WriteKind) Churn(Resource pods, long number)
    {
        var objects = pods.Objects;
        if (number % 5 == 0)
        {
            objects.Add(pods.NewObject());
            return (objects[^1], WriteKind.Create);
        }
        var index = pods.random.Next(objects.Count);
        var chosen = objects[index];
        if (number % 5 != 4)
            return (chosen, WriteKind.Update);
        objects[index] = objects[^1];
        objects.RemoveAt(objects.Count - 1);
        return (chosen, WriteKind.Delete);
    }

    ModeledObject NewObject() => new(ByteString.CopyFromUtf8(Prefix + name((ulong)created++ * ScatterMultiplier)));
}
