using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

/// <summary>
/// A cluster view together with the evaluated health of each member. This is the input of the rules and the status
/// report.
/// </summary>
public sealed record Diagnosis(ClusterView View, IReadOnlyList<MemberHealth> Members, string? InvalidSpec)
{
    public OperationStatus? Operation => View.Status.Operation;

    public IEnumerable<MemberHealth> Voters => Members.Where(member => member.Voter);

    public IEnumerable<MemberHealth> HealthyVoters => Members.Where(member => member.Voter && member.Ready);

    public bool AllVotersHealthy => Voters.All(member => member.Ready);

    /// <summary>
    /// The member that the largest number of members report as their leader. The higher term breaks ties. A single
    /// member's report is not trusted.
    /// </summary>
    public MemberHealth? Leader
    {
        get
        {
            var followed = View
                .Reports.OrderBy(pair => pair.Key.Number)
                .Select(pair => pair.Value)
                .Where(report => report.Leader != 0)
                .GroupBy(report => report.Leader)
                .MaxBy(followers => (followers.Count(), followers.Max(report => report.Term)));
            return followed is null
                ? null
                : Members.FirstOrDefault(member => (member.Listed?.Id ?? member.Report?.MemberId) == followed.Key);
        }
    }

    public MemberHealth? Find(string? name) => Members.FirstOrDefault(member => member.Name.ToString() == name);

    /// <summary>Evaluates the health of all members in a view.</summary>
    /// <param name="template">
    /// The fingerprint of the desired pod template, or <c>null</c> if the spec cannot be rendered.
    /// </param>
    public static Diagnosis Create(ClusterView view, string? invalidSpec, string? template) =>
        new(
            view,
            [.. Names(view).Select(name => Evaluate(view, name) with { DesiredTemplate = template })],
            invalidSpec
        );

    /// <summary>
    /// Returns the members of the current incarnation. A member is included if it has a StatefulSet, is in the member
    /// list, or is the subject of the current operation. While the member list is unreadable, the last known members
    /// are also included. A last known member is skipped if its PVC is marked as removed, because the status may
    /// predate the removal.
    /// </summary>
    static IEnumerable<MemberName> Names(ClusterView view)
    {
        // A finalizer may delay the deletion of a removed member's StatefulSet.
        var sets = view
            .StatefulSets.Where(set => view.Owns(set) && set.Metadata.DeletionTimestamp is null)
            .Select(set => MemberName.Parse(view.Name, set.Metadata.Name));
        var listed = view.Membership?.Members.Select(member => member.Name) ?? [];
        var removed = view
            .Claims.Where(claim => VolumeIdentity.Of(claim) is { IsRemoved: true })
            .Select(claim => claim.Metadata.Name)
            .ToHashSet();
        var known = view.Membership is null
            ? (view.Status.Members ?? [])
                .Select(member => MemberName.Parse(view.Name, member.Name))
                .Concat(view.LastKnownVoters.Cast<MemberName?>())
                .Where(name => name is { Claim: var claim } && !removed.Contains(claim))
            : [];
        return sets.Concat(listed)
            .Concat(known)
            .Append(MemberName.Parse(view.Name, view.Status.Operation?.Member))
            .OfType<MemberName>()
            .Where(name => !view.IsRetired(name))
            .Distinct()
            .Order();
    }

    static MemberHealth Evaluate(ClusterView view, MemberName name)
    {
        var set = view.StatefulSets.FirstOrDefault(set => set.Metadata.Name == name.ToString() && view.Owns(set));
        var pod = view.Pods.FirstOrDefault(pod => pod.Metadata.Name == name.Pod);
        var report = view.Reports.GetValueOrDefault(name);
        var listed = view.Membership?.Find(name);
        var claim = view.Claims.FirstOrDefault(claim => claim.Metadata.Name == name.Claim);
        var health = PodHealth.PreserveCause(
            ComputeHealth(view, name, set, pod, listed, report),
            pod,
            name,
            view.Status.Members?.FirstOrDefault(member => member.Name == name.ToString()),
            view.ObservedAt
        );
        if (set is not null)
            health = PodHealth.WithClaim(
                WarningEvent.Explain(health, name, set, pod, claim, view.WarningEvents),
                set,
                claim
            );
        var rejection = view.Rejections.GetValueOrDefault(name);
        var loss = MemberLoss.Detect(
            pod,
            claim,
            view.VolumeNodes.GetValueOrDefault(name.Claim),
            responds: report is not null || rejection is not null,
            health,
            view.ObservedAt
        );
        return new MemberHealth(name, ApplyLoss(view, health, loss))
        {
            StatefulSet = set,
            Pod = pod,
            Claim = claim,
            Loss = loss,
            Listed = listed,
            Report = report,
            AccessError = rejection,
            RestartedAt = view.Cluster.GetAnnotation(Annotations.RestartedAt),
        };
    }

    /// <summary>
    /// Marks a lost member as failed once its healing delay has expired. Until then, the member may only be restarting.
    /// </summary>
    static Health ApplyLoss(ClusterView view, Health health, MemberLoss? loss) =>
        loss is not null
        && health.State is not (MemberState.Leaving or MemberState.Missing)
        && view.ObservedAt >= loss.DueAt(view.Spec.Healing)
            ? new Health(MemberState.Failed, loss.Reason, loss.Message)
            : health;

    static Health ComputeHealth(
        ClusterView view,
        MemberName name,
        V1StatefulSet? set,
        V1Pod? pod,
        ListedMember? listed,
        MemberReport? report
    )
    {
        if (view.Status.Operation is { Kind: Operations.Remove } leaving && leaving.Member == name.ToString())
            return new Health(MemberState.Leaving, Reason.RemovingMember, $"member {name} is being removed");
        if (set is null)
            return new Health(MemberState.Missing, Reason.StatefulSetMissing, $"StatefulSet {name} does not exist");
        if (set.Spec.Replicas == 0)
            return new Health(MemberState.NotReady, Reason.Suspended, $"member {name} is suspended");
        var health = PodHealth.Evaluate(pod, name);
        if (
            health.Reason == Reason.Unschedulable
            && view.VolumeNodes.GetValueOrDefault(name.Claim) is VolumeNodeAffinity.Unknown unknown
        )
            return health with
            {
                Message = $"{health.Message}; cannot determine whether the node of its volume is lost: {unknown.Error}",
            };
        if (health.State != MemberState.Ready)
            return health;
        if (view.Status.Quiesce is not null && report is null)
            return new Health(MemberState.NotReady, Reason.Restoring, $"member {name} is quiesced for a safety backup");
        var isManaged = view.Spec.IsAuthRequested || view.Status.Auth is not null;
        // Prefer the member's own response, because the pod status can be stale for up to half a minute after a node
        // failure.
        if (view.Rejections.TryGetValue(name, out var rejection))
            return new Health(
                MemberState.NotReady,
                Reason.AccessDenied,
                $"member {name} denies the operator access: {rejection}"
                    + (isManaged ? "" : "; set spec.auth to match the authentication that was enabled in the store")
            );
        if (report is null)
            return new Health(
                MemberState.NotReady,
                Reason.Unreachable,
                $"member {name} does not respond to the operator"
            );
        if (report.Leader == 0)
            return new Health(MemberState.NotReady, Reason.NoLeader, $"member {name} has no leader");
        if (view.Membership is not null && listed is null)
            return new Health(MemberState.NotReady, Reason.NotAMember, $"{name} is not in the store's member list");
        return health;
    }
}
