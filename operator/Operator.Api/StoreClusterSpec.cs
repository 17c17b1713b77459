using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

[Cel(
    "!has(self.version) || !has(self.image) || !self.image.matches(':[^/]+$') || (self.image +"
        + " '@').contains(':' + self.version + '@')",
    "spec.version has no effect if spec.image has its own tag or digest; remove one of them"
)]
[Cel(
    "self.tls.client.mode == 'Mutual' || has(self.auth) || !has(self.services)"
        + " || (has(self.services.allowUnauthenticated) && self.services.allowUnauthenticated)"
        + " || !(has(self.services.members) || (has(self.services.client) && has(self.services.client.type)"
        + " && self.services.client.type != 'ClusterIP'))",
    "a NodePort or LoadBalancer Service would expose all data without authentication: set tls.client.mode to Mutual,"
        + " add spec.auth, or set services.allowUnauthenticated to true"
)]
[Cel(
    "!has(self.server) || !has(self.server.quota) || 2.0 * quantity(string(self.server.quota)).asApproximateFloat()"
        + " <= quantity(has(self.storage) && has(self.storage.size) ? string(self.storage.size)"
        + $" : '{StorageSpec.DefaultSize}').asApproximateFloat()",
    $"server.quota must not exceed half of storage.size (default {StorageSpec.DefaultSize}), because a member needs"
        + $" room for a second copy to catch up; lower the quota or raise the size"
)]
[Cel(
    "!has(self.shadow) || !(has(self.tenants) || (has(self.replication) && has(self.replication.sites)))",
    "a shadow cannot have tenants or replication.sites; add them after the switchover, when you remove spec.shadow"
)]
[Cel(
    "!has(self.shadow) || !has(self.bootstrap) || !(has(self.bootstrap.restore)"
        + " || (has(self.bootstrap.existingBackups) && self.bootstrap.existingBackups == 'Restore'))",
    "a shadow gets its data from etcd; remove spec.shadow, or the source in spec.bootstrap"
)]
public sealed record StoreClusterSpec
{
    [Doc(
        "Version of the store, such as 1.4.0. It is used as the tag of the operator's default image, or of spec.image"
            + " if that image has no tag. If omitted, the operator's default version is used."
    )]
    [Pattern("^[0-9]+([.][0-9]+){1,2}(-[0-9A-Za-z.-]+)?$", "1.4.0", MaxLength = 64)]
    public string? Version { get; init; }

    [Doc(
        "Container image of the store, such as registry.example/store:1.4.0 or registry.example/store@sha256:..."
            + " (imageName in CloudNativePG). If omitted, the operator's default image is used."
    )]
    [Pattern(Patterns.Image, "registry.example/store:1.4.0", MaxLength = 512)]
    public string? Image { get; init; }

    [Doc("Pull policy for the store image.")]
    [Default("IfNotPresent")]
    [OneOf("Always", "IfNotPresent", "Never")]
    public string ImagePullPolicy { get; init; } = "IfNotPresent";

    [Doc(
        "The source of the cluster's initial data. If omitted, the cluster starts empty. This field is immutable, but"
            + " can be removed after the cluster has bootstrapped."
    )]
    public BootstrapSpec? Bootstrap { get; init; }

    [Doc(
        "Number of voting members (instances in CloudNativePG). It must be odd, because an even number tolerates no"
            + " more failures than the next lower odd number."
    )]
    [Default(3, Stored = true)]
    [Range(1, 7)]
    [OneOf(1, 3, 5, 7)]
    public int Replicas { get; init; } = 3;

    [Doc(
        "Pauses reconciliation. The operator neither applies spec changes nor repairs failures, but keeps the status up"
            + " to date."
    )]
    public bool Paused { get; init; }

    [Doc(
        "Stops all members while keeping their volumes, Services and certificates. When set back to false, the members"
            + " restart with their existing data."
    )]
    public bool Suspend { get; init; }

    [Doc("Persistent storage for each member.")]
    public StorageSpec Storage { get; init; } = new();

    [Doc(
        "CPU and memory of each member. The default requests are 100m CPU and 256Mi, and the default limits are 1 CPU"
            + " and 512Mi. Defaults apply to CPU or memory only if neither its request nor its limit is set. The memory"
            + " limit must be at least 256Mi."
    )]
    [MemberMemory]
    public ResourcesSpec? Resources { get; init; }

    [Doc("Tuning options for the store. Omitted fields use the store's defaults.")]
    public ServerSpec? Server { get; init; }

