using Store.Net.Connections;
using Store.Node;
using Store.Node.Memory;
using Store.Rpc.FlowControl;
using Store.State.Mvcc;

namespace Store.Memory;

/// <summary>
/// Applies the decisions of <see cref="SharedMemory"/>. Connections and watchers ask for their limit whenever they
/// grow. A poll takes memory back from each class that exceeds its limit.
/// </summary>
sealed class MemoryBalancer
{
    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>The polls between two collections that look for old indexes, while writes cause none.</summary>
    const int PollsPerCollection = 50;

    const long MinRetainedBytes = 8 << 20;

    readonly SharedMemory shared;
    readonly HeapLimit heap;
    readonly StoreNode node;
    readonly FlowController flow;
    readonly ConnectionLimit connections;
    long valueBytes;
    int sweptCollections;
    int pollsWithOldIndexes;

    public MemoryBalancer(
        MemoryBudget budget,
        HeapLimit heap,
        StoreNode node,
        FlowController flow,
        ConnectionLimit connections
    )
    {
        shared = budget.Shared;
        this.heap = heap;
        this.node = node;
        this.flow = flow;
        this.connections = connections;
        valueBytes = shared.Values.Usual;
        connections.MemoryLimit = () => Limits.Connections;
        flow.Watchers.Limit = () => Limits.Watchers;
        flow.PinnedViews.RetainedBytes = () => RetainedBytes;
    }

    /// <summary>The memory of the key indexes, with a sixteenth for the gaps that the C allocator leaves.</summary>
    static long IndexBytes => ProcessIndexes.Bytes / 16 * 17;

    /// <summary>The memory of old versions of the index, and of an index that a snapshot replaces.</summary>
    long RetainedBytes => ProcessIndexes.Bytes - node.Loop.View.IndexBytes;

    MemoryLimits Limits =>
        shared.Divide(
            new MemoryUsage(IndexBytes + node.Loop.View.ObjectBytes, connections.Bytes, flow.Watchers.LentBytes)
        );

    /// <summary>Returns the time until the next poll.</summary>
    public TimeSpan Poll()
    {
        flow.PinnedViews.Enforce(node.Loop.View);
        flow.Watchers.Recall();
        connections.CloseAboveLimit();
        var limits = Limits;
        flow.Memory.SetLimit(limits.Clients);
        ReleaseStateMemory(limits.Values);
        CollectOldIndexes();
        // About half of a connection's memory belongs to OpenSSL and the kernel.
        heap.Follow(IndexBytes + connections.Bytes / 2);
        return PollInterval;
    }

    void ReleaseStateMemory(long values)
    {
        var collections = GC.CollectionCount(0);
        var mayFree = RetainedBytes > MinRetainedBytes || collections != sweptCollections;
        if (mayFree || values != valueBytes || values < shared.Values.Usual)
            node.ReleaseMemory(values);
        (valueBytes, sweptCollections) = (values, collections);
    }

    void CollectOldIndexes()
    {
        var hasOldIndexes = RetainedBytes > Math.Max(MinRetainedBytes, node.Loop.View.IndexBytes / 4);
        pollsWithOldIndexes = hasOldIndexes ? pollsWithOldIndexes + 1 : 0;
        if (pollsWithOldIndexes % PollsPerCollection == 1)
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
    }
}
