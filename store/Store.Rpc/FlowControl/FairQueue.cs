namespace Store.Rpc.FlowControl;

/// <summary>The limits of a <see cref="FairQueue"/>, in the unit of its costs: requests or bytes.</summary>
/// <param name="PerClient">What a client may hold while no other client is active.</param>
/// <param name="PerClientContended">What a client may hold while others are active. It bounds the work ahead of a new
/// client's request.</param>
/// <param name="Total">What all clients may hold together.</param>
/// <param name="ContentionWindow">How many ticks a client counts as active after a request. While it holds permits,
/// it counts <see cref="HolderFactor"/> times as long.</param>
public readonly record struct FairLimits(long PerClient, long PerClientContended, long Total, long ContentionWindow)
{
    public const int HolderFactor = 25;

    /// <summary>What each client may hold even while others exhaust the total.</summary>
    public long Guaranteed { get; init; }
}

/// <summary>One client's state in one <see cref="FairQueue"/>, which alone modifies it.</summary>
public sealed class FairShare
{
    /// <summary>Orders shares that have had equally much; zero until the queue has met the client.</summary>
    internal long Id { get; set; }

    internal long Held { get; set; }

    /// <summary>The virtual time at which this client has used up what it was given.</summary>
    internal long UsedUntil { get; set; }

    internal LinkedList<FairQueueEntry> Queue { get; } = [];

    /// <summary>May be asked beside the queue's caller: the number of a moment ago.</summary>
    public int Waiting => Queue.Count;
}

class FairQueueEntry(FairShare share, long cost)
{
    public FairShare Share => share;

    public long Cost => cost;
}

/// <summary>
/// Divides a capacity between clients by start-time fair queueing: the client that has received the least is served
/// next. It reads no clock and is not thread-safe.
/// </summary>
/// <remarks>
/// Client A keeps 10,000 requests in flight, and client B one. While A is alone, it holds
/// <see cref="FairLimits.PerClient"/>, so the capacity is never idle. After B's first request, A falls back to
/// <see cref="FairLimits.PerClientContended"/> as its requests complete. B never waits, since it holds less.
/// </remarks>
sealed class FairQueue(FairLimits limits)
{
    readonly SortedSet<FairShare> waiting = new(
        Comparer<FairShare>.Create((a, b) => (a.UsedUntil, a.Id).CompareTo((b.UsedUntil, b.Id)))
    );
    long held;
    long met;

    /// <summary>The virtual time: the start of what was let in last.</summary>
    long now;

    /// <summary>The next in line did not fit into the total: nobody may overtake it.</summary>
    bool isFull;
    (FairShare? Share, long At) last;
    (FairShare? Share, long At) lastOther;

    public int Waiting { get; private set; }

    /// <summary>True: it holds the cost now. False: <see cref="Enqueue"/>.</summary>
    public bool TryAcquire(FairShare share, long cost, long ticks)
    {
        Notice(share, ticks);
        var isGuaranteed = share.Held + cost <= limits.Guaranteed;
        if (share.Queue.Count > 0 || (!isGuaranteed && (isFull || Obstacle(share, cost, ticks) != Obstacles.None)))
            return false;
        Take(share, cost);
        return true;
    }

    /// <summary>What a client may hold now.</summary>
    public long LimitOf(FairShare share, long ticks) =>
        IsAlone(share, ticks) ? limits.PerClient : limits.PerClientContended;

    public LinkedListNode<FairQueueEntry> Enqueue(FairQueueEntry entry)
    {
        var place = entry.Share.Queue.AddLast(entry);
        if (entry.Share.Queue.Count == 1)
            waiting.Add(entry.Share);
        Waiting++;
        return place;
    }

    /// <summary>False when its turn had come already.</summary>
    public bool Cancel(LinkedListNode<FairQueueEntry> place)
    {
        if (place.List is null)
            return false;
        Remove(place);
        isFull = false;
        return true;
    }

    public void Release(FairShare share, long cost)
    {
        share.Held -= cost;
        held -= cost;
        isFull = false;
    }

    /// <summary>The next whose turn has come; it holds its cost now. To be asked until there is none, after each
    /// <see cref="Enqueue"/>, <see cref="Release"/> and <see cref="Cancel"/>.</summary>
    public FairQueueEntry? Next(long ticks)
    {
        if (isFull)
            return null;
        foreach (var share in waiting)
        {
            var place = share.Queue.First!;
            switch (Obstacle(share, place.Value.Cost, ticks))
            {
                case Obstacles.Total:
                    isFull = true;
                    return null;
                case Obstacles.None:
                    Remove(place);
                    Take(share, place.Value.Cost);
                    return place.Value;
            }
        }
        return null;
    }

    enum Obstacles
    {
        None,
        OwnLimit,
        Total,
    }

    Obstacles Obstacle(FairShare share, long cost, long ticks) =>
        // Something larger than every limit must be let in some time, too.
        share.Held > 0
        && share.Held + cost > LimitOf(share, ticks)
            ? Obstacles.OwnLimit
        : held > 0 && held + cost > limits.Total ? Obstacles.Total
        : Obstacles.None;

    void Take(FairShare share, long cost)
    {
        now = Math.Max(now, share.UsedUntil);
        var isWaiting = share.Queue.Count > 0 && waiting.Remove(share);
        share.UsedUntil = now + cost;
        if (isWaiting)
            waiting.Add(share);
        share.Held += cost;
        held += cost;
    }

    void Remove(LinkedListNode<FairQueueEntry> place)
    {
        var share = place.Value.Share;
        share.Queue.Remove(place);
        if (share.Queue.Count == 0)
            waiting.Remove(share);
        Waiting--;
    }

    void Notice(FairShare share, long ticks)
    {
        if (share.Id == 0)
            share.Id = ++met;
        if (last.Share != share)
            lastOther = last;
        last = (share, ticks);
    }

    /// <summary>
    /// Clients that hold permits count as active for longer. A small client whose requests all wait behind those of a
    /// large one sends nothing new. If it counted as inactive, its next request would find even more ahead of it.
    /// </summary>
    bool IsAlone(FairShare share, long ticks)
    {
        var (other, at) = last.Share == share ? lastOther : last;
        return other is null
            || ticks - at
                > (held > share.Held ? FairLimits.HolderFactor * limits.ContentionWindow : limits.ContentionWindow);
    }
}
