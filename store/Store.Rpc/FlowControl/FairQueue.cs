namespace Store.Rpc.FlowControl;

/// <summary>The limits of a <see cref="FairQueue"/>, in the same unit as its costs (requests or bytes).</summary>
/// <param name="PerClient">The capacity that a client can hold while no other client is active.</param>
/// <param name="PerClientContended">
/// The capacity that a client can hold while other clients are active. It bounds the amount of work ahead of a new
/// client's request.
/// </param>
/// <param name="Total">The capacity that all clients can hold in total.</param>
/// <param name="ContentionWindow">
/// The number of ticks for which a client counts as active after a request. While the client holds permits, the window
/// is <see cref="InUseWindowFactor"/> times as long.
/// </param>
public readonly record struct FairLimits(long PerClient, long PerClientContended, long Total, long ContentionWindow)
{
    public const int InUseWindowFactor = 25;

    /// <summary>The capacity that each client can hold even if other clients have exhausted the total.</summary>
    public long Guaranteed { get; init; }
}

/// <summary>The state of one client in a <see cref="FairQueue"/>. Only the queue modifies it.</summary>
public sealed class FairShare
{
    /// <summary>
    /// The ID that orders clients with the same virtual time. It is zero until the client's first request.
    /// </summary>
    internal long Id { get; set; }

    internal long InUse { get; set; }

    /// <summary>The virtual finish time of the capacity that was most recently granted to this client.</summary>
    internal long VirtualFinishTime { get; set; }

    internal LinkedList<FairQueueEntry> Queue { get; } = [];

    /// <summary>
    /// The number of queued entries. It can be read without the queue's lock, in which case it may be slightly stale.
    /// </summary>
    public int Waiting => Queue.Count;
}

class FairQueueEntry(FairShare share, long cost)
{
    public FairShare Share => share;

    public long Cost => cost;
}

/// <summary>
/// Divides capacity among clients with start-time fair queuing: the client that has received the least capacity is
/// served next. This class does not read a clock and is not thread-safe.
/// </summary>
/// <remarks>
/// For example, client A keeps 10,000 requests in flight and client B keeps one request in flight. While A is the only
/// client, it can use up to <see cref="FairLimits.PerClient"/>, so the capacity is never idle. After B's first request,
/// A's usage drops to <see cref="FairLimits.PerClientContended"/> as its requests complete. B never waits, because it
/// uses less capacity than A.
/// </remarks>
sealed class FairQueue(FairLimits limits)
{
    readonly SortedSet<FairShare> waiting = new(
        Comparer<FairShare>.Create((a, b) => (a.VirtualFinishTime, a.Id).CompareTo((b.VirtualFinishTime, b.Id)))
    );
    long inUse;
    long lastShareId;

    /// <summary>The current virtual time, which is the start time of the most recently admitted entry.</summary>
    long virtualTime;

    /// <summary>
    /// Whether the next entry in line is blocked by the total limit. While this flag is set, later entries must not
    /// overtake that entry.
    /// </summary>
    bool isFull;
    (FairShare? Share, long At) last;
    (FairShare? Share, long At) lastOther;

    public int Waiting { get; private set; }

    /// <summary>
    /// Acquires the capacity if it is available immediately. If this method returns <c>false</c>, call
    /// <see cref="Enqueue"/> to wait.
    /// </summary>
    public bool TryAcquire(FairShare share, long cost, long ticks)
    {
        RecordActivity(share, ticks);
        var isGuaranteed = share.InUse + cost <= limits.Guaranteed;
        if (share.Queue.Count > 0 || (!isGuaranteed && (isFull || ExceededLimit(share, cost, ticks) != Limit.None)))
            return false;
        Grant(share, cost);
        return true;
    }

    /// <summary>Returns the capacity that a client can currently hold.</summary>
    public long LimitOf(FairShare share, long ticks) =>
        IsUncontended(share, ticks) ? limits.PerClient : limits.PerClientContended;

    public LinkedListNode<FairQueueEntry> Enqueue(FairQueueEntry entry)
    {
        var node = entry.Share.Queue.AddLast(entry);
        if (entry.Share.Queue.Count == 1)
            waiting.Add(entry.Share);
        Waiting++;
        return node;
    }

    /// <summary>Removes a queued entry. Returns <c>false</c> if the entry has already been granted.</summary>
    public bool Cancel(LinkedListNode<FairQueueEntry> node)
    {
        if (node.List is null)
            return false;
        Remove(node);
        isFull = false;
        return true;
    }

    public void Release(FairShare share, long cost)
    {
        share.InUse -= cost;
        inUse -= cost;
        isFull = false;
    }

    /// <summary>
    /// Grants capacity to the next eligible entry and returns that entry, or returns <c>null</c> if no entry is
    /// eligible. After each call to <see cref="Enqueue"/>, <see cref="Release"/>, or <see cref="Cancel"/>, call this
    /// method repeatedly until it returns <c>null</c>.
    /// </summary>
    public FairQueueEntry? Next(long ticks)
    {
        if (isFull)
            return null;
        foreach (var share in waiting)
        {
            var node = share.Queue.First!;
            switch (ExceededLimit(share, node.Value.Cost, ticks))
            {
                case Limit.Total:
                    isFull = true;
                    return null;
                case Limit.None:
                    Remove(node);
                    Grant(share, node.Value.Cost);
                    return node.Value;
            }
        }
        return null;
    }

    enum Limit
    {
        None,
        PerClient,
        Total,
    }

    Limit ExceededLimit(FairShare share, long cost, long ticks) =>
        // A request that costs more than the limits allow is admitted when no capacity is in use. Otherwise, it would
        // wait forever.
        share.InUse > 0
        && share.InUse + cost > LimitOf(share, ticks)
            ? Limit.PerClient
        : inUse > 0 && inUse + cost > limits.Total ? Limit.Total
        : Limit.None;

    void Grant(FairShare share, long cost)
    {
        virtualTime = Math.Max(virtualTime, share.VirtualFinishTime);
        var isWaiting = share.Queue.Count > 0 && waiting.Remove(share);
        share.VirtualFinishTime = virtualTime + cost;
        if (isWaiting)
            waiting.Add(share);
        share.InUse += cost;
        inUse += cost;
    }

    void Remove(LinkedListNode<FairQueueEntry> node)
    {
        var share = node.Value.Share;
        share.Queue.Remove(node);
        if (share.Queue.Count == 0)
            waiting.Remove(share);
        Waiting--;
    }

    void RecordActivity(FairShare share, long ticks)
    {
        if (share.Id == 0)
            share.Id = ++lastShareId;
        if (last.Share != share)
            lastOther = last;
        last = (share, ticks);
    }

    /// <summary>
    /// Returns whether no other client is active. A client counts as active for longer while it holds permits. This
    /// protects a low-traffic client, which sends no new requests while its current requests wait behind those of a
    /// high-traffic client. If the low-traffic client counted as inactive, its next request would have to wait even
    /// longer.
    /// </summary>
    bool IsUncontended(FairShare share, long ticks)
    {
        var (other, at) = last.Share == share ? lastOther : last;
        return other is null
            || ticks - at
                > (
                    inUse > share.InUse
                        ? FairLimits.InUseWindowFactor * limits.ContentionWindow
                        : limits.ContentionWindow
                );
    }
}
