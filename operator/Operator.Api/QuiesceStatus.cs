using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>Records that the members must not serve clients, so that a safety backup can include every write.</summary>
public sealed record QuiesceStatus
{
    [JsonPropertyName("name")]
    [Doc("Name of the StoreRestore.")]
    public required string Name { get; init; }

    [JsonPropertyName("uid")]
    [Doc("UID of the StoreRestore.")]
    public required string Uid { get; init; }

    [JsonPropertyName("startTime")]
    [Doc("Time at which this attempt started. It identifies the attempt in the pods and in the StoreRestore.")]
    public required DateTime StartedAt { get; init; }

    [JsonPropertyName("deadline")]
    [Doc("Time at which the safety backup fails if it has not completed.")]
    public required DateTime Deadline { get; init; }
}
