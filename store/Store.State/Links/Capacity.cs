using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.State.Views;

namespace Store.State.Links;

/// <summary>The room that a member has for a site's data.</summary>
/// <param name="QuotaBytes">The cluster's quota, or 0 for none.</param>
/// <param name="FreeDiskBytes">The free disk space, excluding the reserve.</param>
public readonly record struct Capacity(long QuotaBytes, long FreeDiskBytes)
{
    public Problem? CheckQuota(long bytes) =>
        QuotaBytes > 0 && bytes > QuotaBytes ? Problems.OverQuota(bytes, QuotaBytes) : null;

    /// <summary>
    /// Returns why a cluster with this much data could not accept writes, or <c>null</c> if it could.
    /// </summary>
    internal Problem? CheckData(StateView view, long bytes, long memoryBytes) =>
        memoryBytes < view.SharedMemory.Total
            ? CheckQuota(bytes)
            : Problems.Of(
                ProblemReason.InsufficientMemory,
                $"the keys need {Problems.MiB(memoryBytes)} of memory, but this cluster has only"
                    + $" {Problems.MiB(view.SharedMemory.Total)} for them; raise its memory limit"
            );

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
}
