using Store.Node.Configuration;
using Store.Node.Memory;
using Store.State.EtcdFormat;
using Store.State.Links;
using Store.State.Membership;

namespace Store.Node.Bootstrap;

/// <summary>Checks data against the limits of a member that does not run yet.</summary>
public static class MemberCapacity
{
    public static Capacity Of(MemberLimits limits) =>
        new(limits.QuotaBytes, FreeDiskBytes: long.MaxValue) { MemoryAdvice = MemoryBudget.AdviceFor };

    /// <summary>Throws unless a member that is restored from a backend would accept writes.</summary>
    /// <param name="knowsQuota">
    /// Whether the command was given the member's quota. Restore procedures that were written for etcd omit it.
    /// </param>
    /// <returns>The size of the restored state.</returns>
    public static StateSize RequireRoom(
        NodeOptions member,
        bool knowsQuota,
        Func<string, IEnumerable<BackendPair>> read,
        RestoreOptions options
    )
    {
        var limits = knowsQuota ? member.Limits : member.Limits with { QuotaBytes = 0 };
        var size = Measure(read, options);
        return Of(limits).CheckWritable(size, limits.StateBytes) is { } problem
            ? throw new BootException(
                $"nothing was restored, because the member would reject writes: {problem.Message}"
            )
            : size;
    }

    /// <summary>
    /// Returns the flags that a member needs for this much data, or <c>null</c> if any member can hold it.
    /// </summary>
    public static string? DescribeNeeds(StateSize size)
    {
        var budget = MemoryBudget.For(size.MemoryBytes);
        List<string> needs = [];
        if (budget.Bytes > MemoryBudget.MinBytes)
            needs.Add($"a memory budget of at least {budget}");
        if (Of(MemberLimits.None with { QuotaBytes = NodeOptions.DefaultQuotaBytes }).CheckQuota(size.DataBytes) is { })
            needs.Add($"--quota-backend-bytes above {size.DataBytes}");
        return needs is [] ? null : $"every member needs {string.Join(" and ", needs)}";
    }

    static StateSize Measure(Func<string, IEnumerable<BackendPair>> read, RestoreOptions options)
    {
        try
        {
            return StateSize.Of(read, options.MarkCompacted);
        }
        catch (BackendFormatException e)
        {
            throw new Storage.StorageException($"the snapshot cannot be restored: {e.Message}", e);
        }
    }
}
