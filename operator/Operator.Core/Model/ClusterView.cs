using k8s;
using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

/// <summary>
/// The input of one reconcile: the cached objects and the members' responses at one point in time. State that concerns
/// a single feature is in that feature's observation.
/// </summary>
public sealed record ClusterView
{
    public required StoreCluster Cluster { get; init; }

    /// <summary>The features that this operator runs.</summary>
    public required IReadOnlyList<Feature> Features { get; init; }

    /// <summary>The features' observations. Each feature reads its own through an extension property.</summary>
    public Observations Observations { get; init; } = Observations.None;

    /// <summary>Returns a view that includes an observation, or this view if there is none.</summary>
    public ClusterView With(Observation? observation) =>
        observation is null ? this : this with { Observations = Observations.With(observation) };

    /// <summary>The rules of all features, in the order in which they run.</summary>
    public required IReadOnlyList<Rule> Rules { get; init; }

    /// <summary>
    /// The validation error of the submitted spec, or <c>null</c> if there is no error. When it is set,
    /// <see cref="Cluster"/> contains the last valid spec (see <c>AcceptedSpec</c>).
    /// </summary>
    public string? SpecError { get; init; }

    /// <summary>The time of the observation. This is the planner's only source of time.</summary>
    public required DateTime ObservedAt { get; init; }

    /// <summary>
    /// The image for clusters whose spec does not set one, such as <c>registry.example/store:1.0</c>.
    /// </summary>
    public required string DefaultImage { get; init; }

    /// <summary>The namespace and name of this operator's Lease, or <c>null</c> if it has none.</summary>
    public string? Operator { get; init; }

    public IReadOnlyList<V1StatefulSet> StatefulSets { get; init; } = [];
    public IReadOnlyList<V1Pod> Pods { get; init; } = [];
    public IReadOnlyList<V1PersistentVolumeClaim> Claims { get; init; } = [];

    /// <summary>
    /// The PVCs that are named like this cluster's PVCs but lack its labels. Once the cluster has a token, only the
    /// PVCs of its members are included.
    /// </summary>
    public IReadOnlyList<V1PersistentVolumeClaim> UnlabeledClaims { get; init; } = [];

    /// <summary>The pods that were created by the cluster's StatefulSets but have lost the cluster's labels.</summary>
    public IReadOnlyList<V1Pod> UnlabeledPods { get; init; } = [];

    /// <summary>The backup agents with their own pods. The other lists contain only the objects of members.</summary>
    public IReadOnlyList<SeparateAgent> SeparateAgents { get; init; } = [];

    /// <summary>The ControllerRevisions that store earlier specs. See <see cref="SpecRevisions"/>.</summary>
    public IReadOnlyList<V1ControllerRevision> Revisions { get; init; } = [];

    public IReadOnlyList<V1Service> Services { get; init; } = [];
    public IReadOnlyList<V1PodDisruptionBudget> Budgets { get; init; } = [];

    public PlatformPolicy Platform { get; init; } = new();

    /// <summary>One error message for each of the cluster's objects that exists but cannot be read.</summary>
    public IReadOnlyList<string> Unreadable { get; init; } = [];

    /// <summary>The Secrets that have the cluster's label.</summary>
    public IReadOnlyList<V1Secret> Secrets { get; init; } = [];

    /// <summary>The steps that were rejected, keyed by <see cref="Step.Identity"/>.</summary>
    public IReadOnlyDictionary<string, RejectedStep> RejectedSteps { get; init; } =
        new Dictionary<string, RejectedStep>();

    /// <summary>
    /// The warning events of the cluster's objects. They are read only while an object has been pending for too long.
    /// </summary>
    public IReadOnlyList<WarningEvent> WarningEvents { get; init; } = [];

    /// <summary>
    /// The state of the nodes that each volume is bound to, keyed by PVC name. It is read only for unschedulable pods.
    /// </summary>
    public IReadOnlyDictionary<string, VolumeNodeAffinity> VolumeNodes { get; init; } =
        new Dictionary<string, VolumeNodeAffinity>();

    /// <summary>
    /// The member list, or <c>null</c> if it could not be read linearizably because there is no quorum or no member is
    /// reachable.
    /// </summary>
    public MemberList? Membership { get; init; }

    /// <summary>
    /// The last known voters, as reported by members that have no quorum. They are read only if the status does not
    /// list the members. In that case, the volumes may be all that remains of the cluster, and they do not record the
    /// cluster size.
    /// </summary>
    public IReadOnlyList<MemberName> LastKnownVoters { get; init; } = [];

    /// <summary>
    /// The voters that know a leader but returned a member list that differs from <see cref="Membership"/>. The value
    /// is <c>null</c> for a voter that returned no list.
    /// </summary>
    public IReadOnlyDictionary<MemberName, MemberList?> Dissenting { get; init; } =
        new Dictionary<MemberName, MemberList?>();

    /// <summary>The status that each member reported. Members that did not respond are absent.</summary>
    public IReadOnlyDictionary<MemberName, MemberReport> Reports { get; init; } =
        new Dictionary<MemberName, MemberReport>();

