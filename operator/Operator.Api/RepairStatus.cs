using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>
/// Records a recovery from permanent quorum loss, in which the cluster is rebuilt from one member's disk.
/// </summary>
public sealed record RepairStatus
{
    [JsonPropertyName("name")]
    [Doc("Name of the StoreRestore that requested the repair.")]
    public required string Name { get; init; }

    [JsonPropertyName("uid")]
    [Doc("UID of the StoreRestore. It is recorded to prevent the repair from running twice.")]
    public required string Uid { get; init; }

    [JsonPropertyName("member")]
    [Doc("The surviving member from which the cluster is rebuilt.")]
    public required string Member { get; init; }

    [JsonPropertyName("lost")]
    [Doc("The other members. Their volumes are retained.")]
    public IReadOnlyList<string>? Lost { get; init; }

    [JsonPropertyName("startTime")]
    [Doc("Time at which the repair started. It is recorded before the first change is made.")]
    public DateTime? StartedAt { get; init; }

    [JsonPropertyName("completionTime")]
    [Doc("Time at which the surviving member started serving on its own.")]
    public DateTime? CompletedAt { get; init; }
}

/// <summary>The state of a surviving member while the cluster has no quorum.</summary>
public sealed record SurvivorStatus
{
    [Doc("Name of the member.")]
    public required string Name { get; init; }

    [Doc("The latest Raft term that the member has seen.")]
    public long Term { get; init; }

    [Doc("Index of the last log entry that the member has applied.")]
    public long Index { get; init; }

    [Doc("The latest revision in the member's store.")]
    public long Revision { get; init; }

    [Doc("The number of later entries in the member's log. A repair applies them, which can raise the revision.")]
    public long? UnappliedEntries { get; init; }

    [JsonPropertyName("lastWriteTime")]
    [Doc("Time of the last write to the member's WAL. Later writes are not on its disk.")]
    public DateTime? LastWrite { get; init; }
}
