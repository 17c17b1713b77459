namespace Store.Rpc.FlowControl;

/// <summary>The limits of a <see cref="FairQueue"/>, in the same unit as its costs (seats or bytes).</summary>
/// <param name="Shared">The capacity that any client can use as long as it is free.</param>
/// <param name="Total">
/// The hard limit. The capacity above <paramref name="Shared"/> is for clients that hold less than their share.
/// </param>
public readonly record struct FairLimits(long Shared, long Total)
{
    /// <summary>The capacity of one client. It exceeds <see cref="Shared"/> only while the others are quiet.</summary>
    public long PerClient { get; init; } = Shared;

    /// <summary>Whether a client gets its share even if the others have reached <see cref="Total"/>.</summary>
    public bool GuaranteesShares { get; init; }

    /// <summary>
    /// The capacity up to which busy clients exceed their shares while light clients are very active.
    /// </summary>
    public long Contended { get; init; } = Shared;

    internal long MaxCapacity => Math.Max(Shared, PerClient);
}

/// <summary>The state of one client in a <see cref="FairQueue"/>. Only the queue modifies it.</summary>
/// <param name="isTenant">
/// A tenant gets at most twice <see cref="FairLimits.Shared"/>, because it would delay the tenants on other members.
/// </param>
public sealed class FairShare(bool isTenant = false)
{
    /// <summary>
    /// The capacity that the client holds. Like <see cref="Waiting"/>, it can be read without a lock.
    /// </summary>
    public long InUse { get; internal set; }

    public int Waiting => Queue.Count;

    internal bool IsTenant => isTenant;

    /// <summary>
    /// The ID that orders clients with the same virtual time. It is zero until the client first waits.
    /// </summary>
    internal long Id { get; set; }

    /// <summary>The virtual time at which the client's first waiting entry is due.</summary>
    internal long DueTime { get; set; }

    /// <summary>The virtual time at which the client has paid for entries that cost more than they held.</summary>
    internal long PaidAt { get; set; }

    internal LinkedList<FairQueueEntry> Queue { get; } = [];
}

class FairQueueEntry(FairShare share, long cost)
{
    public FairShare Share => share;

    public long Cost => cost;
}

/// <summary>
/// Divides capacity among clients, and leaves none unused while a client waits for it. Waiting entries are ordered by
/// self-clocked fair queuing (Golestani, 1994), so cheap entries go first, but expensive ones are never starved. This
/// class does not read a clock and is not thread-safe.
/// </summary>
/// <remarks>
/// For example, 64 seats are shared, and client A holds all of them with thousands of requests waiting. Client B's
/// request starts at once, because B holds less than its share. A gets no further seat until fewer than 64 are in use,
/// so it loses one seat, and only while B's request runs. If B also has a backlog, they take turns.
/// </remarks>
sealed class FairQueue(FairLimits limits)
{
    const double GrowthPerEntry = 0.125;

    readonly SortedSet<FairShare> waiting = new(
        Comparer<FairShare>.Create((a, b) => (a.DueTime, a.Id).CompareTo((b.DueTime, b.Id)))
    );

    long inUse;
    long lastShareId;
    long virtualTime;

    /// <summary>The number of clients that hold capacity.</summary>
    int holders;

    /// <summary>
    /// The capacity up to which clients exceed their shares. More gives larger batches at the expense of latency, so
    /// it grows with each entry of a busy client, and is halved by each entry of a light one.
    /// </summary>
    double capacity = limits.MaxCapacity;

    public int Waiting { get; private set; }

    /// <summary>
    /// The entry that is next in line but exceeds the total. No entry that is due later overtakes it.
    /// </summary>
    public FairQueueEntry? Blocked { get; private set; }

    /// <summary>The capacity that must be released for <see cref="Blocked"/>.</summary>
    public long Shortage => Blocked is null ? 0 : inUse + Blocked.Cost - limits.Total;

    /// <summary>
    /// The cheapest entry of the clients that hold the least. It may be waiting behind <see cref="Blocked"/>.
    /// </summary>
    public FairQueueEntry? Neediest =>
        waiting.Select(share => share.Queue.First!.Value).MinBy(entry => (entry.Share.InUse, entry.Cost));

    /// <summary>Each holder's share. One more is set aside for the next client.</summary>
    long EqualShare => Math.Max(1, limits.Shared / (holders + 1));

