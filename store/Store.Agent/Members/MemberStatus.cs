using Store.Agent.Format;

namespace Store.Agent.Members;

/// <summary>What a member told of itself a moment ago.</summary>
/// <param name="Revision">Of its own state, which may be behind the leader's.</param>
public readonly record struct MemberStatus(
    string ClusterId,
    ulong MemberId,
    long Revision,
    ulong AppliedIndex,
    bool HasLeader,
    bool IsLeader,
    bool IsLearner
)
{
    /// <summary>Distinguishes clusters that have the same ID. Empty until the first leader has chosen it.</summary>
    public string Incarnation { get; init; } = "";

    /// <summary>Before, nobody can tell whose backups are whose.</summary>
    public bool HasBegun => Incarnation is not "";

    /// <summary>Where the backups of its cluster are.</summary>
    public string Folder => BackupName.FolderOf(ClusterId, Incarnation);
}
