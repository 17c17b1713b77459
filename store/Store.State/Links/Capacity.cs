using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.State.EtcdFormat;
using Store.State.Keyspaces;
using Store.State.Quotas;
using Store.State.Views;

namespace Store.State.Links;

/// <summary>The room that a cluster has for a site's data.</summary>
/// <param name="QuotaBytes">The lowest quota of its members, or 0 for none.</param>
/// <param name="FreeDiskBytes">The free disk space, excluding the reserve.</param>
public readonly record struct Capacity(long QuotaBytes, long FreeDiskBytes)
{
    /// <summary>
    /// The part of the data that must be free in addition, for the writes during and after a switchover.
    /// </summary>
    const int SpareDivisor = 32;

    /// <summary>Returns the remedy for a state that needs this much memory, which names the memory budget.</summary>
    public Func<long, string> MemoryAdvice { get; init; } = static _ => "raise the memory budget of every member";

    /// <summary>Returns why a member with this state limit would soon reject writes, or <c>null</c>.</summary>
    public Problem? CheckWritable(StateSize size, long stateLimit) =>
        CheckMemory(size.MemoryBytes + size.MemoryBytes / SpareDivisor, StatePressure.MaxEntriesBytes(stateLimit))
        ?? CheckQuota(size.DataBytes + size.DataBytes / SpareDivisor);

    /// <summary>
    /// Returns why the cluster, or a tenant in it, would soon reject writes, or <c>null</c>. History counts, except for
    /// that of tenants, which the cluster removes automatically.
    /// </summary>
    public Problem? CheckWritable(StateView view, Tenant? tenant = null)
    {
        var memory = MemoryFor(view, tenant, growth: 1);
        return CheckWritable(new StateSize(memory, view.LiveBytes), view.Limits.StateBytes);
    }

    /// <summary>
    /// Describes a lack of memory that has stopped replication, with an estimate for all of the source.
    /// </summary>
    public Problem DescribeShortage(StateView view, Tenant? tenant, SourceInfo source)
    {
        var copied = tenant is null ? view.LiveBytes : view.UsageOf(tenant.Id).Bytes;
        var growth = copied == 0 ? 1 : Math.Max(1, (double)source.Bytes / copied);
        return OverMemory(Math.Max(view.ResidentBytes, MemoryFor(view, tenant, growth)), view.Limits.EntriesBytes);
    }

    public Problem? CheckQuota(long bytes) =>
        QuotaBytes > 0 && bytes > QuotaBytes ? Problems.OverQuota(bytes, QuotaBytes) : null;

    /// <summary>
    /// Returns why a cluster with this much data could not accept writes, or <c>null</c> if it could.
    /// </summary>
    internal Problem? CheckData(StateView view, long bytes, long memoryBytes) =>
        CheckMemory(memoryBytes, view.Limits.EntriesBytes) ?? CheckQuota(bytes);

    /// <summary>Returns why a copy of the source does not fit, or <c>null</c> if it does.</summary>
    public Problem? CheckCopy(StateView view, SourceInfo source, bool isStaged)
    {
        // The batches and the rows that are built from them both exist until the engine reclaims deleted rows.
        var needed = 2 * source.Bytes;
        var hasRoom = needed <= FreeDiskBytes && view.Cluster.Disks.Values.All(level => level == DiskLevel.Sufficient);
        if (CheckData(view, source.Bytes, source.MemoryBytes) is { } problem)
            return problem;
        return hasRoom || !isStaged
            ? null
            : Problems.Of(
                ProblemReason.InsufficientDisk,
                $"a new copy next to the current data needs {Problems.MiB(needed)} on each member; add disk space, or"
                    + " take a backup and then discard the data with 'store standby rejoin --in-place'"
            );
    }

    /// <param name="growth">The factor by which the tenant, or else the whole state, will grow.</param>
    static long MemoryFor(StateView view, Tenant? tenant, double growth)
    {
        var all = view.ResidentBytes - view.TenantHistoryBytes;
        if (tenant is null)
            return (long)(all * growth);
        var own = view.UsageOf(tenant.Id).ResidentBytes;
        return SharedCapacity.MemoryNeededFor((long)(own * growth), others: all - own, view.Auth.Tenants);
    }

    Problem? CheckMemory(long bytes, long available) => bytes < available ? null : OverMemory(bytes, available);

    Problem OverMemory(long bytes, long available) =>
        Problems.Of(
            ProblemReason.InsufficientMemory,
            $"the keys need {Problems.MiB(bytes)} of memory, but the smallest member has only"
                + $" {Problems.MiB(available)} for them; {MemoryAdvice(bytes)}"
        );
}
