using Store.Protocol;

namespace Store.State.Membership;

/// <summary>
/// What a member can hold. The limits come from its flags, so they are not part of the replicated state.
/// </summary>
/// <param name="StateBytes">The state limit, at which the member rejects writes.</param>
/// <param name="CeilingBytes">The memory of the state above which the member cannot run at all.</param>
/// <param name="QuotaBytes">The storage quota, or 0 for none.</param>
public sealed record MemberLimits(long StateBytes, long CeilingBytes, long QuotaBytes)
{
    /// <summary>Stands for no limit. It is low enough that adding a margin cannot overflow.</summary>
    public const long Unlimited = long.MaxValue / 2;

    public static MemberLimits None { get; } = new(Unlimited, Unlimited, QuotaBytes: 0);

    /// <summary>The state limit until an upgrade from 0.1.0 is finalized, which that version can hold.</summary>
    public long FirstLevelStateBytes { get; init; } = StateBytes;

    /// <summary>
    /// The memory usage at which new keys, leases, users and roles are rejected. The last eighth of the limit is
    /// reserved for updates to existing keys, because Kubernetes must update a key before it requests a compaction.
    /// </summary>
    internal long EntriesBytes => EntriesBytesOf(StateBytes);

    internal static long EntriesBytesOf(long stateBytes) => stateBytes - stateBytes / 8;

    /// <summary>Returns the limits with the <see cref="StateBytes"/> of a feature level.</summary>
    public MemberLimits At(uint level) =>
        level < FeatureLevels.LargeState ? this with { StateBytes = FirstLevelStateBytes } : this;

    /// <summary>Returns the lower of each limit.</summary>
    public MemberLimits Min(MemberLimits other) =>
        new(
            Math.Min(StateBytes, other.StateBytes),
            Math.Min(CeilingBytes, other.CeilingBytes),
            QuotaBytes == 0 || other.QuotaBytes == 0
                ? Math.Max(QuotaBytes, other.QuotaBytes)
                : Math.Min(QuotaBytes, other.QuotaBytes)
        )
        {
            FirstLevelStateBytes = Math.Min(FirstLevelStateBytes, other.FirstLevelStateBytes),
        };
}
