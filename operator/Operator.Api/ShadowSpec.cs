using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>The etcd cluster that a shadow follows.</summary>
public sealed record ShadowSpec
{
    [Doc(
        "Client URLs of the etcd members, such as https://etcd-0.etcd.shop.svc:2379. The shadow also learns the URLs of"
            + " new members. A change restarts the shadow's members."
    )]
    [ListSet]
    [Pattern($"^{Patterns.Origin}/?$", "https://etcd-0.etcd.shop.svc:2379", MaxLength = 300)]
    [Cel("size(self) > 0", "must list at least one etcd client URL")]
    public required IReadOnlyList<string> Endpoints { get; init; }

    [JsonPropertyName("credentialsSecretRef")]
    [Doc(
        "The Secret in the same namespace that contains the etcd credentials: ca.crt, tls.crt and tls.key if etcd uses"
            + " TLS, and etcd-root-password if authentication is enabled. Changes to the Secret take effect without a"
            + " restart."
    )]
    public LocalReference? CredentialsSecret { get; init; }

    [Doc("Bytes per second at which the shadow copies and verifies etcd, such as 16Mi. Default: 64Mi.")]
    [Size("1Mi", "16Mi")]
    public Quantity? RateLimit { get; init; }

    [Doc("Pause between two comparisons of all keys with etcd's. Default: 300.")]
    [Range(1, 604_800)]
    public int? VerificationIntervalSeconds { get; init; }

    [Doc(
        "Makes etcd read-only, replicates its last writes, and starts serving in its place. The cluster keeps its"
            + " history and backups. Setting it to false cancels a switchover that has not completed, but does not undo"
            + " one that has."
    )]
    public bool SwitchOver { get; init; }

    [Doc(
        "Replaces all data with a new copy of etcd, if status.replication.problem is Diverged or HashMismatch. Save a"
            + " snapshot of the shadow first."
    )]
    public ShadowRejoinSpec? Rejoin { get; init; }
}

/// <remarks>Revisions repeat after a restore of etcd, so only the timeline makes the request apply once.</remarks>
public sealed record ShadowRejoinSpec
{
    [Doc("The timeline of the data to discard, from status.replication.shadow.timeline, such as 1.")]
    [Range(1, 1_000_000)]
    public required int Timeline { get; init; }

    [Doc("The revision of the data to discard, from status.replication.revision, such as 120000.")]
    [Range(1, 9_000_000_000_000_000_000)]
    public required long Revision { get; init; }
}

/// <summary>The interruptions in a shadow's history.</summary>
public sealed record ShadowStatus
{
    [Doc("Starts at 1, and increases when etcd was restored or the shadow rejoins. Each has its own backup set.")]
    public required int Timeline { get; init; }

    [Doc("Number of times that etcd compacted revisions before the shadow had them, so that it was copied again.")]
    public required int Gaps { get; init; }

    [Doc("Time of the latest copy of etcd, which ended a gap or started the timeline.")]
    public DateTime? LastCopyTime { get; init; }
}
