using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

[Cel(
    "!has(self.version) || !has(self.image) || !self.image.matches(':[^/]+$') || (self.image +"
        + " '@').contains(':' + self.version + '@')",
    "version does nothing beside an image with a tag or digest of its own: leave one of them out"
)]
[Cel(
    "self.tls.client.mode == 'Mutual' || has(self.auth) || !has(self.services)"
        + " || (has(self.services.allowUnauthenticated) && self.services.allowUnauthenticated)"
        + " || !(has(self.services.members) || (has(self.services.client) && has(self.services.client.type)"
        + " && self.services.client.type != 'ClusterIP'))",
    "a NodePort or LoadBalancer Service would expose all data without authentication: set tls.client.mode to Mutual,"
        + " add auth, or set services.allowUnauthenticated to true"
)]
[Cel(
    "!has(self.server) || !has(self.server.quota) || 5.0 * quantity(string(self.server.quota)).asApproximateFloat()"
        + " <= 4.0 * quantity(has(self.storage) && has(self.storage.size) ? string(self.storage.size)"
        + $" : '{StorageSpec.DefaultSize}').asApproximateFloat()",
    $"server.quota must not exceed 80% of storage.size (default {StorageSpec.DefaultSize}), because the log shares the"
        + " volume; lower the quota or raise the size"
)]
public sealed record StoreClusterSpec
{
    [Doc(
        "Version of the store, such as 1.4.0: the tag of the operator's default image, or of image where that"
            + " has none. The operator's default when absent."
    )]
    [Pattern("^[0-9]+([.][0-9]+){1,2}(-[0-9A-Za-z.-]+)?$", "1.4.0", MaxLength = 64)]
    public string? Version { get; init; }

    [Doc(
        "The store's image, such as registry.example/store:1.4.0 or registry.example/store@sha256:..."
            + " (imageName in CloudNativePG). The operator's default image when absent."
    )]
    [Pattern(Patterns.Image, "registry.example/store:1.4.0", MaxLength = 512)]
    public string? Image { get; init; }

    [Doc("When the kubelet pulls the image.")]
    [Default("IfNotPresent")]
    [OneOf("Always", "IfNotPresent", "Never")]
    public string ImagePullPolicy { get; init; } = "IfNotPresent";

    [Doc(
        "How the cluster begins; empty when absent. It cannot be changed, and can be removed when the cluster"
            + " has formed."
    )]
    public BootstrapSpec? Bootstrap { get; init; }

    [Doc(
        "Voting members (instances in CloudNativePG). An even number would tolerate no more failures than the"
            + " odd one below it."
    )]
    [Default(3, Stored = true)]
    [Range(1, 7)]
    [OneOf(1, 3, 5, 7)]
    public int Replicas { get; init; } = 3;

    [Doc("Change nothing, whatever the spec says and whatever fails; status is kept up to date.")]
    public bool Paused { get; init; }

    [Doc(
        "Stop all members and keep everything else: volumes, Services, certificates. Set to false, they start"
            + " again with what they had."
    )]
    public bool Suspend { get; init; }

    [Doc("The volume of each member.")]
    public StorageSpec Storage { get; init; } = new();

    [Doc(
        "CPU and memory of each member. Defaults apply to a resource that has neither a request nor a limit:"
            + " requests of cpu 100m and memory 256Mi, and limits of cpu 1 and memory 512Mi. The memory limit must be"
            + " at least 256Mi."
    )]
    [MemberMemory]
    public ResourcesSpec? Resources { get; init; }

    [Doc("How the store itself is tuned. What is absent keeps the store's own default.")]
    public ServerSpec? Server { get; init; }

    [Doc(
        "Enables authentication. Members reject clients until it is on. Adding or removing it restarts them one"
            + " by one. Create more users and roles with etcdctl."
    )]
    public AuthSpec? Auth { get; init; }

    [Doc("Encryption and certificates. By default, clients and members use mTLS with self-signed CAs.")]
    [Default("{}", Stored = true)]
    public TlsSpec Tls { get; init; } = new();

    [Doc("Backups, taken by an agent in each member's pod. None when absent.")]
    public BackupSpec? Backup { get; init; }

    [Doc(
        "What members are spread over, each by a label of nodes. Zones (topology.kubernetes.io/zone) and nodes"
            + " (kubernetes.io/hostname) are Preferred unless they are named here. Example: key: example.com/rack"
            + " and mode: Required."
    )]
    [ListMap("key")]
    public IReadOnlyList<SpreadSpec>? Spread { get; init; }

    [Doc("What node drains may do.")]
    public DisruptionSpec Disruption { get; init; } = new();

    [Doc("How members are restarted when their template changes.")]
    public UpdateSpec Update { get; init; } = new();

    [Doc("When a member that is gone is replaced by a new one.")]
    public HealingSpec Healing { get; init; } = new();

    [Doc("The Services in front of the members.")]
    public ServicesSpec Services { get; init; } = new();

    [Doc("Who reaches the members.")]
    public NetworkSpec Network { get; init; } = new();

    [Doc("How Prometheus finds the members.")]
    public MonitoringSpec Monitoring { get; init; } = new();

    [Doc(
        "Labels and annotations of every object that the operator makes for this cluster, also of pods, which"
            + " are restarted for it one by one. What an object says itself comes first. For pods alone there is"
            + " podTemplate.metadata: the members' are the only ones."
    )]
    public InheritedMetadataSpec? InheritedMetadata { get; init; }

    [Doc("A pod template, as in a StatefulSet, that is merged over the members' pods.")]
    public PodTemplateSpec? PodTemplate { get; init; }

    [JsonIgnore]
    public bool WantsAuth => Auth is not null;

    /// <summary>Whether the volumes go with the StoreCluster.</summary>
    [JsonIgnore]
    public bool DeletesData => Storage.RetentionPolicy.WhenDeleted == RetentionPolicySpec.Delete;
}

public sealed record InheritedMetadataSpec
{
    [Doc("Labels, such as team: payments. Those of the operator's own cannot be overridden.")]
    [Cel(LabelText.UserKeys, LabelText.UserKeysMessage)]
    public IReadOnlyDictionary<string, string>? Labels { get; init; }

    [Doc("Annotations, such as example.com/owner: payments.")]
    [Cel(LabelText.UserKeys, LabelText.UserKeysMessage)]
    public IReadOnlyDictionary<string, string>? Annotations { get; init; }
}

public sealed record LocalReference
{
    [Doc("Name of an object in the same namespace.")]
    [Pattern(Patterns.ObjectName, "payments", MaxLength = 253)]
    public required string Name { get; init; }
}

/// <summary>A <see cref="LocalReference"/> to a StoreCluster, whose name is shorter.</summary>
public sealed record ClusterReference
{
    [Doc("Name of the StoreCluster.")]
    [Pattern(Patterns.ClusterName, "payments", MaxLength = 40)]
    public required string Name { get; init; }
}

[ResourceRules]
public sealed record ResourcesSpec
{
    [Doc("What the scheduler sets aside for each member, such as cpu: 500m and memory: 1Gi.")]
    public IReadOnlyDictionary<string, Quantity>? Requests { get; init; }

    [Doc("What a member may use at most, such as memory: 4Gi.")]
    public IReadOnlyDictionary<string, Quantity>? Limits { get; init; }
}
