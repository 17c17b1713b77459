namespace Store.Server;

/// <summary>A <see cref="FairQueue"/> for many threads, whose waiters are tasks. Whoever is let in holds its cost until
/// the lease is disposed of.</summary>
sealed class Admission(FairLimits limits, TimeProvider time)
{
    readonly Lock gate = new();
    readonly FairQueue queue = new(limits);

    const int LineMax = 4096;

    /// <summary>A request costs one more for each so many bytes of its message.</summary>
    public const int RequestUnitBytes = 16 << 10;

    /// <summary>Two clients ask at the same time if both have asked within so long.</summary>
    static readonly TimeSpan Lately = TimeSpan.FromMilliseconds(200);

    /// <summary>For the requests that are worked on. What stands in front of a newcomer takes a few milliseconds at
    /// most.</summary>
    /// <param name="bytesMax">Of the messages of all requests that are processed.</param>
    public static Admission OfRequests(SharingOptions options, long bytesMax, TimeProvider time)
    {
        var total = Math.Min(4L * options.RequestsAlone, bytesMax / RequestUnitBytes);
        var alone = Math.Min(options.RequestsAlone, total / 2);
        var besideOthers = Math.Min(options.RequestsBesideOthers, total / 2);
        return new(new(alone, besideOthers, total, Ticks(Lately, time)) { Guaranteed = 1 }, time);
    }

    /// <summary>For the memory of answers: one client may hold all of the budget, but never so that nothing is left for
    /// others.</summary>
    public static Admission OfBytes(long budgetBytes, TimeProvider time) =>
        new(new(budgetBytes, budgetBytes / 16, budgetBytes + budgetBytes / 2, Ticks(Lately, time)), time);

    /// <summary>For large messages of streams: one that is not read holds up no other while its client has
    /// room.</summary>
    public static Admission OfMessages(long budgetBytes, TimeProvider time) =>
        new(new(budgetBytes, budgetBytes, 2 * budgetBytes, 0), time);

    /// <summary>For snapshots. A backup agent takes one every few seconds, also while somebody else of its name takes
    /// hours for another.</summary>
    public static Admission OfSnapshots(int total, TimeProvider time) =>
        new(new(Math.Min(4, total - 1), Math.Min(4, total - 1), total, 0), time);

    /// <summary>For passwords: one at a time for each client beside others.</summary>
    /// <param name="most">What all clients have at a time.</param>
    public static Admission OfPasswords(int most, TimeProvider time) =>
        new(new(most, 1, most, Ticks(Lately, time)), time);

    /// <summary>For searches through very many keys. Half of the processors are left to all other requests.</summary>
    public static Admission OfSearches(TimeProvider time) =>
        OfPasswords(Math.Max(1, Environment.ProcessorCount / 2), time);

    /// <summary>For what keeps a thread and the disk busy: hashes of everything, and watchers that start in the
    /// past.</summary>
    public static Admission OfLongReads(TimeProvider time) => new(new(2, 1, 4, Ticks(Lately, time)), time);

    /// <summary>The most that one client can hold.</summary>
    public long Budget => limits.Alone;

    public int Waiting
    {
        get
        {
            lock (gate)
                return queue.Waiting;
        }
    }

    /// <summary>So many wait for this client that one more is refused.</summary>
    public bool IsOverrun(Share who)
    {
        lock (gate)
            return who.Line.Count >= LineMax;
    }

    /// <summary>How many more of a client's requests would have their turn at once; below zero, so many wait.</summary>
    /// <param name="taken">That are on their way here.</param>
    public int RoomOf(Share who, int taken)
    {
        var here = who.Held + who.Waiting + taken;
        if (here < limits.BesideOthers)
            return (int)(limits.BesideOthers - here);
        lock (gate)
            return (int)(queue.LimitOf(who, time.GetTimestamp()) - here);
    }

    /// <summary>False: it would have to wait.</summary>
    public bool TryEnter(Share who, long cost, out Lease lease)
    {
        cost = Math.Clamp(cost, 0, limits.Alone);
        lock (gate)
        {
            var entered = queue.TryEnter(who, cost, time.GetTimestamp());
            lease = entered ? new(this, who, cost) : default;
            return entered;
        }
    }

    /// <param name="cost">What is above the budget counts as the budget: it is let in when its client holds nothing
    /// else.</param>
    public ValueTask<Lease> EnterAsync(Share who, long cost, CancellationToken cancellationToken)
    {
        if (TryEnter(who, cost, out var lease))
            return new(lease);
        var waiter = new Waiter(who, Math.Clamp(cost, 0, limits.Alone));
        LinkedListNode<Ticket> place;
        lock (gate)
        {
            place = queue.Wait(waiter);
            Admit();
        }
        return new(WaitAsync(waiter, place, cancellationToken));
    }

    async Task<Lease> WaitAsync(Waiter waiter, LinkedListNode<Ticket> place, CancellationToken cancellationToken)
    {
        AdmissionMetrics.Waited.Add();
        await using var registration = cancellationToken.UnsafeRegister(_ => GiveUp(place, cancellationToken), null);
        await waiter.Turn.Task;
        return new Lease(this, waiter.Share, waiter.Cost);
    }

    void GiveUp(LinkedListNode<Ticket> place, CancellationToken cancellationToken)
    {
        lock (gate)
        {
            if (!queue.GiveUp(place))
                return; // Its turn had come already: the lease is on its way to the caller.
            Admit();
        }

        ((Waiter)place.Value).Turn.TrySetCanceled(cancellationToken);
    }

    void Leave(Share who, long cost)
    {
        lock (gate)
        {
            queue.Leave(who, cost);
            if (queue.Waiting > 0)
                Admit();
        }
    }

    void Admit()
    {
        while (queue.Next(time.GetTimestamp()) is Waiter next)
            next.Turn.SetResult();
    }

    static long Ticks(TimeSpan span, TimeProvider time) => (long)(span.TotalSeconds * time.TimestampFrequency);

    /// <summary>A part of the capacity, held until disposed of.</summary>
    public readonly struct Lease(Admission admission, Share who, long cost) : IDisposable
    {
        public void Dispose()
        {
            if (cost > 0)
                admission.Leave(who, cost);
        }
    }

    sealed class Waiter(Share who, long cost) : Ticket(who, cost)
    {
        public TaskCompletionSource Turn { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
