using System.Collections.Immutable;
using k8s;
using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

/// <summary>All that one reconcile decides from: the cached objects and the members' responses at one point in time.
/// Facts that concern a single feature are in that feature's observation.</summary>
public sealed record ClusterView
{
    public required StoreCluster Cluster { get; init; }

    /// <summary>The features that this operator runs.</summary>
    public required IReadOnlyList<Feature> Features { get; init; }

    ImmutableDictionary<Type, object?> Observations { get; init; } = [];

    /// <summary>Returns a feature's own observation; null if none was recorded.</summary>
    public T? Observed<T>()
        where T : class => (T?)Observations.GetValueOrDefault(typeof(T));

    /// <summary>Records a feature's own observation.</summary>
    public ClusterView With<T>(T? observation)
        where T : class => this with { Observations = Observations.SetItem(typeof(T), observation) };

    /// <summary>The rules of all features, in the order in which they run.</summary>
    public IEnumerable<Rule> Rules => Features.SelectMany(feature => feature.Rules).OrderBy(rule => rule.Priority);

    /// <summary>What is wrong with the spec that was written, while <see cref="Cluster"/> has the last valid one
    /// (<c>AcceptedSpec</c>); null otherwise.</summary>
    public string? SpecError { get; init; }

    /// <summary>When it was gathered: the only clock that the core has.</summary>
    public required DateTime ObservedAt { get; init; }

    /// <summary>Image for clusters whose spec names none, such as <c>registry.example/store:1.0</c>.</summary>
    public required string DefaultImage { get; init; }

    /// <summary>This operator's Lease, as namespace and name; null where it has none.</summary>
    public string? Operator { get; init; }

    public IReadOnlyList<V1StatefulSet> StatefulSets { get; init; } = [];
    public IReadOnlyList<V1Pod> Pods { get; init; } = [];
    public IReadOnlyList<V1PersistentVolumeClaim> Claims { get; init; } = [];

    /// <summary>Volume claims with names of this cluster's and without its labels. Once the cluster has a token, those
    /// of its members alone.</summary>
    public IReadOnlyList<V1PersistentVolumeClaim> UnlabelledClaims { get; init; } = [];

    /// <summary>Pods that the StatefulSets have made, and that have lost the cluster's labels since.</summary>
    public IReadOnlyList<V1Pod> UnlabelledPods { get; init; } = [];

    /// <summary>See <see cref="SpecRevisions"/>.</summary>
    public IReadOnlyList<V1ControllerRevision> Revisions { get; init; } = [];

    public IReadOnlyList<V1Service> Services { get; init; } = [];
    public IReadOnlyList<V1PodDisruptionBudget> Budgets { get; init; } = [];

    public PlatformPolicy Platform { get; init; } = new();

    /// <summary>Objects of the names above that are there and cannot be read, with what is wrong.</summary>
    public IReadOnlyList<string> Unreadable { get; init; } = [];

    /// <summary>Those with the cluster's label.</summary>
    public IReadOnlyList<V1Secret> Secrets { get; init; } = [];

    /// <summary>By <see cref="Step.Identity"/>.</summary>
    public IReadOnlyDictionary<string, RefusedStep> RefusedSteps { get; init; } = new Dictionary<string, RefusedStep>();

    /// <summary>Read only while something is on its way for too long.</summary>
    public IReadOnlyList<WarningEvent> WarningEvents { get; init; } = [];

    /// <summary>By volume claim, of pods that no node takes.</summary>
    public IReadOnlyDictionary<string, VolumeNodeAffinity> VolumeNodes { get; init; } =
        new Dictionary<string, VolumeNodeAffinity>();

    /// <summary>Null when no member could read it linearizably, that is, when there is no quorum or nobody was
    /// reached.</summary>
    public MemberList? Membership { get; init; }

    /// <summary>Whom members without a quorum took for voters when they last heard of a change. Read only where status
    /// does not know: volumes may be all that is left of a cluster, and do not say how many there were.</summary>
    public IReadOnlyList<MemberName> Remembered { get; init; } = [];

