using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Members;
using Store.Backup.Verification;

namespace Store.Backup.Planning;

/// <summary>Everything that <see cref="AgentPlanner"/> knows about the present.</summary>
/// <param name="Content">The member's directory as the agent knows it, or <c>null</c> if it must be listed.</param>
/// <param name="Uptime">The monotonic clock, which all delays use because the wall clock can be changed.</param>
sealed record AgentObservation(
    MemberStatus Member,
    CatalogContent? Content,
    Lineage Lineage,
    DateTimeOffset Now,
    TimeSpan Uptime
)
{
    /// <summary>See <see cref="AgentRanking.RankOf"/>.</summary>
    public int? Rank { get; init; }

    /// <summary>Why the content could not be compared with the member, in which case the lineage is old.</summary>
    public BackupException? NotCompared { get; init; }

    public bool IsFullRunning { get; init; }

    /// <summary>The manifest of the running full backup, once it is known.</summary>
    public Manifest? Draft { get; init; }

    public bool IsCleanupRunning { get; init; }

    public AgentRequests Requests { get; init; } = new();

    public VerificationResult? LastVerification { get; init; }

    /// <summary>The ID of the current encryption key, or <c>null</c> without encryption.</summary>
    public string? KeyId { get; init; }
}
