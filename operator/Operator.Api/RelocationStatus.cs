using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>The attempts to spread the members. It is removed once they are spread.</summary>
public sealed record RelocationStatus
{
    [JsonPropertyName("member")]
    [Doc("The member that is being replaced. Absent between attempts.")]
    public string? Member { get; init; }

    [JsonPropertyName("attempts")]
    [Doc("Number of attempts, including the current one.")]
    public int Attempts { get; init; }

    [JsonPropertyName("startTime")]
    [Doc("Time at which the latest attempt started.")]
    public DateTime StartedAt { get; init; }
}
