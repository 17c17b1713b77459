using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>
/// The journal of a tenant's move. Each phase is recorded before its first change, so that another operator process can
/// resume the move.
/// </summary>
public sealed record TenantMoveStatus
{
    public const string Copying = "Copying",
        SwitchingOver = "SwitchingOver",
        Draining = "Draining",
        Canceling = "Canceling";

    [Doc("The StoreCluster that the tenant is leaving.")]
    public required TenantClusterReference Source { get; init; }

    [Doc("The StoreCluster to which the tenant is moving.")]
    public required TenantClusterReference Target { get; init; }

    [Doc(
        "The phase of the move. In Copying and SwitchingOver, the move can still be canceled. In Draining, the target"
            + " serves the tenant, and the source's copy is about to be deleted."
    )]
    [OneOf(Copying, SwitchingOver, Draining, Canceling)]
    public required string Phase { get; init; }

    [JsonPropertyName("phaseTime")]
    [Doc("Time at which the phase began. In Draining, it is the time at which the Service pointed to the target.")]
    public DateTime? PhaseStartedAt { get; init; }

    [Doc("Identifies the copy in the target's store. It is set when a switchover is requested.")]
    public long? Operation { get; init; }

    [Doc("Identifies the target's last switchover attempt before the current one, or is 0 if there was none.")]
    public long? PreviousAttempt { get; init; }

    [Doc("The progress of the replication. It is updated about every five seconds.")]
    public TenantMoveProgress? Progress { get; init; }

    /// <summary>The cluster of the move that does not serve the tenant.</summary>
    [JsonIgnore]
    public TenantClusterReference OtherCluster => Phase == Draining ? Source : Target;
}

public sealed record TenantMoveProgress
{
    [Doc("Bytes copied so far. Absent once the initial copy is complete.")]
    public long? CopiedBytes { get; init; }

    [Doc("The estimated size of the initial copy, in bytes. Absent once that copy is complete.")]
    public long? TotalBytes { get; init; }

    [Doc("How far the target is behind the source, in milliseconds. Absent until the initial copy is complete.")]
    public long? LagMilliseconds { get; init; }

    [JsonPropertyName("updateTime")]
    [Doc("Time at which these values were read.")]
    public DateTime? UpdatedAt { get; init; }
}
