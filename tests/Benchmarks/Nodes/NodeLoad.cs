using System.Diagnostics;

namespace Benchmarks;

/// <summary>The latencies and failures of a period. Latencies count from the time at which a write was due.</summary>
sealed class LoadPeriod
{
    public Histogram Writes { get; } = new();
    public Histogram Deliveries { get; } = new();
    public long FailedWrites { get; set; }

    public void Add(LoadPeriod other)
    {
        Writes.Add(other.Writes);
        Deliveries.Add(other.Deliveries);
        FailedWrites += other.FailedWrites;
    }
}

/// <summary>
/// Issues the writes of a modeled cluster when they are due, however slowly the members respond. Its state belongs to
/// the thread of <see cref="Loop"/>.
/// </summary>
sealed class NodeLoad(EventLoop loop, IReadOnlyList<Resource> resources, ObjectText text)
{
    public const int Members = 3;

    readonly Dictionary<Resource, List<ResourceClient>> serving = resources.ToDictionary(
        resource => resource,
        _ => new List<ResourceClient>()
    );
    readonly List<ResourceClient> clients = [];
    readonly List<ResourceWatch> watches = [];
    readonly HashSet<Write> unfinished = [];
    LoadPeriod period = new();
    long? start;
    int turn;

    public EventLoop Loop => loop;
    public ObjectText Text => text;
    public IReadOnlyList<Resource> Resources => resources;

    /// <summary>The age of the oldest write that has no response.</summary>
    public TimeSpan Backlog =>
        unfinished.Count == 0 ? TimeSpan.Zero : Stopwatch.GetElapsedTime(unfinished.Min(write => write.Due));

    public void Start() => start = Stopwatch.GetTimestamp();

    public void Stop() => start = null;

    public void Tick()
    {
        var now = Stopwatch.GetTimestamp();
        for (var i = 0; start is not null && i < resources.Count; i++)
        {
            while (resources[i].TakeDue(start.Value, now) is { } write)
                Issue(resources[i], write);
        }
        clients.ForEach(client => client.SendWaiting());
    }

    public ResourceClient Connect(Resource resource)
    {
        clients.Add(new(this, resource));
        return clients[^1];
    }

    /// <summary>Starts a watch after a list, and gives the client its share of the writes.</summary>
    public ResourceWatch Serve(Resource resource, ResourceClient client, long listed)
    {
        serving[resource].Add(client);
        watches.Add(new(this, resource, client, listed));
        watches[^1].Open(TimeSpan.Zero);
        return watches[^1];
    }

    /// <summary>Passes the client's share of new writes to the other API servers.</summary>
    public void Drain(Resource resource, ResourceClient client) => serving[resource].Remove(client);

    public void Finish(Resource resource, Write write, bool succeeded)
    {
        Record(write, succeeded);
        unfinished.Remove(write);
        if (write.Next is { } next)
            Dispatch(resource, next);
        else
            write.Target.LastWrite = null;
    }

    public void RecordDelivery(long due) => period.Deliveries.Record(Histogram.NanosecondsSince(due));

    /// <summary>Returns the results since the previous call.</summary>
    /// <param name="isLast">Whether the writes without a response count as failed.</param>
    public LoadPeriod TakePeriod(bool isLast)
    {
        foreach (var write in unfinished.Where(_ => isLast))
            Record(write, succeeded: false);
        return Interlocked.Exchange(ref period, new());
    }

    public int CountMissedEvents() => watches.Sum(watch => watch.CountMissed());

    void Issue(Resource resource, Write write)
    {
        unfinished.Add(write);
        if (write.Target.LastWrite is { } previous)
            previous.Next = write;
        else
            Dispatch(resource, write);
        write.Target.LastWrite = write;
    }

    void Dispatch(Resource resource, Write write) =>
        serving[resource][(turn++ & int.MaxValue) % serving[resource].Count].Enqueue(write);

    void Record(Write write, bool succeeded)
    {
        period.Writes.Record(Histogram.NanosecondsSince(write.Due));
        period.FailedWrites += succeeded ? 0 : 1;
    }
}
