using Store.Protocol;
using Store.Protocol.Replicated;
using Store.State.Leases;

namespace Store.State.Commands;

/// <summary>The options of the proposing member that a command may have to record.</summary>
/// <param name="SliceKeys">The number of changes per slice, or zero to apply every command at once.</param>
/// <param name="NewLeaseId">A random positive ID for a lease grant that has none.</param>
/// <param name="RetainsHistory">Returns whether a compaction keeps the compacted history.</param>
readonly record struct ProposalSettings(
    uint SliceKeys,
    long MaxResponseBytes,
    long MaxDeletedKeys,
    long MinLeaseTtlSeconds,
    LeaseId NewLeaseId,
    Func<Command, bool> RetainsHistory
)
{
    public uint FeatureLevel { get; init; }

    /// <summary>
    /// Whether the size of a revision is limited. Version 0.1.0 holds a whole revision in memory for each watch stream
    /// and standby.
    /// </summary>
    public bool LimitsRevisions => FeatureLevel < FeatureLevels.LargeState;
}
