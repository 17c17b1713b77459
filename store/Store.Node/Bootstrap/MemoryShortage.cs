using Store.Node.Configuration;
using Store.Node.Memory;
using Store.Protocol;
using Store.State.Mvcc;
using Store.State.Quotas;
using Store.State.Views;
using Store.Storage.Data;

namespace Store.Node.Bootstrap;

/// <summary>
/// Creates the errors that stop a member whose memory budget is too small, which name the budget it needs.
/// </summary>
public static class MemoryShortage
{
    /// <summary>Returns whether loading data has failed for lack of memory.</summary>
    internal static bool IsCauseOf(Exception failure) => failure is StateTooLargeException or OutOfMemoryException;

    /// <summary>Returns the error for a data directory that could not be loaded.</summary>
    internal static BootException OfDirectory(NodeOptions options)
    {
        var stored = StoredSize.Of(options.DataDirectory, options.WalDirectory);
        var needed = MemoryBudget.For(stored.State.MemoryBytes, stored.State.FeatureLevel, stored.LogBytes);
        return Of($"the data in {options.DataDirectory}", options.Memory, needed);
    }

    /// <summary>Returns the error for a state that needs this much memory.</summary>
    internal static BootException OfState(MemoryBudget budget, long stateBytes, uint level) =>
        Of("the cluster's data", budget, MemoryBudget.For(stateBytes, level));

    /// <summary>Returns the error for an allocation that has failed outside the loading of data.</summary>
    public static BootException OfProcess(MemoryBudget budget, StateView? view = null) =>
        Of("the work of this process", budget, view is null ? budget : MemoryBudget.For(view));

    /// <summary>
    /// Throws if the cluster would reject new keys because of this member. A member may always join a cluster that is
    /// full anyway, so that a lost member can be replaced.
    /// </summary>
    internal static void RequireRoomToJoin(MemoryBudget budget, long stateBytes, long clusterLimit, uint level)
    {
        var limit = budget.StateAt(level);
        if (limit < clusterLimit && stateBytes >= StatePressure.MaxEntriesBytes(limit))
            throw OfState(budget, stateBytes, level);
    }

    /// <summary>If the estimate does not explain the shortage, the advice is to double the budget.</summary>
    static BootException Of(string subject, MemoryBudget budget, MemoryBudget needed) =>
        new(
            $"the memory budget of {budget} is too small for {subject}; raise --memory-budget or the container's"
                + $" memory limit to at least {(needed.Bytes > budget.Bytes ? needed : new(2 * budget.Bytes))}",
            ExitCode.InsufficientMemory
        );
}
