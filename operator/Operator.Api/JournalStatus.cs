using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>What is written before the effect that it stands for, and read by nobody but the operator.</summary>
/// <remarks>The CRD does not list these fields, so they and their types spell out every JSON name: renaming a property
/// must not lose an operation that is in progress.</remarks>
public sealed record JournalStatus
{
    [JsonPropertyName("clusterToken")]
    [Doc("Random name of this incarnation of the cluster, minted once, before its first object is made.")]
    public string? ClusterToken { get; init; }

    [JsonPropertyName("bootstrap")]
    [Doc("Names what the cluster begins with, latched with its token; absent when it begins empty.")]
    public string? Bootstrap { get; init; }

    [JsonPropertyName("restore")]
    [Doc(
        "What spec.bootstrap.restore.backup named when the cluster began, or what a StoreRestore took it back"
            + " to, latched with its token."
    )]
    public RestoreSpec? Restore { get; init; }

    [JsonPropertyName("restoration")]
    [Doc("The StoreRestore that the present epoch began with; absent in the first one.")]
    public RestorationStatus? Restoration { get; init; }

    [JsonPropertyName("repair")]
    [Doc("The last time that the cluster was formed anew from one member.")]
    public RepairStatus? Repair { get; init; }

    [JsonPropertyName("memberHighWater")]
    [Doc("The highest member number ever given away. Numbers are never used twice.")]
    public int? MemberHighWater { get; init; }

    [JsonPropertyName("operation")]
    [Doc(
        "The change of membership under way. It is written here before its first effect, so that a new"
            + " operator pod goes on where the last one stopped."
    )]
    public OperationStatus? Operation { get; init; }

    [JsonPropertyName("update")]
    [Doc(
        "From what all members served last: what spec.update.onFailure: Rollback goes back to, and what a"
            + " StatefulSet that was lost is made from again while a change has yet to serve."
    )]
    public UpdateStatus? Update { get; init; }

    [JsonPropertyName("defaultImage")]
    [Doc("The operator's default image that the cluster has taken up, when it formed or when its turn came.")]
    public string? DefaultImage { get; init; }

    [JsonPropertyName("acceptedRevision")]
    [Doc("The ControllerRevision with the last valid spec, which stays in force while the current one is invalid.")]
    public string? AcceptedRevision { get; init; }

    [JsonPropertyName("auth")]
    [Doc("There while the operator keeps authentication on, or has yet to turn it off.")]
    public AuthStatus? Auth { get; init; }

    [JsonPropertyName("monitored")]
    [Doc("There may be a PodMonitor.")]
    public bool? Monitored { get; init; }

    /// <summary>The journal with a change; null when nothing is in it any more, so that it does not show.</summary>
    public static JournalStatus? Of(JournalStatus? journal, Func<JournalStatus, JournalStatus> change)
    {
        var changed = change(journal ?? new JournalStatus());
        return changed == new JournalStatus() ? null : changed;
    }
}
