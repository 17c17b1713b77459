using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>
/// The operator's write-ahead record of operations. Each entry is written before the change that it describes. Only the
/// operator reads the journal.
/// </summary>
/// <remarks>
/// The CRD does not list the journal's fields. These fields and their types declare every JSON name explicitly, because
/// renaming a property would otherwise lose the record of an operation that is in progress.
/// </remarks>
public sealed record JournalStatus
{
    [JsonPropertyName("clusterToken")]
    [Doc(
        "Random identifier of this incarnation of the cluster. It is generated once, before the first child object is"
            + " created."
    )]
    public string? ClusterToken { get; init; }

    [JsonPropertyName("bootstrap")]
    [Doc(
        "Identifies the source of the cluster's initial data. It is recorded together with the token, and is absent if"
            + " the cluster starts empty."
    )]
    public string? Bootstrap { get; init; }

    [JsonPropertyName("restore")]
    [Doc(
        "The restore source, resolved from spec.bootstrap.restore at bootstrap or taken from a StoreRestore. It is"
            + " recorded together with the token."
    )]
    public RestoreSpec? Restore { get; init; }

    [JsonPropertyName("inPlaceRestore")]
    [Doc("The StoreRestore that started the current incarnation. Absent in the first incarnation.")]
    public InPlaceRestoreStatus? InPlaceRestore { get; init; }

    [JsonPropertyName("canceledRestore")]
    [Doc("The latest StoreRestore that was canceled after it had started.")]
    public CanceledRestoreStatus? CanceledRestore { get; init; }

    [JsonPropertyName("revisionFloor")]
    [Doc("The revision that the members must exceed before they serve. Present until they have done so.")]
    public long? RevisionFloor { get; init; }

    [JsonPropertyName("quiesce")]
    [Doc("Present while the members must not serve clients, because a StoreRestore takes its final safety backup.")]
    public QuiesceStatus? Quiesce { get; init; }

    [JsonPropertyName("repair")]
    [Doc("The latest recovery from quorum loss, in which the cluster was rebuilt from a single member.")]
    public RepairStatus? Repair { get; init; }

    [JsonPropertyName("memberHighWater")]
    [Doc("The highest member number that has been assigned. Numbers are never reused.")]
    public int? MemberHighWater { get; init; }

    [JsonPropertyName("revisionHighWater")]
    [Doc(
        "The highest revision that the cluster is known to have reached, rounded down to a multiple of 100 million. A"
            + " restore starts above it even if no member responds."
    )]
    public long? RevisionHighWater { get; init; }

    [JsonPropertyName("operation")]
    [Doc(
        "The membership change in progress. It is recorded before its first step, so that a new operator pod can resume"
            + " it."
    )]
    public OperationStatus? Operation { get; init; }

    [JsonPropertyName("relocation")]
    [Doc("Present while the operator replaces members because too many share a node or a zone.")]
    public RelocationStatus? Relocation { get; init; }

    [JsonPropertyName("update")]
    [Doc(
        "The last configuration with which all members were ready. It is the target of spec.update.onFailure: Rollback,"
            + " and is used to recreate a deleted StatefulSet until a newer configuration has become ready."
    )]
    public UpdateStatus? Update { get; init; }

    [JsonPropertyName("image")]
    [Doc("The image that was last accepted for status.featureLevel. Absent if it is the stable image.")]
    public string? Image { get; init; }

    [JsonPropertyName("upgradeTime")]
    [Doc("Time at which all members were first ready with the image. Present until the upgrade is finalized.")]
    public DateTime? UpgradedAt { get; init; }

    [JsonPropertyName("defaultImage")]
    [Doc(
        "The operator's default image that this cluster uses. It is adopted at bootstrap, or when the cluster gets a"
            + " rollout slot."
    )]
    public string? DefaultImage { get; init; }

    [JsonPropertyName("acceptedRevision")]
    [Doc("The ControllerRevision with the last valid spec, which stays in effect while the current spec is invalid.")]
    public string? AcceptedRevision { get; init; }

    [JsonPropertyName("auth")]
    [Doc("Present while the operator manages authentication, and until it has finished disabling authentication.")]
    public AuthStatus? Auth { get; init; }

    [JsonPropertyName("promotion")]
    [Doc("The progress of spec.replication.promotion.")]
    public PromotionStatus? Promotion { get; init; }

    [JsonPropertyName("monitored")]
    [Doc("True if a PodMonitor may exist for this cluster.")]
    public bool? Monitored { get; init; }

    [JsonPropertyName("agentsSeparated")]
    [Doc("True if the backup agents run in their own pods, because an agent could exceed the storage limit of a pod.")]
    public bool? AgentsSeparated { get; init; }

    /// <summary>
    /// Applies <paramref name="change"/> to the journal. Returns <c>null</c> if the result is empty, so that the field
    /// is omitted from the status.
    /// </summary>
    public static JournalStatus? Modify(JournalStatus? journal, Func<JournalStatus, JournalStatus> change)
    {
        var changed = change(journal ?? new JournalStatus());
        return changed == new JournalStatus() ? null : changed;
    }
}
