using Operator.Controller.Instrumentation;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;

namespace Operator.Controller.Queues;

/// <summary>
/// A queue of keys to reconcile. A key is queued at most once, and is processed by one worker at a time. A key that is
/// added during processing is requeued afterward.
/// </summary>
/// <remarks>
/// After a key is added, it passes through the states "delayed" (optional), "ready", "taken" and "done". If a key is
/// added while a worker is processing it, the key becomes ready again when the worker finishes. As a result, no change
/// during a reconcile is missed, and reconciles of the same key never overlap.
/// </remarks>
sealed class WorkQueue : IDisposable
{
    /// <summary>
    /// The maximum timer delay. Timers cannot wait longer than seven weeks, but a schedule's next run may be a year
    /// away.
    /// </summary>
    const double MaxWaitSeconds = 24 * 3600;

    readonly Lock gate = new();

    // The size is bounded by the number of keys, because each key is queued at most once.
    readonly FairQueue ready = new();

    /// <summary>Counts the keys that are ready.</summary>
    readonly SemaphoreSlim count = new(0);
    readonly Dictionary<ObjectKey, long> queuedAt = [];
    readonly Dictionary<ObjectKey, long> working = [];
    readonly HashSet<ObjectKey> dirty = [];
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

    /// <summary>The number of keys that are waiting for a worker.</summary>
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

    /// <summary>Adds a key after a delay. If the key is already delayed, the earlier time applies.</summary>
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

    /// <summary>
    /// Adds a key after a delay that doubles with each failure since the last call to <see cref="Forget"/>.
    /// </summary>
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
            if (dirty.Remove(key))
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
            if (dirty.Add(key))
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
                // An entry is stale if the key has since been added with an earlier due time or without a delay.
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
        // Without the extra tick, rounding could make the timer fire early and then repeatedly until the key is due.
        timer.Change(wait + TimeSpan.FromTicks(1), Timeout.InfiniteTimeSpan);
    }
}
