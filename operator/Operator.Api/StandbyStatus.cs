using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>The role of a cluster and the progress of its replication.</summary>
public sealed record StandbyStatus
{
    public const string Primary = "Primary",
        Standby = "Standby",
        Fenced = "Fenced",
        Waiting = "Waiting";

    [Doc(
        "Primary, Standby, Fenced or Waiting. A standby serves only serializable reads and watches. A fenced cluster"
            + " has stepped down or diverged, and a waiting one has not heard from the other sites. Neither serves"
            + " keys."
    )]
    public required string Role { get; init; }

    [Doc("The number of promotions in the history of the data.")]
    public long? Epoch { get; init; }

    [Doc("Copying, Following or SwitchingOver, or Monitoring while the cluster follows no other site.")]
    public string? Stage { get; init; }

    [Doc("The cluster's revision. On a standby, this is the last replicated revision. Absent on a healthy primary.")]
    public long? Revision { get; init; }

    [Doc("The revision through which a standby's keys are known to equal the primary's.")]
    public long? VerifiedRevision { get; init; }

    [Doc("Whether a failover to this cluster would work. Absent on the primary and on a shadow.")]
    public bool? Promotable { get; init; }

    [Doc("Whether the cluster is a primary to which no other site responds. Only then can its sites be removed.")]
    public bool? Detachable { get; init; }

    [Doc("Present while a restarted primary waits for contact. It is the value for spec.replication.resume.")]
    public string? WaitId { get; init; }

    [Doc("The site that was last promoted.")]
    public string? PrimarySite { get; init; }

    [Doc("Time at which the primary wrote the last replicated revision.")]
    public DateTime? RevisionTime { get; init; }

    [Doc("Replication lag in seconds. A failover would lose at most the writes of this period.")]
    public long? LagSeconds { get; init; }

    [Doc("Number of bytes that have been copied, while the stage is Copying.")]
    public long? CopiedBytes { get; init; }

    [Doc("Estimated size of the copy in bytes, while the stage is Copying.")]
    public long? TotalBytes { get; init; }

    [Doc("The problem that blocks replication, such as SourceUnreachable.")]
    public string? Problem { get; init; }

    [Doc("The state of replication, with the remedy for any problem.")]
    public string? Message { get; init; }

    [Doc("The last revision that a diverged cluster has in common with the new primary. Later writes were lost.")]
    public long? DivergedAfter { get; init; }

    [Doc("Present while the cluster is a shadow, which is a standby of etcd.")]
    public ShadowStatus? Shadow { get; init; }

    [Doc("The latest failover in the history of the data.")]
    public FailoverStatus? LastFailover { get; init; }

    [JsonPropertyName("observationTime")]
    [Doc(
        "Time at which these values were observed. Unless other fields change, progress and lag are updated at most"
            + " every 30 seconds."
    )]
    public DateTime? ObservedAt { get; init; }
}

public sealed record FailoverStatus
{
    [Doc("The epoch that the failover started.")]
    public long? Epoch { get; init; }

    [Doc("Time of the failover.")]
    public DateTime? Time { get; init; }

    [Doc("The last revision that was replicated before the failover. Later writes of the former primary were lost.")]
    public long? Revision { get; init; }

    [Doc("Time at which the former primary wrote that revision.")]
    public DateTime? RevisionTime { get; init; }
}

/// <summary>The operator's record of spec.replication.promotion, which makes the request apply at most once.</summary>
public sealed record PromotionStatus
{
    public const string Started = "Started",
        Completed = "Completed",
        Rejected = "Rejected";

    [JsonPropertyName("epoch")]
    [Doc("The requested epoch.")]
    public required long Epoch { get; init; }

    [JsonPropertyName("mode")]
    [Doc("The requested mode.")]
    public required string Mode { get; init; }

    [JsonPropertyName("phase")]
    [Doc("Started, Completed or Rejected.")]
    public required string Phase { get; init; }

    [JsonPropertyName("afterAttempt")]
    [Doc("The store's latest switchover attempt before this request. A later attempt belongs to this request.")]
    public long AfterAttempt { get; init; }
}
