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

    public LinkedListNode<Holder> Add(FairShare share, long cost, IPreemptible call) =>
        holders.AddLast(new Holder(share, cost, call) { Since = time.GetTimestamp() });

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
        foreach (var proposing in holders.Where(holder => holder.Call.IsProposing))
            proposing.Since = time.GetTimestamp();
        while (releasing < queue.Shortage && Choose(queue.Neediest!) is { } holder)
        {
            holders.Remove(holder);
            releasing += holder.Cost;
            FlowControlMetrics.ResponsesAborted.Add();
            holder.Call.Abort();
        }
    }

    Holder? Choose(FairQueueEntry waiting) =>
        holders
            .Where(holder => holder.Share.InUse > waiting.Share.InUse)
            .Where(holder => time.GetElapsedTime(holder.Since) >= GracePeriodOf(holder, waiting))
            .MaxBy(holder => holder.Share.InUse);

    /// <summary>Two calls that each need all capacity get more time, or they would keep aborting each other.</summary>
    TimeSpan GracePeriodOf(Holder holder, FairQueueEntry waiting) =>
        holders.Count == 1 && holder.Cost <= waiting.Cost && waiting.Share.IsTenant ? 10 * GracePeriod : GracePeriod;

    public sealed record Holder(FairShare Share, long Cost, IPreemptible Call)
    {
        /// <summary>The timestamp at which the grace period started.</summary>
        public long Since { get; set; }
    }
}

/// <summary>A call that <see cref="Preemption"/> can abort. Its members are used from other threads.</summary>
public interface IPreemptible
{
    /// <summary>
    /// Whether the call waits for a proposal, which cannot be withdrawn. Aborting it would free nothing.
    /// </summary>
    bool IsProposing { get; }

    void Abort();
}
