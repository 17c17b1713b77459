using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>
/// The progress of the migration from the etcd cluster in spec.bootstrap.etcd. The Ready condition reports whether the
/// migration is healthy.
/// </summary>
public sealed record EtcdStatus
{
    [JsonPropertyName("clusterID")]
    [Doc("Cluster ID of the source etcd cluster, in hexadecimal.")]
    public string? ClusterId { get; init; }

    [Doc("The current revision of the source etcd cluster.")]
    public long? Revision { get; init; }

    [Doc("The latest revision that has been copied. Absent until the initial copy exists.")]
    public long? CopiedRevision { get; init; }

    [Doc("Number of revisions that have not been copied yet.")]
    public long? LagRevisions { get; init; }

    [Doc("Replication lag in seconds. All writes older than this have been copied.")]
    public long? LagSeconds { get; init; }

    [JsonPropertyName("observationTime")]
    [Doc(
        "Time at which these values were observed. Unless other fields change, they are updated at most every 30"
            + " seconds."
    )]
    public DateTime? ObservedAt { get; init; }
}
