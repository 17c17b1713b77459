namespace Store.Simulation;

/// <summary>
/// An event queue in virtual time. The clock jumps to the next event, and events with the same time run in the order
/// they were scheduled.
/// </summary>
sealed class Schedule
{
    readonly PriorityQueue<Action, (long At, long Order)> queue = new();
    long nextOrder;

    /// <summary>The virtual time in microseconds since the start of the run.</summary>
    public long Now { get; private set; }

    /// <summary>
    /// The number of events that have run. This counter establishes an order among events that occur at the same time.
    /// </summary>
    public long Step { get; private set; }

    public void After(long microseconds, Action action) =>
        queue.Enqueue(action, (Now + Math.Max(0, microseconds), nextOrder++));

    /// <summary>
    /// Runs events until the given time or until the condition is met. Returns <c>false</c> if the time is reached
    /// before the condition is met.
    /// </summary>
    public bool RunUntil(long time, Func<bool>? condition = null)
    {
        while (queue.TryPeek(out _, out var next) && next.At <= time)
        {
            if (condition?.Invoke() == true)
                return true;
            Now = next.At;
            Step++;
            queue.Dequeue()();
        }
        if (condition?.Invoke() == true)
            return true;
        Now = Math.Max(Now, time);
        return condition is null;
    }
}
