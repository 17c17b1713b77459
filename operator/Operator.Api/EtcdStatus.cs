using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>How far the copy of spec.bootstrap.etcd is. The condition Ready judges it.</summary>
public sealed record EtcdStatus
{
    [JsonPropertyName("clusterID")]
    [Doc("The id (hexadecimal) of the etcd that is copied.")]
    public string? ClusterId { get; init; }

    [Doc("The revision that etcd is at.")]
    public long? Revision { get; init; }

    [Doc("The revision that the copy is at; absent until there is one.")]
    public long? CopiedRevision { get; init; }

    [Doc("Revisions that the copy has yet to take over.")]
    public long? LagRevisions { get; init; }

    [Doc("The copy has everything that was written longer ago than this.")]
    public long? LagSeconds { get; init; }

    [JsonPropertyName("observationTime")]
    [Doc("When these numbers were taken. They alone are written at most every 30 seconds.")]
    public DateTime? ObservedAt { get; init; }
}
