using Store.Node.Memory;

namespace Store.Memory;

/// <summary>Sets the hard limit of the garbage collector's heap to what native memory leaves of the budget.</summary>
sealed class HeapLimit
{
    readonly MemoryBudget budget;

    /// <summary>The runtime reserves address space only for the limit with which it started.</summary>
    readonly long maxBytes = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
    long bytes = long.MaxValue;

    public HeapLimit(MemoryBudget budget)
    {
        this.budget = budget;
        Follow(nativeBytes: 0);
    }

    /// <summary>The limit changes in steps, because each change pauses all threads briefly.</summary>
    long Step => budget.Heap / 32;

    public void Follow(long nativeBytes)
    {
        var wanted = Math.Min(maxBytes, Math.Max(budget.Work.Total / 2, budget.Heap - (nativeBytes / Step + 1) * Step));
        if (!budget.IsLimit || (wanted >= bytes && wanted - bytes < 2 * Step) || TrySet(wanted))
            return;
        // The heap has committed more than the new limit. If that is not garbage, the next call tries again.
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive);
        TrySet(wanted);
    }

    bool TrySet(long limit)
    {
        try
        {
            AppContext.SetData("GCHeapHardLimit", (ulong)limit);
            GC.RefreshMemoryLimit();
            bytes = limit;
            return true;
        }
        catch (InvalidOperationException)
        {
            return false;
        }
    }
}
