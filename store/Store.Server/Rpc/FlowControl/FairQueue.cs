namespace Store.Server;

/// <summary>Costs are in whatever the queue shares: requests, or bytes.</summary>
/// <param name="Alone">What one client may hold while nobody else has asked lately.</param>
/// <param name="BesideOthers">What each may hold while others ask, too: it bounds what a newcomer finds in front of
/// it.</param>
/// <param name="Total">What all may hold together.</param>
/// <param name="Lately">In the ticks of whoever calls. Whoever holds something counts for <see cref="HolderFactor"/>
/// times as long.</param>
readonly record struct FairLimits(long Alone, long BesideOthers, long Total, long Lately)
{
    public const int HolderFactor = 25;

    /// <summary>What each client may hold even while others exhaust the total.</summary>
    public long Guaranteed { get; init; }
}

/// <summary>One client's part in a queue. It belongs to the queue from the first request on.</summary>
sealed class Share
{
    /// <summary>Orders shares that have had equally much; zero until the queue has met the client.</summary>
    internal long Id { get; set; }

    internal long Held { get; set; }

    /// <summary>The virtual time at which this client has used up what it was given.</summary>
    internal long UsedUntil { get; set; }

    internal LinkedList<Ticket> Line { get; } = [];

    /// <summary>May be asked beside the queue's caller: the number of a moment ago.</summary>
    public int Waiting => Line.Count;
}

/// <summary>Somebody who waits.</summary>
class Ticket(Share share, long cost)
{
    public Share Share => share;

    public long Cost => cost;
}

/// <summary>
/// Shares a capacity between clients by start-time fair queueing: whoever has had the least comes next, whatever the
/// others have asked for. Pure: time comes in as ticks, and one caller at a time.
/// </summary>
/// <remarks>
/// One client keeps 10,000 requests in flight, another one. While the first is alone it holds
/// <see cref="FairLimits.Alone"/>, and the capacity is never idle. With the first request of the second it falls back
/// to <see cref="FairLimits.BesideOthers"/>, as its requests are done; the second never waits, since it holds less.
/// </remarks>
sealed class FairQueue(FairLimits limits)
{
    readonly SortedSet<Share> waiting = new(
        Comparer<Share>.Create((a, b) => (a.UsedUntil, a.Id).CompareTo((b.UsedUntil, b.Id)))
    );
    long held;
    long met;

    /// <summary>The virtual time: the start of what was let in last.</summary>
    long now;

    /// <summary>The next in line did not fit into the total: nobody may overtake it.</summary>
    bool isFull;
    (Share? Who, long At) last;
    (Share? Who, long At) lastOther;

    /// <summary>Those who wait.</summary>
    public int Waiting { get; private set; }

    /// <summary>True: it holds the cost now. False: <see cref="Wait"/>.</summary>
    public bool TryEnter(Share who, long cost, long ticks)
    {
        Notice(who, ticks);
        var isGuaranteed = who.Held + cost <= limits.Guaranteed;
        if (who.Line.Count > 0 || (!isGuaranteed && (isFull || Obstacle(who, cost, ticks) != Obstacles.None)))
            return false;
        Take(who, cost);
        return true;
    }

    /// <summary>What a client may hold now.</summary>
    public long LimitOf(Share who, long ticks) => IsAlone(who, ticks) ? limits.Alone : limits.BesideOthers;

    public LinkedListNode<Ticket> Wait(Ticket ticket)
    {
        var place = ticket.Share.Line.AddLast(ticket);
        if (ticket.Share.Line.Count == 1)
            waiting.Add(ticket.Share);
        Waiting++;
        return place;
    }

    /// <summary>False when its turn had come already.</summary>
    public bool GiveUp(LinkedListNode<Ticket> place)
    {
        if (place.List is null)
            return false;
        Remove(place);
        isFull = false;
        return true;
    }

    public void Leave(Share who, long cost)
    {
        who.Held -= cost;
        held -= cost;
        isFull = false;
    }

    /// <summary>The next whose turn has come; it holds its cost now. To be asked until there is none, after each
    /// <see cref="Wait"/>, <see cref="Leave"/> and <see cref="GiveUp"/>.</summary>
    public Ticket? Next(long ticks)
    {
        if (isFull)
            return null;
        foreach (var share in waiting)
        {
            var place = share.Line.First!;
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

    Obstacles Obstacle(Share who, long cost, long ticks) =>
        // Something larger than every limit must be let in some time, too.
        who.Held > 0
        && who.Held + cost > LimitOf(who, ticks)
            ? Obstacles.OwnLimit
        : held > 0 && held + cost > limits.Total ? Obstacles.Total
        : Obstacles.None;

    void Take(Share who, long cost)
    {
        now = Math.Max(now, who.UsedUntil);
        var isWaiting = who.Line.Count > 0 && waiting.Remove(who);
        who.UsedUntil = now + cost;
        if (isWaiting)
            waiting.Add(who);
        who.Held += cost;
        held += cost;
    }

    void Remove(LinkedListNode<Ticket> place)
    {
        var share = place.Value.Share;
        share.Line.Remove(place);
        if (share.Line.Count == 0)
            waiting.Remove(share);
        Waiting--;
    }

    void Notice(Share who, long ticks)
    {
        if (who.Id == 0)
            who.Id = ++met;
        if (last.Who != who)
            lastOther = last;
        last = (who, ticks);
    }

    /// <summary>
    /// Others who hold something count for longer, though not for ever. (1) All requests of a small client stand behind
    /// those of a large one; (2) so it asks for nothing new;
    /// (3) taken for gone, it would find still more in front of it the next time.
    /// </summary>
    bool IsAlone(Share who, long ticks)
    {
        var (other, at) = last.Who == who ? lastOther : last;
        return other is null
            || ticks - at > (held > who.Held ? FairLimits.HolderFactor * limits.Lately : limits.Lately);
    }
}
