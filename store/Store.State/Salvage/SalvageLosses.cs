using Google.Protobuf;
using Store.Raft;
using Store.State.Mvcc;

namespace Store.State.Salvage;

/// <summary>Describes the data that a salvage could not recover.</summary>
/// <param name="UnverifiedKeys">
/// The keys that may be outdated, because a write that affects them may have been lost or replayed incorrectly. These
/// keys keep their last known state. The list is <c>null</c> if no key is verified.
/// </param>
public sealed record SalvageLosses(IReadOnlyList<LostEntries> Entries, IReadOnlyList<ByteString>? UnverifiedKeys)
{
    /// <summary>
    /// Whether the result depends on a repaired database. Any key, lease, user or role may then be missing or stale.
    /// </summary>
    public bool UsesRepairedDatabase => UnverifiedKeys is null;

    public bool IsEmpty => Entries.Count == 0 && UnverifiedKeys is [];
}

/// <summary>
/// A range of log entries that are missing from both the Raft log and the state. The entries may have changed any data.
/// </summary>
/// <param name="Last">
/// The last missing index, or <c>null</c> if the end of the log is unreadable. In the latter case, it is unknown
/// whether any entries are missing.
/// </param>
/// <param name="AfterRevision">The last revision that was recovered before the missing entries.</param>
public sealed record LostEntries(LogIndex First, LogIndex? Last, Revision AfterRevision);
