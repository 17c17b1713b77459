using Store.Node.Configuration;
using Store.Node.Memory;
using Store.Protocol.Replication;
using Store.State.EtcdFormat;
using Store.State.Links;
using Store.State.Membership;

namespace Store.Node.Bootstrap;

/// <summary>Checks data against the limits of a member that does not run yet.</summary>
public static class MemberCapacity
{
    public static Capacity Of(MemberLimits limits, uint level) =>
        new(limits.QuotaBytes, FreeDiskBytes: long.MaxValue)
        {
            MemoryAdvice = bytes => MemoryBudget.AdviceFor(bytes, level),
        };

    /// <summary>Returns why a member with these limits would soon reject writes, or <c>null</c>.</summary>
    public static Problem? CheckWritable(MemberLimits limits, StateSize size) =>
        Of(limits, size.FeatureLevel).CheckWritable(size, limits.At(size.FeatureLevel).StateBytes);

    /// <summary>Returns options with which a restore throws unless the member would accept writes.</summary>
    /// <param name="knowsQuota">
    /// Whether the command was given the member's quota. Restore procedures that were written for etcd omit it.
    /// </param>
    public static RestoreOptions Limit(RestoreOptions options, NodeOptions member, bool knowsQuota) =>
        options with
        {
            RequireRoom = size => RequireRoom(member, knowsQuota, size),
            MaxIndexBytes = MaxIndexBytes(member),
        };

    /// <summary>Makes the check of <see cref="Limit"/> without restoring anything.</summary>
    /// <returns>The size of the restored state.</returns>
    public static StateSize RequireRoom(
        NodeOptions member,
        bool knowsQuota,
        Func<string, IEnumerable<BackendPair>> read,
        RestoreOptions options
    )
    {
        var size = Measure(read, options, MaxIndexBytes(member));
        RequireRoom(member, knowsQuota, size);
        return size;
    }

    /// <summary>
    /// Returns the flags that a member needs for this much data, or <c>null</c> if any member can hold it.
    /// </summary>
    public static string? DescribeNeeds(StateSize size)
    {
        var budget = MemoryBudget.For(size.MemoryBytes, size.FeatureLevel);
        List<string> needs = [];
        if (budget.Bytes > MemoryBudget.MinBytes)
            needs.Add($"a memory budget of at least {budget}");
        if (new Capacity(NodeOptions.DefaultQuotaBytes, long.MaxValue).CheckQuota(size.DataBytes) is { })
            needs.Add($"--quota-backend-bytes above {size.DataBytes}");
        return needs is [] ? null : $"every member needs {string.Join(" and ", needs)}";
    }

    static void RequireRoom(NodeOptions member, bool knowsQuota, StateSize size)
    {
        var limits = knowsQuota ? member.Limits : member.Limits with { QuotaBytes = 0 };
        if (CheckWritable(limits, size) is { } problem)
            throw new BootException($"nothing was restored, because the member would reject writes: {problem.Message}");
    }

    /// <summary>A restore may need a second index. Half of the ceiling is never below the state limit.</summary>
    static long MaxIndexBytes(NodeOptions member) => member.Limits.CeilingBytes / 2;

    static StateSize Measure(Func<string, IEnumerable<BackendPair>> read, RestoreOptions options, long maxIndexBytes)
    {
        try
        {
            return StateSize.Of(read, options.MarkCompacted, maxIndexBytes);
        }
        catch (BackendFormatException e)
        {
            throw new Storage.StorageException($"the snapshot cannot be restored: {e.Message}", e);
        }
    }
}
