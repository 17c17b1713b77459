using System.Text.Json.Serialization;
using k8s.Models;
using Operator.Api.Schema;

namespace Operator.Api;

public sealed record StoreClusterStatus
{
    [Doc("The spec's generation that this status answers to.")]
    public long? ObservedGeneration { get; init; }

    [Doc(
        "A summary for display: Pending, Bootstrapping, Restoring, Following, Running, Scaling, Updating, Degraded,"
            + " Unavailable, Stalled, Full, RolledBack, Suspending, Suspended, Resuming, Paused, Invalid or Deleting."
            + " Automation should read conditions."
    )]
    public string? Phase { get; init; }

    [Doc(
        "Who looks after it: namespace and name of its operator's Lease, such as store-system/store-operator."
            + " Of several installations one looks after a namespace, and the others leave it alone."
    )]
    public string? Operator { get; init; }

    [Doc(
        "The Lease of another operator, which may not read that of `operator` and asks here whether that one"
            + " still runs. The one that runs takes this out at once. Without an answer the other one takes over"
            + " after two minutes."
    )]
    public string? Successor { get; init; }

    [Doc("How often the cluster has begun: 1 when absent, and one more with each StoreRestore.")]
    public int? Epoch { get; init; }

    [JsonPropertyName("clusterID")]
    [Doc(
        "The store's own cluster id (hexadecimal), latched when the cluster formed. Members with another id"
            + " are refused."
    )]
    public string? ClusterId { get; init; }

    [JsonPropertyName("formationTime")]
    [Doc("When the first member formed the cluster. From then on no member may ever form one again.")]
    public DateTime? FormedAt { get; init; }

    [Doc("Members that exist, for the scale subresource.")]
    public int? Replicas { get; init; }

    [Doc("Label selector of the members' pods, for the scale subresource.")]
    public string? Selector { get; init; }

    [Doc("Voting members that serve.")]
    public int? ReadyReplicas { get; init; }

    [Doc("Members that vote, by the store's own list when it was last read.")]
    public int? Voters { get; init; }

    [Doc("Raft's term: it grows with each election.")]
    public long? Term { get; init; }

    [Doc("Name of the member that leads; absent when none is known.")]
    public string? Leader { get; init; }

    [Doc(
        "Where clients connect, once the cluster has formed: the Service inside Kubernetes, such as"
            + " https://orders.shop.svc:2379, and a load balancer's address where there is one."
    )]
    [ListSet]
    public IReadOnlyList<string>? Endpoints { get; init; }

    [Doc(
        "The Secret that applications mount to connect: tls.crt, tls.key and ca.crt. Absent where clients"
            + " speak in clear, or bring certificates that are not made here."
    )]
    public string? ClientSecretName { get; init; }

    [Doc("The lowest version that a member reports.")]
    public string? Version { get; init; }

    [Doc("The value of the annotation kubectl.kubernetes.io/restartedAt, once all members have restarted for it.")]
    public string? RestartedAt { get; init; }

    [Doc("The members one by one.")]
    [ListMap("name")]
    public IReadOnlyList<MemberStatus>? Members { get; init; }

    [Doc("The last five members that were given up, the newest first, and why. Their numbers are never used again.")]
    [ListMap("name")]
    public IReadOnlyList<RemovedMemberStatus>? RemovedMembers { get; init; }

    [Doc("What is encrypted, and the certificates.")]
    public TlsStatus? Tls { get; init; }

    [Doc("The backups, as the agents found them.")]
    public BackupStatus? Backup { get; init; }

    [Doc("With spec.bootstrap.etcd, until the cluster has taken its place: how far the copy is.")]
    public EtcdStatus? Etcd { get; init; }

    [JsonPropertyName("formerClusterID")]
    [Doc("The store's id of the cluster that the last StoreRestore gave up, under which its backups are.")]
    public string? FormerClusterId => Restoration?.FormerClusterId;

    [Doc("While there is no quorum: what each member that answers has, the best first.")]
    [ListMap("name")]
    public IReadOnlyList<SurvivorStatus>? Survivors { get; init; }

