using System.Text.Json.Serialization;
using k8s.Models;
using Operator.Api.Schema;

namespace Operator.Api;

public sealed record StoreClusterStatus
{
    [Doc("The generation of the spec that this status describes.")]
    public long? ObservedGeneration { get; init; }

    [Doc(
        "A summary for display: Pending, Bootstrapping, Restoring, Running, Scaling, Updating, Degraded,"
            + " Unavailable, Stalled, Full, RolledBack, Suspending, Suspended, Resuming, Paused, Standby, Shadow,"
            + " Fenced, Invalid or Deleting. Automation should read conditions."
    )]
    public string? Phase { get; init; }

    [Doc(
        "The operator installation that manages this cluster, identified by the namespace and name of its Lease, such"
            + " as store-system/store-operator. If there are several installations, each namespace is managed by only"
            + " one of them."
    )]
    public string? Operator { get; init; }

    [Doc(
        "The Lease of another operator installation that wants to take over but cannot read the Lease in"
            + " status.operator. A running operator clears this field immediately. If the field is not cleared within"
            + " two minutes, the other installation takes over."
    )]
    public string? Successor { get; init; }

    [Doc("The incarnation number of the cluster. It is 1 if absent, and increases by one with each StoreRestore.")]
    public int? Incarnation { get; init; }

    [JsonPropertyName("clusterID")]
    [Doc(
        "The store's cluster ID in hexadecimal, recorded at bootstrap. Members that report a different ID are rejected."
    )]
    public string? ClusterId { get; init; }

    [JsonPropertyName("bootstrapTime")]
    [Doc(
        "Time at which the first member bootstrapped the cluster. After that, no member is allowed to bootstrap a new"
            + " cluster."
    )]
    public DateTime? BootstrappedAt { get; init; }

    [Doc("Number of existing members, for the scale subresource.")]
    public int? Replicas { get; init; }

    [Doc("Label selector of the members' pods, for the scale subresource.")]
    public string? Selector { get; init; }

    [Doc("Number of voting members that are ready.")]
    public int? ReadyReplicas { get; init; }

    [Doc("Number of voting members in the most recently read member list.")]
    public int? Voters { get; init; }

    [Doc("The current Raft term, which increases with each election.")]
    public long? Term { get; init; }

    [Doc("Name of the current leader. Absent if no leader is known.")]
    public string? Leader { get; init; }

    [Doc(
        "The client endpoints, set once the cluster has bootstrapped. They include the in-cluster Service, such as"
            + " https://orders.shop.svc:2379, and the load balancer address if there is one."
    )]
    [ListSet]
    public IReadOnlyList<string>? Endpoints { get; init; }

    [Doc(
        "The Secret that applications mount to connect, with tls.crt, tls.key and ca.crt. Absent if clients use"
            + " plaintext or if the operator does not issue their certificates."
    )]
    public string? ClientSecretName { get; init; }

    [Doc("The lowest StoreCluster version among the members.")]
    public string? Version { get; init; }

    [Doc("The feature level, which selects the formats of the data. Only images that support it can run the cluster.")]
    public int? FeatureLevel { get; init; }

    [Doc("The highest feature level that all members support. Present only while it exceeds featureLevel.")]
    public int? AvailableFeatureLevel { get; init; }

    [Doc("Time from which spec.update.autoFinalizeAfterSeconds finalizes the current upgrade.")]
    public DateTime? AutoFinalizeTime { get; init; }

    [Doc(
        "The value of the kubectl.kubernetes.io/restartedAt annotation. It is set once the requested restart of all"
            + " members is complete."
    )]
    public string? RestartedAt { get; init; }

    [Doc("Status of each member.")]
    [ListMap("name")]
    public IReadOnlyList<MemberStatus>? Members { get; init; }

    [Doc("The last five members that were removed and the reasons, newest first. Their numbers are never reused.")]
    [ListMap("name")]
    public IReadOnlyList<RemovedMemberStatus>? RemovedMembers { get; init; }

    [Doc("Status of TLS and the certificates.")]
    public TlsStatus? Tls { get; init; }

    [Doc("Status of the backups, as reported by the backup agents.")]
    public BackupStatus? Backup { get; init; }