    /// <summary>
    /// Acquires the capacity if it is available immediately. If this method returns <c>false</c>, call
    /// <see cref="Enqueue"/> to wait.
    /// </summary>
    public bool TryAcquire(FairShare share, long cost)
    {
        var dueTime = StartTime(share) + cost;
        if (share.Waiting > 0 || !IsEntitled(share, cost) || !Fits(share, cost, dueTime))
            return false;
        Grant(share, cost, dueTime);
        return true;
    }

    /// <summary>Returns the capacity that a client can hold now. Without the lock, the result may be stale.</summary>
    public long LimitOf(FairShare share) => Math.Min(limits.PerClient, Math.Max(EqualShare, SpareFor(share)));

    public LinkedListNode<FairQueueEntry> Enqueue(FairQueueEntry entry)
    {
        var node = entry.Share.Queue.AddLast(entry);
        if (entry.Share.Waiting == 1)
            Schedule(entry.Share);
        Waiting++;
        return node;
    }

    /// <summary>Removes a queued entry. Returns <c>false</c> if the entry has already been granted.</summary>
    public bool Cancel(LinkedListNode<FairQueueEntry> node)
    {
        if (node.List is null)
            return false;
        Remove(node);
        return true;
    }

    /// <param name="debt">What the entry has cost beyond the capacity that it held.</param>
    public void Release(FairShare share, long cost, long debt = 0)
    {
        Add(share, -cost);
        if (debt == 0)
            return;
        share.PaidAt = StartTime(share) + debt;
        if (waiting.Remove(share))
            Schedule(share);
    }

    /// <summary>
    /// Grants capacity to the next eligible entry and returns that entry, or returns <c>null</c> if no entry is
    /// eligible. After each call to <see cref="Enqueue"/>, <see cref="Release"/>, or <see cref="Cancel"/>, call this
    /// method repeatedly until it returns <c>null</c>.
    /// </summary>
    public FairQueueEntry? Next()
    {
        Blocked = null;
        if (Waiting == 0)
            return null;
        foreach (var share in waiting)
        {
            var node = share.Queue.First!;
            if (!IsEntitled(share, node.Value.Cost))
                continue;
            if (Fits(share, node.Value.Cost, share.DueTime))
            {
                Grant(share, node.Value.Cost, share.DueTime);
                Remove(node);
                return node.Value;
            }
            Blocked ??= node.Value;
        }
        return null;
    }

    long StartTime(FairShare share) => Math.Max(virtualTime, share.PaidAt);

    long SpareFor(FairShare share) =>
        (long)(share.IsTenant ? Math.Min(capacity, 2 * limits.Shared) : capacity) - (inUse - share.InUse);

    /// <summary>
    /// An entry may exceed the limit. Otherwise, cheap entries would take all capacity as it is released.
    /// </summary>
    bool IsEntitled(FairShare share, long cost) =>
        share.InUse + cost <= limits.PerClient && share.InUse < LimitOf(share);

    bool Fits(FairShare share, long cost, long dueTime) =>
        (inUse + cost <= limits.Total && (Blocked is null || dueTime < Blocked.Share.DueTime))
        || (limits.GuaranteesShares && share.InUse + cost <= EqualShare);

    void Grant(FairShare share, long cost, long dueTime)
    {
        virtualTime = Math.Max(virtualTime, dueTime);

        var isLight = share.InUse < EqualShare && inUse - share.InUse >= EqualShare;
        capacity = Math.Clamp(isLight ? capacity / 2 : capacity + GrowthPerEntry, limits.Contended, limits.MaxCapacity);
        Add(share, cost);
    }

    void Add(FairShare share, long cost)
    {
        holders += Math.Sign(share.InUse + cost) - Math.Sign(share.InUse);
        share.InUse += cost;
        inUse += cost;
    }

    void Schedule(FairShare share)
    {
        if (share.Id == 0)
            share.Id = ++lastShareId;
        share.DueTime = StartTime(share) + share.Queue.First!.Value.Cost;
        waiting.Add(share);
    }

    void Remove(LinkedListNode<FairQueueEntry> node)
    {
        var share = node.Value.Share;
        var wasFirst = node.Previous is null && waiting.Remove(share);
        share.Queue.Remove(node);
        if (wasFirst && share.Waiting > 0)
            Schedule(share);
        Waiting--;
    }
}