    /// <summary>The error from each member that is reachable but denied the operator access.</summary>
    public IReadOnlyDictionary<MemberName, string> Rejections { get; init; } = new Dictionary<MemberName, string>();

    /// <summary>The image that the spec resolves to, given the default image that the cluster has adopted.</summary>
    public string RequestedImage => StoreImage.Resolve(Spec, AdoptedDefaultImage);

    /// <summary>The image that pods are rendered with. See <see cref="AcceptedImage"/>.</summary>
    public string Image => AcceptedImage.Of(this);

    /// <summary>Whether the requested image is still being checked, or has been rejected.</summary>
    public bool IsImagePending => Image != RequestedImage;

    /// <summary>The current feature level, or the last known one if no member reported it.</summary>
    public int? FeatureLevel => Observations.Upgrade?.FeatureLevel ?? Status.FeatureLevel;

    /// <summary>
    /// The default image that this cluster has adopted. <c>RolloutThrottle</c> controls when the cluster switches to a
    /// new default image.
    /// </summary>
    public string AdoptedDefaultImage => Status.DefaultImage ?? DefaultImage;

    public string Name => Cluster.Metadata.Name;
    public string Namespace => Cluster.Metadata.NamespaceProperty;
    public StoreClusterSpec Spec => Cluster.Spec;
    public StoreClusterStatus Status => Cluster.Status ?? Empty;
    public bool IsBootstrapped => Status.BootstrappedAt is not null;
    public int Incarnation => Status.Incarnation ?? 1;

    /// <summary>The specs of the members' current pods, and of the pods that their StatefulSets would create.</summary>
    public IEnumerable<V1PodSpec?> MemberPodSpecs =>
        Pods.Select(pod => pod.Spec).Concat(StatefulSets.Select(set => set.Spec?.Template?.Spec));

    /// <summary>
    /// Returns whether the name belongs to a member from before the last StoreRestore, or to one of a canceled
    /// StoreRestore. Returns <c>false</c> for <c>null</c>.
    /// </summary>
    public bool IsRetired(MemberName? name) =>
        name?.Number <= Status.InPlaceRestore?.RetiredThrough || IsOfCanceledRestore(name);

    public bool IsOfCanceledRestore(MemberName? name) =>
        name is { Number: var number } && Status.CanceledRestore?.Includes(number) == true;

    static readonly StoreClusterStatus Empty = new();

    /// <summary>The maximum tolerated clock skew.</summary>
    static readonly TimeSpan MaxClockSkew = TimeSpan.FromMinutes(5);

    /// <summary>
    /// Returns whether a time reported by a member or an agent is in the future and must not be trusted.
    /// </summary>
    internal bool IsInFuture(DateTime? reported) => reported - ObservedAt > MaxClockSkew;

    /// <summary>Returns the named Secret, or <c>null</c> if it does not exist or belongs to another owner.</summary>
    public V1Secret? Secret(string name) =>
        Secrets.FirstOrDefault(secret => secret.Metadata.Name == name && Manages(secret));

    public bool Manages(V1Secret secret) => Owns(secret) || SecretRetention.IsReleased(this, secret);

    /// <summary>
    /// Returns the first step that has not been rejected, so that one unwritable object does not block writes to other
    /// objects. If all steps were rejected, one of them is returned anyway. Returns <c>null</c> if there are no steps.
    /// </summary>
    internal Decision.Execute? NextStep(IEnumerable<Step> steps)
    {
        Decision.Execute? rejected = null;
        DateTime TriedAt(Step step) => RejectedSteps[step.Identity()].At;
        foreach (var step in steps)
        {
            if (!IsRejected(step))
                return new Decision.Execute(step);
            if (rejected is null || TriedAt(step) < TriedAt(rejected.Next!))
                rejected = new Decision.Execute(rejected?.Step ?? step) { Next = step };
        }

        return rejected;
    }

    /// <summary>
    /// Returns whether Kubernetes rejected the last attempt at the step, or another actor reverted the change.
    /// </summary>
    internal bool IsRejected(Step step) => RejectedSteps.ContainsKey(step.Identity());

    /// <summary>
    /// Returns whether this StoreCluster owns the object. The operator never modifies an object with another owner,
    /// even if the name matches.
    /// </summary>
    public bool Owns(IKubernetesObject<V1ObjectMeta> child) =>
        child.Metadata.OwnerReferences?.Any(owner => owner.Uid == Cluster.Metadata.Uid) == true;

    /// <summary>Returns whether the object has an intact controller reference to this StoreCluster.</summary>
    public bool Controls(IKubernetesObject<V1ObjectMeta> child) =>
        child.GetController() is { BlockOwnerDeletion: true } owner && owner.Uid == Cluster.Metadata.Uid;

    /// <summary>
    /// Returns whether the object has another owner, such as a previous StoreCluster with this name whose objects are
    /// being garbage collected.
    /// </summary>
    public bool HasOtherOwner(IKubernetesObject<V1ObjectMeta> child) =>
        child.Metadata.OwnerReferences is { Count: > 0 } && !Owns(child);
}
