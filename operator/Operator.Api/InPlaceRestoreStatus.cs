using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>
/// Records the most recent in-place restore of a StoreCluster, and what remains of the cluster that it replaced. Each
/// in-place restore starts a new incarnation of the StoreCluster.
/// </summary>
public sealed record InPlaceRestoreStatus
{
    [JsonPropertyName("name")]
    [Doc("Name of the StoreRestore.")]
    public required string Name { get; init; }

    [JsonPropertyName("uid")]
    [Doc("UID of the StoreRestore. It is recorded to prevent the restore from running twice.")]
    public required string Uid { get; init; }

    [JsonPropertyName("formerClusterID")]
    [Doc("ID of the cluster that the restore replaced. Its backups are stored under this ID.")]
    public string? FormerClusterId { get; init; }

    [JsonPropertyName("aboveRevision")]
    [Doc(
        "The highest revision observed in the previous incarnation. The current incarnation starts at a much higher"
            + " revision."
    )]
    public long AboveRevision { get; init; }

    [JsonPropertyName("retiredThrough")]
    [Doc(
        "Members with numbers up to and including this one belong to previous incarnations. They are stopped before"
            + " the first member of the new incarnation starts."
    )]
    public int RetiredThrough { get; init; }

    [JsonPropertyName("retired")]
    [Doc("Retired members whose volumes are the fallback of the restore. Absent once it has bootstrapped.")]
    public IReadOnlyList<string>? Retired { get; init; }

    [JsonPropertyName("fallback")]
    [Doc("What a cancellation returns to. Absent if version 0.1.0 started the restore.")]
    public FallbackStatus? Fallback { get; init; }

    [JsonPropertyName("startTime")]
    [Doc("Time at which the restore started. It is recorded before the first change is made.")]
    public DateTime? StartedAt { get; init; }
}

/// <summary>Describes the last incarnation that had bootstrapped when an in-place restore started.</summary>
public sealed record FallbackStatus
{
    [JsonPropertyName("lastMember")]
    [Doc("The highest member number of that incarnation.")]
    public int LastMember { get; init; }

    [JsonPropertyName("members")]
    [Doc("Its members that had a volume.")]
    public required IReadOnlyList<string> Members { get; init; }

    [JsonPropertyName("inPlaceRestore")]
    [Doc("The restore that started it, without that restore's own fallback.")]
    public InPlaceRestoreStatus? InPlaceRestore { get; init; }
}
