using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>Replication between this cluster and a cluster at another site.</summary>
/// <remarks>
/// The spec does not state the cluster's role, because a primary also steps down when the other cluster is promoted.
/// Instead, each request names the state that it applies to, and has no effect in any later state.
/// </remarks>
[Cel(
    "!has(self.promotion) || !has(self.source) || !has(self.source.backup)"
        + " || (has(self.promotion.mode) && self.promotion.mode == 'Failover')",
    "a standby that follows a backup location cannot fence the primary; stop the primary and set promotion.mode to"
        + " Failover, or set source.endpoints for a switchover"
)]
[Cel("!has(self.rejoin) || has(self.source)", "rejoin copies the source again, so it requires source")]
public sealed record ReplicationSpec
{
    [Doc(
        "The cluster at the other site. An empty cluster becomes its standby. A cluster that has data remains the"
            + " primary, and becomes the standby when the source is promoted. Changes do not restart the members."
    )]
    public ReplicationSourceSpec? Source { get; init; }

    [Doc(
        "Promotes this standby to primary, once. Removing the field cancels a switchover that has not completed, and"
            + " has no effect afterward."
    )]
    public PromotionSpec? Promotion { get; init; }

    [Doc(
        "Discards all data of a cluster that has diverged from the source, and copies the source again. List the lost"
            + " writes first."
    )]
    public RejoinSpec? Rejoin { get; init; }
}

[Cel("has(self.endpoints) != has(self.backup)", "a source must set exactly one of 'endpoints' and 'backup'")]
[Cel(
    "!has(self.backup) || !has(self.backup.volume)",
    "a standby cannot follow backups on a volume; use 's3' or 'azure'"
)]
[Cel(
    "!has(self.credentialsSecretRef) || !has(self.backup)",
    "credentialsSecretRef applies to 'endpoints'; set the credentials of a backup location in 's3' or 'azure'"
)]
[Cel(
    "!has(self.encryptionKeySecretRef) || has(self.backup)",
    "encryptionKeySecretRef applies only to 'backup'; remove it"
)]
public sealed record ReplicationSourceSpec
{
    [Doc(
        "Client URLs of the other cluster, such as https://orders.east.example.com:2379. Do not use a name that moves"
            + " between the sites."
    )]
    [ListSet]
    [Pattern($"^{Patterns.Origin}/?$", "https://orders.east.example.com:2379", MaxLength = 300)]
    [Cel("size(self) > 0", "must list at least one client URL")]
    public IReadOnlyList<string>? Endpoints { get; init; }

    [JsonPropertyName("credentialsSecretRef")]
    [Doc(
        "The Secret in the same namespace with the credentials for the endpoints: ca.crt, tls.crt and tls.key for TLS,"
            + " and username and password for authentication. Without a password, the root password of spec.auth is"
            + " used. Changes to the Secret take effect without a restart."
    )]
    public LocalReference? CredentialsSecret { get; init; }

    [Doc("The backup location of the primary, for a standby that cannot connect to it.")]
    public BackupTargetSpec? Backup { get; init; }

    [JsonPropertyName("encryptionKeySecretRef")]
    [Doc("The Secret in the same namespace that contains the key to decrypt the backups.")]
    public BackupKeyReference? EncryptionKeySecret { get; init; }
}

public sealed record PromotionSpec
{
    public const string Switchover = "Switchover",
        Failover = "Failover";

    [Doc(
        "The epoch that the promotion starts, such as 1. It must be status.replication.epoch plus one. A value that"
            + " is left in the spec therefore cannot promote the cluster again after it has stepped down."
    )]
    [Range(1, 1_000_000)]
    public required long Epoch { get; init; }

    [Doc(
        "Switchover fences the primary first, and loses no writes. Failover does the same if it can, and otherwise"
            + " promotes the standby without the primary's latest writes. Isolate the primary before a failover."
    )]
    [Default(Switchover)]
    [OneOf(Switchover, Failover)]
    public string Mode { get; init; } = Switchover;
}

public sealed record RejoinSpec
{
    [Doc(
        "The revision of the data to discard, from status.replication.revision, such as 120000. No data is discarded"
            + " at any other revision, or while the cluster has not diverged."
    )]
    [Range(1, 9_000_000_000_000_000_000)]
    public required long Revision { get; init; }
}
