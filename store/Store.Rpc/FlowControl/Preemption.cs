namespace Store.Rpc.FlowControl;

/// <summary>
/// Takes capacity back from tenants by aborting their calls. A client decides how long it holds the memory of a
/// message, so enough tenants that stop reading or sending could otherwise exhaust any limit. This class is not
/// thread-safe.
/// </summary>
sealed class Preemption(TimeProvider time)
{
    /// <summary>The time for which a call keeps its permit in any case.</summary>
    public static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(1);

    /// <summary>The calls that have not been aborted, oldest first.</summary>
    readonly LinkedList<Holder> holders = [];

    /// <summary>The capacity that aborted calls are about to release.</summary>
    long releasing;

    public LinkedListNode<Holder> Add(FairShare share, long cost, Action abort) =>
        holders.AddLast(new Holder(share, cost, time.GetTimestamp(), abort));

    public void Remove(LinkedListNode<Holder> node)
    {
        if (node.List is null)
            releasing -= node.Value.Cost;
        else
            holders.Remove(node);
    }

    /// <summary>Aborts the oldest calls of the tenant that holds the most, until the blocked entry will fit.</summary>
    public void MakeRoom(FairQueue queue)
    {
        while (queue.Blocked is { } blocked && releasing < queue.Shortage && Choose(blocked) is { } holder)
        {
            holders.Remove(holder);
            releasing += holder.Cost;
            FlowControlMetrics.ResponsesAborted.Add();
            holder.Abort();
        }
    }

    /// <summary>
    /// A single call is not aborted for one that needs as much, because two such calls would keep aborting each other.
    /// </summary>
    Holder? Choose(FairQueueEntry blocked) =>
        holders
            .TakeWhile(holder => time.GetElapsedTime(holder.Since) >= GracePeriod)
            .Where(holder => holder.Share.InUse > blocked.Share.InUse)
            .Where(holder => holders.Count > 1 || holder.Cost > blocked.Cost || !blocked.Share.IsTenant)
            .MaxBy(holder => holder.Share.InUse);

    public sealed record Holder(FairShare Share, long Cost, long Since, Action Abort);
}