    [Doc("The backups at the second location. Present if spec.backup.second is set.")]
    public BackupStatus? SecondBackup { get; init; }

    [Doc("A summary of the tenants. Present if spec.tenants is set or the store has tenants.")]
    public TenantsStatus? Tenants { get; init; }

    [Doc(
        "The cluster's role and the progress of replication. Present if the cluster is or was part of a standby pair."
    )]
    public StandbyStatus? Replication { get; init; }

    [JsonPropertyName("formerClusterID")]
    [Doc("ID of the cluster that the latest StoreRestore replaced. Its backups are stored under this ID.")]
    public string? FormerClusterId => InPlaceRestore?.FormerClusterId;

    [Doc("The state of each reachable member while the cluster has no quorum, with the most up-to-date member first.")]
    [ListMap("name")]
    public IReadOnlyList<SurvivorStatus>? Survivors { get; init; }

    [Doc(
        "Unused PVCs that remain from this cluster or from an earlier cluster with the same name. A recreated"
            + " StoreCluster reuses the PVCs of the cluster that ran last. Set spec.bootstrap.ignoreVolumesOf to start"
            + " with new volumes instead."
    )]
    [ListMap("claimName")]
    public IReadOnlyList<RetainedVolumeStatus>? RetainedVolumes { get; init; }

    [Doc("Actions that the operator cannot perform yet, and the reasons.")]
    public IReadOnlyList<BlockedStatus>? Blocked { get; init; }

    [Doc(
        "Conditions of the cluster: Ready, Available, StorageHealthy and CertificatesReady, plus AuthReady if spec.auth"
            + " is set, and BackupReady if spec.backup is set."
            + " Reconciling, Stalled, Degraded and UpdatePending are present only while True."
    )]
    [ListMap("type")]
    public IReadOnlyList<V1Condition>? Conditions { get; init; }

    [Doc(
        "Internal state that lets the operator resume interrupted operations. Its format can change without notice, so"
            + " do not rely on it."
    )]
    [Opaque]
    public JournalStatus? Journal { get; init; }

    /// <summary>
    /// Returns the status with a truncated member list. A tenant could otherwise slow down the reconcile by writing
    /// thousands of members into the status.
    /// </summary>
    public StoreClusterStatus Bounded() =>
        Members is { Count: > Limits.MaxMembers } ? this with { Members = [.. Members.Take(Limits.MaxMembers)] } : this;

    /// <inheritdoc cref="JournalStatus.ClusterToken"/>
    [JsonIgnore]
    public string? ClusterToken
    {
        get => Journal?.ClusterToken;
        init => Journal = JournalStatus.Modify(Journal, journal => journal with { ClusterToken = value });
    }

    /// <inheritdoc cref="JournalStatus.Bootstrap"/>
    [JsonIgnore]
    public string? Bootstrap
    {
        get => Journal?.Bootstrap;
        init => Journal = JournalStatus.Modify(Journal, journal => journal with { Bootstrap = value });
    }

    /// <inheritdoc cref="JournalStatus.Restore"/>
    [JsonIgnore]
    public RestoreSpec? Restore
    {
        get => Journal?.Restore;
        init => Journal = JournalStatus.Modify(Journal, journal => journal with { Restore = value });
    }

    /// <inheritdoc cref="JournalStatus.InPlaceRestore"/>
    [JsonIgnore]
    public InPlaceRestoreStatus? InPlaceRestore
    {
        get => Journal?.InPlaceRestore;
        init => Journal = JournalStatus.Modify(Journal, journal => journal with { InPlaceRestore = value });
    }

    /// <inheritdoc cref="JournalStatus.CanceledRestore"/>
    [JsonIgnore]
    public CanceledRestoreStatus? CanceledRestore
    {
        get => Journal?.CanceledRestore;
        init => Journal = JournalStatus.Modify(Journal, journal => journal with { CanceledRestore = value });
    }

    /// <inheritdoc cref="JournalStatus.RevisionFloor"/>
    [JsonIgnore]
    public long? RevisionFloor
    {
        get => Journal?.RevisionFloor;
        init => Journal = JournalStatus.Modify(Journal, journal => journal with { RevisionFloor = value });
    }