    [Doc(
        "Enables authentication. Members reject clients until authentication is active. Adding or removing this field"
            + " triggers a rolling update. Use etcdctl to create additional users and roles."
    )]
    public AuthSpec? Auth { get; init; }

    [Doc(
        "Settings for tenants, which require spec.auth and TLS. If omitted, only StoreTenants in the cluster's own"
            + " namespace are accepted."
    )]
    public TenantsSpec? Tenants { get; init; }

    [Doc("Encryption and certificates. By default, clients and members use mTLS with self-signed CAs.")]
    [Default("{}", Stored = true)]
    public TlsSpec Tls { get; init; } = new();

    [Doc("Enables backups, which are taken by an agent in each member's pod. If omitted, no backups are taken.")]
    public BackupSpec? Backup { get; init; }

    [Doc(
        "Makes the cluster a standby of a cluster at another site, and controls switchover, failover and failback"
            + " (replica in CloudNativePG)."
    )]
    public ReplicationSpec? Replication { get; init; }

    [Doc(
        "Makes a new cluster a read-only shadow of etcd, which adds backups, history and undo to it. If etcd has"
            + " authentication enabled, also set spec.auth. The field can be removed only after the switchover."
    )]
    public ShadowSpec? Shadow { get; init; }

    [Doc(
        "The node labels over which members are spread. Zones (topology.kubernetes.io/zone) and nodes"
            + " (kubernetes.io/hostname) default to the Preferred mode. Add an entry to change their mode or to spread"
            + " over another label, such as {key: example.com/rack, mode: Required}."
    )]
    [ListMap("key")]
    public IReadOnlyList<SpreadSpec>? Spread { get; init; }

    [Doc("Protection against voluntary disruptions, such as node drains.")]
    public DisruptionSpec Disruption { get; init; } = new();

    [Doc("Settings for rolling updates, which restart the members when their pod template changes.")]
    public UpdateSpec Update { get; init; } = new();

    [Doc("Determines when a lost member is replaced.")]
    public HealingSpec Healing { get; init; } = new();

    [Doc("The Services that expose the members.")]
    public ServicesSpec Services { get; init; } = new();

    [Doc("Restricts network access to the members.")]
    public NetworkSpec Network { get; init; } = new();

    [Doc("Determines how Prometheus discovers the members.")]
    public MonitoringSpec Monitoring { get; init; } = new();

    [Doc(
        "Labels and annotations to add to every object that the operator creates for this cluster. This includes the"
            + " pods, so a change triggers a rolling update. Values that are set for a specific object take precedence."
            + " To label only the member pods, use podTemplate.metadata."
    )]
    public InheritedMetadataSpec? InheritedMetadata { get; init; }

    [Doc("A pod template, as in a StatefulSet, that is merged into the member pods.")]
    public PodTemplateSpec? PodTemplate { get; init; }

    [JsonIgnore]
    public bool IsAuthRequested => Auth is not null;

    /// <summary>Whether the volumes are deleted together with the StoreCluster.</summary>
    [JsonIgnore]
    public bool DeletesData => Storage.RetentionPolicy.WhenDeleted == RetentionPolicySpec.Delete;
}

public sealed record InheritedMetadataSpec
{
    [Doc("Labels to add, such as team: payments. Labels that the operator manages cannot be overridden.")]
    [Cel(LabelText.UserKeys, LabelText.UserKeysMessage)]
    public IReadOnlyDictionary<string, string>? Labels { get; init; }

    [Doc("Annotations to add, such as example.com/owner: payments.")]
    [Cel(LabelText.UserKeys, LabelText.UserKeysMessage)]
    public IReadOnlyDictionary<string, string>? Annotations { get; init; }
}

public sealed record LocalReference
{
    [Doc("Name of an object in the same namespace.")]
    [Pattern(Patterns.ObjectName, "payments", MaxLength = 253)]
    public required string Name { get; init; }
}

/// <summary>
/// A reference to a StoreCluster. It differs from <see cref="LocalReference"/> in that the name has a shorter maximum
/// length.
/// </summary>
public sealed record ClusterReference
{
    [Doc("Name of the StoreCluster.")]
    [Pattern(Patterns.ClusterName, "payments", MaxLength = 40)]
    public required string Name { get; init; }
}

[ResourceRules]
public sealed record ResourcesSpec
{
    [Doc("Resources that the scheduler reserves for the container, such as cpu: 500m and memory: 1Gi.")]
    public IReadOnlyDictionary<string, Quantity>? Requests { get; init; }

    [Doc("Maximum resources that the container can use, such as memory: 4Gi.")]
    public IReadOnlyDictionary<string, Quantity>? Limits { get; init; }
}