    [Doc(
        "Volume claims of this name that no member uses. A StoreCluster that is made anew goes on with those"
            + " of the cluster that served last; spec.bootstrap.ignoreVolumesOf starts beside them."
    )]
    [ListMap("claimName")]
    public IReadOnlyList<KeptVolumeStatus>? KeptVolumes { get; init; }

    [Doc("What the operator would do but may not yet, and why.")]
    public IReadOnlyList<BlockedStatus>? Blocked { get; init; }

    [Doc(
        "Ready, Available, StorageHealthy and CertificatesReady; AuthReady with spec.auth; BackupReady with"
            + " spec.backup. Reconciling, Stalled, Degraded and UpdatePending are present only while True."
    )]
    [ListMap("type")]
    public IReadOnlyList<V1Condition>? Conditions { get; init; }

    [Doc(
        "The operator's own notes, by which it goes on where it stopped. They change without notice: read nothing here."
    )]
    [Opaque]
    public JournalStatus? Journal { get; init; }

    /// <summary>A tenant may have written thousands of members, and each would cost a pass its time.</summary>
    public StoreClusterStatus Bounded() =>
        Members is { Count: > Limits.MaxMembers } ? this with { Members = [.. Members.Take(Limits.MaxMembers)] } : this;

    /// <inheritdoc cref="JournalStatus.ClusterToken"/>
    [JsonIgnore]
    public string? ClusterToken
    {
        get => Journal?.ClusterToken;
        init => Journal = JournalStatus.Of(Journal, journal => journal with { ClusterToken = value });
    }

    /// <inheritdoc cref="JournalStatus.Bootstrap"/>
    [JsonIgnore]
    public string? Bootstrap
    {
        get => Journal?.Bootstrap;
        init => Journal = JournalStatus.Of(Journal, journal => journal with { Bootstrap = value });
    }

    /// <inheritdoc cref="JournalStatus.Restore"/>
    [JsonIgnore]
    public RestoreSpec? Restore
    {
        get => Journal?.Restore;
        init => Journal = JournalStatus.Of(Journal, journal => journal with { Restore = value });
    }

    /// <inheritdoc cref="JournalStatus.Restoration"/>
    [JsonIgnore]
    public RestorationStatus? Restoration
    {
        get => Journal?.Restoration;
        init => Journal = JournalStatus.Of(Journal, journal => journal with { Restoration = value });
    }

    /// <inheritdoc cref="JournalStatus.Repair"/>
    [JsonIgnore]
    public RepairStatus? Repair
    {
        get => Journal?.Repair;
        init => Journal = JournalStatus.Of(Journal, journal => journal with { Repair = value });
    }

    /// <inheritdoc cref="JournalStatus.MemberHighWater"/>
    [JsonIgnore]
    public int? MemberHighWater
    {
        get => Journal?.MemberHighWater;
        init => Journal = JournalStatus.Of(Journal, journal => journal with { MemberHighWater = value });
    }

    /// <inheritdoc cref="JournalStatus.Operation"/>
    [JsonIgnore]
    public OperationStatus? Operation
    {
        get => Journal?.Operation;
        init => Journal = JournalStatus.Of(Journal, journal => journal with { Operation = value });
    }

    /// <inheritdoc cref="JournalStatus.Update"/>
    [JsonIgnore]
    public UpdateStatus? Update
    {
        get => Journal?.Update;
        init => Journal = JournalStatus.Of(Journal, journal => journal with { Update = value });
    }

    /// <inheritdoc cref="JournalStatus.DefaultImage"/>
    [JsonIgnore]
    public string? DefaultImage
    {
        get => Journal?.DefaultImage;
        init => Journal = JournalStatus.Of(Journal, journal => journal with { DefaultImage = value });
    }

    /// <inheritdoc cref="JournalStatus.AcceptedRevision"/>
    [JsonIgnore]
    public string? AcceptedRevision
    {
        get => Journal?.AcceptedRevision;
        init => Journal = JournalStatus.Of(Journal, journal => journal with { AcceptedRevision = value });
    }

