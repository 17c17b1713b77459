using System.Collections.Immutable;
using Store.Protocol;
using Store.Protocol.Replicated;
using Store.State.Membership;

namespace Store.State.StateMachines;

public sealed record StateOptions
{
    /// <summary>
    /// The size of the in-memory cache of current values, in bytes. Other values are read from the engine.
    /// </summary>
    public long ValueCacheBytes { get; init; } = 40 << 20;

    /// <summary>The size of the in-memory buffer of recent events for watchers, in bytes.</summary>
    public long EventTailBytes { get; init; } = 8 << 20;

    /// <summary>
    /// The maximum number of bytes of changes to buffer in memory. A command that exceeds this size is written to the
    /// engine in parts before it completes.
    /// </summary>
    public long MaxBatchBytes { get; init; } = 4 << 20;

    /// <summary>
    /// The number of key changes above which a command that this member proposes is applied in slices of that size, or
    /// zero to apply every command at once. See <see cref="SliceRunner"/>.
    /// </summary>
    public uint SliceKeys { get; init; }

    /// <summary>The quota on live bytes. Zero or a negative value disables the quota.</summary>
    public long QuotaBytes { get; init; } = 2L << 30;

    /// <summary>
    /// The limit for <see cref="StateView.ResidentBytes"/>. Commands that would exceed it are rejected before they are
    /// proposed.
    /// </summary>
    public long MaxResidentBytes { get; init; } = MemberLimits.Unlimited;

    /// <summary>See <see cref="MemberLimits.FirstLevelStateBytes"/>. By default, all levels have one limit.</summary>
    public long? FirstLevelResidentBytes { get; init; }

    /// <summary>The feature level whose limits apply to a cluster that has not chosen its level yet.</summary>
    public uint NewClusterLevel { get; init; } = FeatureLevels.Oldest;

    /// <summary>The <see cref="StateView.UsedBytes"/> above which a stored state is not loaded.</summary>
    public long CeilingBytes { get; init; } = MemberLimits.Unlimited;

    /// <summary>The maximum memory for the response to one command, in bytes.</summary>
    public long MaxResponseBytes { get; init; } = 128 << 20;

    /// <summary>
    /// The maximum number of keys that one command may delete or one lease may have, or zero for no limit.
    /// </summary>
    public long MaxDeletedKeys { get; init; }

    /// <summary>The minimum lease TTL in seconds, which is 1.5 election timeouts rounded up.</summary>
    public long MinLeaseTtlSeconds { get; init; } = 2;

    /// <summary>
    /// Whether the compactions that this member proposes retain their history. If so, the leader must propose
    /// <see cref="TrimHistory"/> commands to remove it.
    /// </summary>
    public bool RetainsHistory { get; init; }

    /// <summary>
    /// The entries that are applied as if they were empty, because applying them stops every member. Unlike the other
    /// options, this one must be the same on all members.
    /// </summary>
    public ImmutableArray<EntryFingerprint> SkippedEntries { get; init; } = [];
}
