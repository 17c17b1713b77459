using Google.Protobuf;
using Store.Raft;
using Store.State.Mvcc;

namespace Store.State.Salvage;

/// <summary>Describes the data that a salvage could not recover.</summary>
/// <param name="LostKeys">
/// The keys whose latest value is lost. They are omitted, because an older value would be stale.
/// </param>
/// <param name="UnverifiedKeys">
/// The keys that may be outdated, because a write that affects them may have been lost or replayed incorrectly. These
/// keys keep their last known state.
/// </param>
public sealed record SalvageLosses(
    IReadOnlyList<LostEntries> Entries,
    IReadOnlyList<LostRevisions> Revisions,
    IReadOnlyList<ByteString> LostKeys,
    IReadOnlyList<ByteString> UnverifiedKeys,
    LostMetadata Metadata
)
{
    public bool IsEmpty =>
        Entries.Count + Revisions.Count + LostKeys.Count + UnverifiedKeys.Count == 0 && Metadata == LostMetadata.None;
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

/// <summary>A range of revisions in which some or all changes are unreadable.</summary>
/// <param name="AreKeysKnown">
/// Whether the saved index identifies every affected key. If not, keys that were last written in these revisions may be
/// missing without being reported.
/// </param>
public sealed record LostRevisions(Revision First, Revision Last, bool AreKeysKnown);

/// <summary>The metadata tables in which some rows may be missing or outdated.</summary>
[Flags]
public enum LostMetadata
{
    None = 0,
    Leases = 1,

    /// <summary>Users, roles, tenants and the authentication setting.</summary>
    Authentication = 2,

    /// <summary>
    /// Any other rows that can affect the outcome of a command, such as alarms and the disk space status of members.
    /// </summary>
    Other = 4,
}
