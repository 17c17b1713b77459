using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>Records that a StoreCluster has returned to the volumes from before an in-place restore.</summary>
public sealed record CanceledRestoreStatus
{
    [JsonPropertyName("name")]
    [Doc("Name of the StoreRestore.")]
    public required string Name { get; init; }

    [JsonPropertyName("uid")]
    [Doc("UID of the StoreRestore.")]
    public required string Uid { get; init; }

    [JsonPropertyName("firstMember")]
    [Doc("The lowest number of the restored members, which stop before the previous ones start.")]
    public int FirstMember { get; init; }

    [JsonPropertyName("lastMember")]
    [Doc("The highest number of the restored members.")]
    public int LastMember { get; init; }

    [JsonPropertyName("mayHaveServed")]
    [Doc("Whether clients may have reached the restored cluster.")]
    public bool MayHaveServed { get; init; }

    [JsonPropertyName("aboveRevision")]
    [Doc("A revision that the restored cluster has not reached.")]
    public long AboveRevision { get; init; }

    [JsonPropertyName("backupSetID")]
    [Doc("The backup set of the restored cluster, if it had backups.")]
    public string? BackupSetId { get; init; }

    public bool Includes(int member) => member >= FirstMember && member <= LastMember;
}
