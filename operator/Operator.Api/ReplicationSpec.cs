using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>Replication between this cluster and a cluster at another site.</summary>
/// <remarks>
/// The spec does not state the cluster's role, because a primary also steps down when the other cluster is promoted.
/// Instead, each request names the state that it applies to, and has no effect in any later state.
/// </remarks>
[Cel(
    "has(self.site) == has(self.sites) && (!has(self.site) || self.sites.exists(s, s.name == self.site))",
    "site must be the name of one of the sites"
)]
[Cel("has(self.sites) || !(has(self.promotion) || has(self.rejoin))", "promotion and rejoin require sites")]
[Cel("has(self.sites) || !has(self.resume)", "resume requires sites")]
public sealed record ReplicationSpec
{
    [Doc("The name of this cluster in sites, such as east.")]
    [Pattern(Patterns.NamespaceName, "east", MaxLength = 63)]
    public string? Site { get; init; }

    [Doc(
        "The primary and its standbys, such as east and west. Use the same list at every site. An empty cluster becomes"
            + " a standby, and if all sites are empty, the first becomes the primary. A change restarts the members."
    )]
    [ListMap("name", MaxItems = 8)]
    [Cel("size(self) > 1", "must list at least two sites")]
    public IReadOnlyList<SiteSpec>? Sites { get; init; }

    [JsonPropertyName("credentialsSecretRef")]
    [Doc(
        "The Secret in the same namespace with the entry replication.key, which all sites share. It is mounted as the"
            + " members' --replication-credentials-dir. Changes to the Secret take effect without a restart."
    )]
    public required LocalReference CredentialsSecret { get; init; }

    [JsonPropertyName("tlsSecretRef")]
    [Doc(
        "The Secret in the same namespace with ca.crt, tls.crt and tls.key for connections to the other sites. The"
            + " certificate does not have to name a user. The members start even if the Secret does not exist yet."
    )]
    public LocalReference? TlsSecret { get; init; }

    [Doc(
        "Promotes this standby to primary, once. Removing the field cancels a switchover that has not completed, and"
            + " has no effect afterward."
    )]
    public PromotionSpec? Promotion { get; init; }

    [Doc(
        "Lets a restarted primary serve without contact with every site, if you know that none was promoted. Set it to"
            + " status.replication.waitId, such as wait-00c0ffee00c0ffee. It has no effect on any later wait."
    )]
    [Pattern("^wait-[0-9a-f]{16}$", "wait-00c0ffee00c0ffee", MaxLength = 21)]
    public string? Resume { get; init; }

    [Doc("Replaces all data of a cluster that has diverged with a copy of the primary. List the lost writes first.")]
    public RejoinSpec? Rejoin { get; init; }
}

public sealed record SiteSpec
{
    [Doc("The name of the site, such as east.")]
    [Pattern(Patterns.NamespaceName, "east", MaxLength = 63)]
    public required string Name { get; init; }

    [Doc(
        "Client URLs of its cluster, such as https://orders.east.example.com:2379. Do not use a name that moves"
            + " between the sites."
    )]
    [ListSet]
    [Pattern($"^{Patterns.Origin}/?$", "https://orders.east.example.com:2379", MaxLength = 300)]
    [Cel("size(self) > 0", "must list at least one client URL")]
    public required IReadOnlyList<string> Endpoints { get; init; }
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

    [Doc("The obstacles despite which a failover proceeds, such as PrimaryResponds. A rejected failover names them.")]
    [ListSet]
    [Pattern("^[A-Za-z]+$", "PrimaryResponds", MaxLength = 40)]
    public IReadOnlyList<string>? Ignore { get; init; }
}

public sealed record RejoinSpec
{
    [Doc(
        "The revision of the data to discard, from status.replication.revision, such as 120000. No data is discarded"
            + " at any other revision, or while the cluster can follow the primary."
    )]
    [Range(1, 9_000_000_000_000_000_000)]
    public required long Revision { get; init; }

    [Doc("Discards the data before the copy begins, for volumes that have no room for both.")]
    [Default(false)]
    public bool InPlace { get; init; }

    [Doc("Allows a primary that has no history in common with this cluster.")]
    [Default(false)]
    public bool AllowUnrelated { get; init; }
}
