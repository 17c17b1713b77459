using System.Runtime.InteropServices;
using Store.Protocol;

namespace Store.State.Mvcc;

/// <summary>The memory of a state's keys, and how much of it counts toward the state limit.</summary>
[StructLayout(LayoutKind.Auto)]
readonly record struct KeyMemory
{
    /// <summary>The memory that the index and the lease attachments take.</summary>
    public long Bytes { get; init; }

    /// <summary>The part of <see cref="Bytes"/> that older revisions and deleted keys take.</summary>
    public long HistoryBytes { get; init; }

    /// <summary>
    /// The part of <see cref="Bytes"/> for keys that were deleted at the compacted revision. It does not count toward
    /// the limit, for the reason given at <see cref="ResidentCost.ForKey(int, int, in KeyChange)"/>.
    /// </summary>
    public long TombstoneBytes { get; init; }

    /// <summary>The total <see cref="ResidentCost"/> of the keys.</summary>
    public long NominalBytes { get; init; }

    public long NominalHistoryBytes { get; init; }

    public long LiveKeys { get; init; }

    public long CountedBytes => Bytes - TombstoneBytes;

    public long NominalLiveBytes => NominalBytes - NominalHistoryBytes;

    /// <summary>Returns the bytes that count toward the state limit of a feature level.</summary>
    public long ChargeAt(uint level) => LiveChargeAt(level) + HistoryChargeAt(level);

    public long HistoryChargeAt(uint level) => level < FeatureLevels.LargeState ? NominalHistoryBytes : HistoryBytes;

    /// <remarks>
    /// The charge has a floor, which typical keys are close to. It limits how much members differ whose leaves are
    /// filled differently, and keeps the growth from deleting every key below the size of the state.
    /// </remarks>
    long LiveChargeAt(uint level) =>
        level < FeatureLevels.LargeState
            ? NominalLiveBytes
            : Math.Max(CountedBytes - HistoryBytes, NominalLiveBytes / 4 + LiveKeys * OlderRow.Bytes);

    public KeyMemory WithAttachments(long bytes) => this with { Bytes = Bytes + bytes };
}
