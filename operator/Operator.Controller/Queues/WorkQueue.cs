using Operator.Controller.Instrumentation;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;

namespace Operator.Controller.Queues;

/// <summary>Keys that want a pass. A key waits at most once, is worked on by one worker at a time, and comes again if
/// it was added meanwhile.</summary>
/// <remarks>The life of a key: added -> (delayed) -> ready -> taken -> done; an Add between taken and done makes it
/// ready again at done, so that no change that came while a pass ran goes unseen and no two passes of one key
/// overlap.</remarks>
sealed class WorkQueue : IDisposable
{
    /// <summary>No timer waits for more than seven weeks, and a schedule's next time may be a year away.</summary>
    const double MaxWaitSeconds = 24 * 3600;

    readonly Lock gate = new();

    // Bounded by the number of keys, as each is in it once.
    readonly FairQueue ready = new();

    /// <summary>How many are ready.</summary>
    readonly SemaphoreSlim count = new(0);
    readonly Dictionary<ObjectKey, long> queuedAt = [];
    readonly Dictionary<ObjectKey, long> working = [];
    readonly HashSet<ObjectKey> again = [];
    readonly PriorityQueue<ObjectKey, long> delays = new();
    readonly Dictionary<ObjectKey, long> due = [];
    readonly Dictionary<ObjectKey, int> failures = [];
    readonly TimeProvider time;
    readonly string[] labels;
    readonly ITimer timer;

    public WorkQueue(string name, TimeProvider time)
    {
        this.time = time;
        labels = [name, name];
        timer = time.CreateTimer(_ => ReleaseDue(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        OperatorMetrics.QueueDepth.Observe(() => Depth, labels);
        OperatorMetrics.QueueUnfinished.Observe(() => RunningSeconds().Sum(), labels);
        OperatorMetrics.QueueLongest.Observe(() => RunningSeconds().DefaultIfEmpty().Max(), labels);
    }

    /// <summary>Keys that wait for a worker.</summary>
    public int Depth => count.CurrentCount;

    List<double> RunningSeconds()
    {
        lock (gate)
            return [.. working.Values.Select(since => time.GetElapsedTime(since).TotalSeconds)];
    }

    public void Add(ObjectKey key)
    {
        lock (gate)
            AddLocked(key);
    }

    /// <summary>The earlier of two delays wins.</summary>
    public void AddAfter(ObjectKey key, TimeSpan delay)
    {
        if (delay <= TimeSpan.Zero)
        {
            Add(key);
            return;
        }

        lock (gate)
        {
            var due = time.GetTimestamp() + (long)(delay.TotalSeconds * time.TimestampFrequency);
            if (this.due.TryGetValue(key, out var earlier) && earlier <= due)
                return;
            this.due[key] = due;
            delays.Enqueue(key, due);
            Rearm();
        }
    }

    /// <summary>Comes again after a time that doubles with each failure since the last <see cref="Forget"/>.</summary>
    public void AddRateLimited(ObjectKey key)
    {
        int failures;
        lock (gate)
            failures = this.failures[key] = this.failures.GetValueOrDefault(key) + 1;
        OperatorMetrics.QueueRetries.Increment(labels);
        AddAfter(key, ExponentialBackoff.Delay(failures));
    }

    public void Forget(ObjectKey key)
    {
        lock (gate)
            failures.Remove(key);
    }

    public async ValueTask<ObjectKey> TakeAsync(CancellationToken cancellation)
    {
        await count.WaitAsync(cancellation);
        lock (gate)
        {
            var key = ready.Take();
            queuedAt.Remove(key, out var since);
            OperatorMetrics.QueueTime.Record(time.GetElapsedTime(since), labels);
            working[key] = time.GetTimestamp();
            return key;
        }
    }

    public void Done(ObjectKey key)
    {
        lock (gate)
        {
            if (working.Remove(key, out var since))
                OperatorMetrics.QueueWork.Record(time.GetElapsedTime(since), labels);
            if (again.Remove(key))
                AddLocked(key);
        }
    }

    public void Dispose()
    {
        timer.Dispose();
        count.Dispose();
    }

    void AddLocked(ObjectKey key)
    {
        due.Remove(key);
        if (working.ContainsKey(key))
        {
            if (again.Add(key))
                OperatorMetrics.QueueAdds.Increment(labels);
            return;
        }

        if (!queuedAt.TryAdd(key, time.GetTimestamp()))
            return;
        OperatorMetrics.QueueAdds.Increment(labels);
        ready.Add(key);
        count.Release();
    }

    void ReleaseDue()
    {
        lock (gate)
        {
            var now = time.GetTimestamp();
            while (delays.TryPeek(out var key, out var due) && due <= now)
            {
                delays.Dequeue();
                // An entry that was overtaken by an earlier delay or a plain Add is stale.
                if (this.due.TryGetValue(key, out var current) && current == due)
                    AddLocked(key);
            }

            Rearm();
        }
    }

    void Rearm()
    {
        if (!delays.TryPeek(out _, out var due))
            return;
        var wait = TimeSpan.FromSeconds(
            Math.Clamp((due - time.GetTimestamp()) / (double)time.TimestampFrequency, 0, MaxWaitSeconds)
        );
        // Rounded down, the timer would fire a hair too early, find nothing due, and arm itself with nothing, again and
        // again.
        timer.Change(wait + TimeSpan.FromTicks(1), Timeout.InfiniteTimeSpan);
    }
}