    /// <inheritdoc cref="JournalStatus.Quiesce"/>
    [JsonIgnore]
    public QuiesceStatus? Quiesce
    {
        get => Journal?.Quiesce;
        init => Journal = JournalStatus.Modify(Journal, journal => journal with { Quiesce = value });
    }

    /// <inheritdoc cref="JournalStatus.Repair"/>
    [JsonIgnore]
    public RepairStatus? Repair
    {
        get => Journal?.Repair;
        init => Journal = JournalStatus.Modify(Journal, journal => journal with { Repair = value });
    }

    /// <inheritdoc cref="JournalStatus.MemberHighWater"/>
    [JsonIgnore]
    public int? MemberHighWater
    {
        get => Journal?.MemberHighWater;
        init => Journal = JournalStatus.Modify(Journal, journal => journal with { MemberHighWater = value });
    }

    /// <inheritdoc cref="JournalStatus.RevisionHighWater"/>
    [JsonIgnore]
    public long? RevisionHighWater
    {
        get => Journal?.RevisionHighWater;
        init => Journal = JournalStatus.Modify(Journal, journal => journal with { RevisionHighWater = value });
    }

    /// <inheritdoc cref="JournalStatus.Operation"/>
    [JsonIgnore]
    public OperationStatus? Operation
    {
        get => Journal?.Operation;
        init => Journal = JournalStatus.Modify(Journal, journal => journal with { Operation = value });
    }

    /// <inheritdoc cref="JournalStatus.Update"/>
    [JsonIgnore]
    public UpdateStatus? Update
    {
        get => Journal?.Update;
        init => Journal = JournalStatus.Modify(Journal, journal => journal with { Update = value });
    }

    /// <inheritdoc cref="JournalStatus.Image"/>
    [JsonIgnore]
    public string? Image
    {
        get => Journal?.Image;
        init => Journal = JournalStatus.Modify(Journal, journal => journal with { Image = value });
    }

    /// <inheritdoc cref="JournalStatus.UpgradedAt"/>
    [JsonIgnore]
    public DateTime? UpgradedAt
    {
        get => Journal?.UpgradedAt;
        init => Journal = JournalStatus.Modify(Journal, journal => journal with { UpgradedAt = value });
    }

    /// <inheritdoc cref="JournalStatus.DefaultImage"/>
    [JsonIgnore]
    public string? DefaultImage
    {
        get => Journal?.DefaultImage;
        init => Journal = JournalStatus.Modify(Journal, journal => journal with { DefaultImage = value });
    }

    /// <inheritdoc cref="JournalStatus.AcceptedRevision"/>
    [JsonIgnore]
    public string? AcceptedRevision
    {
        get => Journal?.AcceptedRevision;
        init => Journal = JournalStatus.Modify(Journal, journal => journal with { AcceptedRevision = value });
    }

    /// <inheritdoc cref="JournalStatus.Auth"/>
    [JsonIgnore]
    public AuthStatus? Auth
    {
        get => Journal?.Auth;
        init => Journal = JournalStatus.Modify(Journal, journal => journal with { Auth = value });
    }

    /// <inheritdoc cref="JournalStatus.Promotion"/>
    [JsonIgnore]
    public PromotionStatus? Promotion
    {
        get => Journal?.Promotion;
        init => Journal = JournalStatus.Modify(Journal, journal => journal with { Promotion = value });
    }
}

public sealed record MemberStatus
{
    [Doc("Name of the member and of its StatefulSet. Its pod is NAME-0.")]
    public required string Name { get; init; }

    [Doc("Set to Learner while the member is catching up and cannot vote. Absent for voting members.")]
    public string? Role { get; init; }

    [Doc("Ready, Starting, NotReady, Failed, Missing or Leaving.")]
    public required string State { get; init; }

    [Doc("Name of the node on which the pod runs.")]
    public string? Node { get; init; }

    [Doc("True if the member's PVC, data-NAME-0, does not exist.")]
    public bool? ClaimMissing { get; init; }

    [Doc("Address at which clients outside Kubernetes reach the member. Present only if spec.services.members is set.")]
    public string? ExternalAddress { get; init; }

    [Doc("Version that the member reports, if it differs from status.version.")]
    public string? Version { get; init; }

