using Google.Protobuf;
using Store.Raft;

namespace Store.State;

/// <summary>Everything that a salvage could not recover.</summary>
/// <param name="LostKeys">Their newest value is lost. They are omitted, because an older value would be stale.</param>
/// <param name="UnverifiedKeys">A lost or unrepeatable write may have changed, created or deleted them. They keep
/// their last known state.</param>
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

/// <summary>Log entries that are missing from both the log and the state. They may have changed anything.</summary>
/// <param name="Last">Null if the end of the log is lost; then there may have been no such entries at all.</param>
/// <param name="AfterRevision">The revision that was recovered before them.</param>
public sealed record LostEntries(LogIndex First, LogIndex? Last, Revision AfterRevision);

/// <summary>Revisions of which some or all changes are unreadable.</summary>
/// <param name="AreKeysKnown">The saved index names every affected key. Otherwise, keys that were last written in
/// these revisions can be missing without being listed.</param>
public sealed record LostRevisions(Revision First, Revision Last, bool AreKeysKnown);

/// <summary>Tables of which some rows may be missing or outdated.</summary>
[Flags]
public enum LostMetadata
{
    None = 0,
    Leases = 1,
    Authentication = 2,

    /// <summary>Any other rows that may decide the outcome of a command, such as alarms and disk levels.</summary>
    Other = 4,
}