    /// <summary>Voters that know a leader, and have another member list than <see cref="Membership"/>, or told none
    /// when they were asked (null).</summary>
    public IReadOnlyDictionary<MemberName, MemberList?> Dissenting { get; init; } =
        new Dictionary<MemberName, MemberList?>();

    /// <summary>By member; those that did not answer are absent.</summary>
    public IReadOnlyDictionary<MemberName, MemberReport> Reports { get; init; } =
        new Dictionary<MemberName, MemberReport>();

    /// <summary>Of members that answer, but not to somebody whom they do not know: what they say.</summary>
    public IReadOnlyDictionary<MemberName, string> Refusals { get; init; } = new Dictionary<MemberName, string>();

    /// <summary>What the spec asks for, by the default that the cluster has taken up.</summary>
    public string Image => StoreImage.Of(Spec, TakenDefaultImage);

    /// <summary>The default image that this cluster has adopted; a new one waits for
    /// <c>RolloutThrottle</c>.</summary>
    public string TakenDefaultImage => Status.DefaultImage ?? DefaultImage;

    public string Name => Cluster.Metadata.Name;
    public string Namespace => Cluster.Metadata.NamespaceProperty;
    public StoreClusterSpec Spec => Cluster.Spec;
    public StoreClusterStatus Status => Cluster.Status ?? Empty;
    public bool Formed => Status.FormedAt is not null;
    public int Epoch => Status.Epoch ?? 1;

    /// <summary>What members run, and what they would run if their pods were recreated.</summary>
    public IEnumerable<V1PodSpec?> MemberPodSpecs =>
        Pods.Select(pod => pod.Spec).Concat(StatefulSets.Select(set => set.Spec?.Template?.Spec));

    /// <summary>Whether it was a member before the last StoreRestore. False for a name that is no member's.</summary>
    public bool IsRetired(MemberName? name) =>
        name is { Number: var number } && number <= Status.Restoration?.RetiredThrough;

    static readonly StoreClusterStatus Empty = new();

    /// <summary>So far clocks may differ.</summary>
    static readonly TimeSpan AheadMost = TimeSpan.FromMinutes(5);

    /// <summary>Whether a time that a member or an agent tells is still to come. Then it is not believed.</summary>
    internal bool IsAhead(DateTime? told) => told - ObservedAt > AheadMost;

    /// <summary>Null if it does not exist or belongs to another owner.</summary>
    public V1Secret? Secret(string name) =>
        Secrets.FirstOrDefault(secret => secret.Metadata.Name == name && Manages(secret));

    public bool Manages(V1Secret secret) => Owns(secret) || SecretRetention.IsReleased(this, secret);

    /// <summary>The first step that was not refused: one object that cannot be written keeps no other waiting. Null
    /// when there is none at all.</summary>
    internal Decision.Act? First(IEnumerable<Step> steps)
    {
        Decision.Act? refused = null;
        DateTime TriedAt(Step step) => RefusedSteps[step.Identity()].At;
        foreach (var step in steps)
        {
            if (!IsRefused(step))
                return new Decision.Act(step);
            if (refused is null || TriedAt(step) < TriedAt(refused.Next!))
                refused = new Decision.Act(refused?.Step ?? step) { Next = step };
        }

        return refused;
    }

    /// <summary>Kubernetes did not take it when it was last tried, or somebody undid it.</summary>
    internal bool IsRefused(Step step) => RefusedSteps.ContainsKey(step.Identity());

    /// <summary>An object of this name that some other owner made is never touched.</summary>
    public bool Owns(IKubernetesObject<V1ObjectMeta> child) =>
        child.Metadata.OwnerReferences?.Any(owner => owner.Uid == Cluster.Metadata.Uid) == true;

    /// <summary>Its owner reference is intact.</summary>
    public bool Controls(IKubernetesObject<V1ObjectMeta> child) =>
        child.GetController() is { BlockOwnerDeletion: true } owner && owner.Uid == Cluster.Metadata.Uid;

    /// <summary>Somebody else is its owner: an earlier StoreCluster of this name whose things are being collected, or
    /// anybody.</summary>
    public bool IsOthers(IKubernetesObject<V1ObjectMeta> child) =>
        child.Metadata.OwnerReferences is { Count: > 0 } && !Owns(child);
}