    [Doc("Machine-readable reason why the member is not ready.")]
    public Reason? Reason { get; init; }

    [Doc("Human-readable explanation of why the member is not ready.")]
    public string? Message { get; init; }
}

public sealed record RemovedMemberStatus
{
    const int MaxEntries = 5;

    [Doc("Name of the member.")]
    public required string Name { get; init; }

    [Doc("Time at which the member was removed.")]
    public DateTime? Time { get; init; }

    [Doc(
        "Machine-readable reason for the removal: NodeLost, DiskLost, DiskDamaged, ScaledDown, StorageClassChanged,"
            + " RemovedExternally, ReplacedOnRequest, Relocated, Restored, Canceled or Repaired."
    )]
    public required Reason Reason { get; init; }

    [Doc("Human-readable explanation of the removal.")]
    public string? Message { get; init; }

    public static IReadOnlyList<RemovedMemberStatus> Add(
        IReadOnlyList<RemovedMemberStatus>? before,
        OperationStatus removal,
        DateTime now
    ) => Add(before, [removal.Member], removal.Reason ?? default, removal.Message, now);

    public static IReadOnlyList<RemovedMemberStatus> Add(
        IReadOnlyList<RemovedMemberStatus>? before,
        IEnumerable<string> members,
        Reason reason,
        string? message,
        DateTime now
    ) =>
        [
            .. members
                .Select(member => new RemovedMemberStatus
                {
                    Name = member,
                    Time = now,
                    Reason = reason,
                    Message = message,
                })
                .Concat(before ?? [])
                .DistinctBy(member => member.Name)
                .Take(MaxEntries),
        ];
}

public sealed record RetainedVolumeStatus
{
    [Doc("Name of the PVC.")]
    public required string ClaimName { get; init; }

    [Doc("UID of the PVC. To delete the PVC, add this value to spec.storage.releasedVolumes.")]
    public string? Uid { get; init; }

    [JsonPropertyName("clusterID")]
    [Doc(
        "ID of the cluster whose data the volume contains, in hexadecimal. Absent if that cluster never bootstrapped or"
            + " is unknown."
    )]
    public string? ClusterId { get; init; }

    [Doc("Explains why the volume is retained.")]
    public required string Message { get; init; }
}

public sealed record OperationStatus
{
    [JsonPropertyName("id")]
    [Doc("Identifies the operation, so that it is never started twice.")]
    public required string Id { get; init; }

    [JsonPropertyName("kind")]
    [Doc("BootstrapCluster, AddMember or RemoveMember.")]
    public required string Kind { get; init; }

    [JsonPropertyName("member")]
    [Doc("The member that the operation applies to.")]
    public required string Member { get; init; }

    [JsonPropertyName("reason")]
    [Doc("Machine-readable reason for removing the member.")]
    public Reason? Reason { get; init; }

    [JsonPropertyName("message")]
    [Doc("Human-readable explanation of why the member is being removed.")]
    public string? Message { get; init; }

    [JsonPropertyName("startTime")]
    [Doc("Time at which the operation started.")]
    public DateTime? StartedAt { get; init; }
}

public sealed record UpdateStatus
{
    [JsonPropertyName("stable")]
    [Doc("Identifies the last pod template with which all members were ready.")]
    public string? Stable { get; init; }

    [JsonPropertyName("stableImage")]
    [Doc("The image of the stable template. Absent if it may not support the current feature level.")]
    public string? StableImage { get; init; }

    [JsonPropertyName("stableRevision")]
    [Doc("The ControllerRevision that contains the spec of the stable template.")]
    public string? StableRevision { get; init; }

    [JsonPropertyName("failed")]
    [Doc("Identifies the template that was rolled back. It is not retried until the spec changes.")]
    public string? Failed { get; init; }

    [JsonPropertyName("message")]
    [Doc("Explains why the template was rolled back.")]
    public string? Message { get; init; }
}

public sealed record BlockedStatus
{
    [Doc("Name of the planner rule that is blocked.")]
    public required string Rule { get; init; }

    [Doc("Machine-readable reason why the rule is blocked.")]
    public required Reason Reason { get; init; }

    [Doc("Human-readable explanation of why the rule is blocked.")]
    public string? Message { get; init; }
}
