using Store.Protocol.Replication;
using Store.State.EtcdFormat;
using Store.State.Mvcc;

namespace Store.State.Links;

/// <summary>Orders all promotions, so that any two sites agree on the primary. See docs/design/sites.md.</summary>
public static class Ranks
{
    const long RevisionsPerMs = 1_000;

    /// <summary>About 30 years. It limits the revisions that a wrong clock can waste.</summary>
    const long MaxElapsedMs = 1_000_000_000_000;

    /// <summary>Returns whether an epoch has a rank, and the other has none or a lower one.</summary>
    public static bool Outranks(Epoch? epoch, Epoch? other) =>
        epoch?.Rank is { } rank && (other?.Rank is not { } lower || KeyOf(rank).CompareTo(KeyOf(lower)) > 0);

    /// <summary>
    /// Returns the revision to which a fork skips. The fixed part separates it from the previous primary. The part that
    /// grows with time separates it from the forks of sites that it cannot reach, and makes the later of them win.
    /// </summary>
    /// <param name="known">The highest revision that the cluster knows of.</param>
    /// <param name="latest">The highest known rank.</param>
    internal static long ForkRevision(long known, Rank latest, long nowMs)
    {
        var elapsedMs = (long)Int128.Min(Int128.Abs((Int128)nowMs - latest.ForkTimeMs), MaxElapsedMs);
        return Math.Min(known, Revision.MaxValue) + RestoreOptions.Default.BumpRevision + elapsedMs * RevisionsPerMs;
    }

    /// <summary>
    /// Among data that has never forked, the first to have sites wins, so a site that was recreated by mistake loses.
    /// </summary>
    static (long, long, ulong, ulong) KeyOf(Rank rank) =>
        (rank.ForkRevision, -rank.ForkTimeMs, rank.ForkId, rank.Switchovers);
}
