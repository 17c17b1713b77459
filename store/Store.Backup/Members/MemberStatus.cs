using Store.Backup.Format;

namespace Store.Backup.Members;

/// <summary>The status that a member most recently reported.</summary>
/// <param name="Revision">The member's local revision, which may be behind the leader's.</param>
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
    /// <summary>
    /// The value that distinguishes clusters with the same ID. It is empty until the cluster's first leader has
    /// generated it.
    /// </summary>
    public string Incarnation { get; init; } = "";

    /// <summary>The cluster's feature level, or 0 if the member does not report it.</summary>
    public uint FeatureLevel { get; init; }

    /// <inheritdoc cref="Manifest.IsStreamed"/>
    public bool IsStreamed => FeatureLevel >= Protocol.FeatureLevels.StreamedBackups;

    /// <summary>The restores that led to the incarnation, or <c>null</c> if there were none.</summary>
    public Ancestry? Ancestry { get; init; }

    /// <summary>
    /// The cluster's recoveries with --force-new-cluster, or <c>null</c> if the member does not report them.
    /// </summary>
    public Protocol.Backup.Recoveries? Recoveries { get; init; }

    /// <inheritdoc cref="Manifest.Recovery"/>
    public string? Recovery =>
        Recoveries is null ? null : BackupName.FormatId(Recoveries.Items.LastOrDefault()?.Id ?? 0);

    /// <summary>
    /// Whether the cluster has been assigned an incarnation. Without an incarnation, its backups cannot be
    /// distinguished from those of other clusters with the same ID.
    /// </summary>
    public bool HasIncarnation => Incarnation is not "";

    /// <summary>The directory that contains the backups of the member's cluster.</summary>
    public string DirectoryPath => BackupName.DirectoryOf(ClusterId, Incarnation);
}