    /// <inheritdoc cref="JournalStatus.Auth"/>
    [JsonIgnore]
    public AuthStatus? Auth
    {
        get => Journal?.Auth;
        init => Journal = JournalStatus.Of(Journal, journal => journal with { Auth = value });
    }
}

public sealed record MemberStatus
{
    [Doc("Name of the member and of its StatefulSet. Its pod is NAME-0.")]
    public required string Name { get; init; }

    [Doc("Learner while it catches up without a vote; absent otherwise.")]
    public string? Role { get; init; }

    [Doc("Ready, Starting, NotReady, Failed, Missing or Leaving.")]
    public required string State { get; init; }

    [Doc("Node that the pod runs on.")]
    public string? Node { get; init; }

    [Doc("True while its PVC, data-NAME-0, does not exist.")]
    public bool? ClaimMissing { get; init; }

    [Doc("Where clients outside of Kubernetes reach it, with spec.services.members.")]
    public string? ExternalAddress { get; init; }

    [Doc("Version that the member reports, if it differs from status.version.")]
    public string? Version { get; init; }

    [Doc("Why it is not Ready, in one word.")]
    public Reason? Reason { get; init; }

    [Doc("Why it is not Ready, in a sentence.")]
    public string? Message { get; init; }
}

public sealed record RemovedMemberStatus
{
    const int Kept = 5;

    [Doc("Name of the member.")]
    public required string Name { get; init; }

    [Doc("When it was gone.")]
    public DateTime? Time { get; init; }

    [Doc(
        "Why, in one word: NodeLost, DiskLost, DiskDamaged, ScaledDown, StorageClassChanged, RemovedElsewhere,"
            + " ReplacedOnRequest, Restored or Repaired."
    )]
    public required Reason Reason { get; init; }

    [Doc("Why, in a sentence.")]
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
                .Take(Kept),
        ];
}

public sealed record KeptVolumeStatus
{
    [Doc("Name of the volume claim.")]
    public required string ClaimName { get; init; }

    [JsonPropertyName("clusterID")]
    [Doc(
        "The store's id (hexadecimal) of the cluster whose data it holds; absent when that never formed, or is"
            + " not known."
    )]
    public string? ClusterId { get; init; }

    [Doc("Why it is there.")]
    public required string Message { get; init; }
}

public sealed record OperationStatus
{
    [JsonPropertyName("id")]
    [Doc("Identifies the operation; the same one never starts twice.")]
    public required string Id { get; init; }

    [JsonPropertyName("kind")]
    [Doc("FormCluster, AddMember or RemoveMember.")]
    public required string Kind { get; init; }

    [JsonPropertyName("member")]
    [Doc("The member it is about.")]
    public required string Member { get; init; }

    [JsonPropertyName("reason")]
    [Doc("Why a member is removed, in one word.")]
    public Reason? Reason { get; init; }

    [JsonPropertyName("message")]
    [Doc("Why a member is removed, in a sentence.")]
    public string? Message { get; init; }

    [JsonPropertyName("startTime")]
    [Doc("When it began.")]
    public DateTime? StartedAt { get; init; }
}

public sealed record UpdateStatus
{
    [JsonPropertyName("stable")]
    [Doc("Names the last template from which all members served.")]
    public string? Stable { get; init; }

    [JsonPropertyName("stableImage")]
    [Doc("Its image.")]
    public string? StableImage { get; init; }

    [JsonPropertyName("stableRevision")]
    [Doc("The ControllerRevision with its spec.")]
    public string? StableRevision { get; init; }

    [JsonPropertyName("failed")]
    [Doc("Names the template that was rolled back. It is not tried again; a changed spec is.")]
    public string? Failed { get; init; }

    [JsonPropertyName("message")]
    [Doc("Why it was rolled back.")]
    public string? Message { get; init; }
}

public sealed record BlockedStatus
{
    [Doc("The planner's rule that declined.")]
    public required string Rule { get; init; }

    [Doc("Why, in one word.")]
    public required Reason Reason { get; init; }

    [Doc("Why, in a sentence.")]
    public string? Message { get; init; }
}
