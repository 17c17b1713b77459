using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>A cluster that lost its quorum for good, and is formed anew from one member's disk.</summary>
public sealed record RepairStatus
{
    [JsonPropertyName("name")]
    [Doc("Name of the StoreRestore that asked for it.")]
    public required string Name { get; init; }

    [JsonPropertyName("uid")]
    [Doc("Its uid: the same one never begins twice.")]
    public required string Uid { get; init; }

    [JsonPropertyName("member")]
    [Doc("The member that goes on alone.")]
    public required string Member { get; init; }

    [JsonPropertyName("lost")]
    [Doc("The others. Their volumes are kept.")]
    public IReadOnlyList<string>? Lost { get; init; }

    [JsonPropertyName("startTime")]
    [Doc("When it began. It is written here before its first effect.")]
    public DateTime? StartedAt { get; init; }

    [JsonPropertyName("completionTime")]
    [Doc("When the member served alone.")]
    public DateTime? CompletedAt { get; init; }
}

/// <summary>What a member has while there is no quorum.</summary>
public sealed record SurvivorStatus
{
    [Doc("Name of the member.")]
    public required string Name { get; init; }

    [Doc("Raft's term that it has seen.")]
    public long Term { get; init; }

    [Doc("The last entry of the log that it has applied.")]
    public long Index { get; init; }

    [Doc("The newest revision that it holds.")]
    public long Revision { get; init; }

    [JsonPropertyName("lastWriteTime")]
    [Doc("When something was last written to its log. What was written later is not on its disk.")]
    public DateTime? LastWrite { get; init; }
}
