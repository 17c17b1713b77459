using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

/// <summary>The view, judged: what the rules and the report read.</summary>
public sealed record Diagnosis(ClusterView View, IReadOnlyList<MemberHealth> Members, string? InvalidSpec)
{
    public OperationStatus? Operation => View.Status.Operation;

    public IEnumerable<MemberHealth> Voters => Members.Where(member => member.Voter);

    public IEnumerable<MemberHealth> HealthyVoters => Members.Where(member => member.Voter && member.Ready);

    public bool AllVotersHealthy => Voters.All(member => member.Ready);

    /// <summary>The member that most others follow; where as many follow another, the one of the later term. A single
    /// member may say anything.</summary>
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

    /// <param name="template">The fingerprint of the desired pod template; null if the spec has none.</param>
    public static Diagnosis Of(ClusterView view, string? invalidSpec, string? template) =>
        new(view, [.. Names(view).Select(name => Judge(view, name) with { Wanted = template })], invalidSpec);

    /// <summary>Whoever has a StatefulSet or a place in the member list is a member, and so is the one that an
    /// operation is about; nobody of a former epoch is. While nobody can read the list, those are who were known last.
    /// Status may have been written before the last of them was removed; its volume tells that.</summary>
    static IEnumerable<MemberName> Names(ClusterView view)
    {
        // A finalizer may hold back the StatefulSet of a member that has gone.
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
                .Concat(view.Remembered.Cast<MemberName?>())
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

    static MemberHealth Judge(ClusterView view, MemberName name)
    {
        var set = view.StatefulSets.FirstOrDefault(set => set.Metadata.Name == name.ToString() && view.Owns(set));
        var pod = view.Pods.FirstOrDefault(pod => pod.Metadata.Name == name.Pod);
        var report = view.Reports.GetValueOrDefault(name);
        var listed = view.Membership?.Find(name);
        var claim = view.Claims.FirstOrDefault(claim => claim.Metadata.Name == name.Claim);
        var health = PodHealth.KeepCause(
            Sum(view, name, set, pod, listed, report),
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
        var refusal = view.Refusals.GetValueOrDefault(name);
        var loss = MemberLoss.Of(
            pod,
            claim,
            view.VolumeNodes.GetValueOrDefault(name.Claim),
            answers: report is not null || refusal is not null,
            health,
            view.ObservedAt
        );
        return new MemberHealth(name, Worse(view, health, loss))
        {
            Set = set,
            Pod = pod,
            Claim = claim,
            Loss = loss,
            Listed = listed,
            Report = report,
            Refusal = refusal,
            RestartedAt = view.Cluster.GetAnnotation(Annotations.RestartedAt),
        };
    }

    /// <summary>A loss counts as one when healing would act on it; until then it may be a restart.</summary>
    static Health Worse(ClusterView view, Health health, MemberLoss? loss) =>
        loss is not null
        && health.State is not (MemberState.Leaving or MemberState.Missing)
        && view.ObservedAt >= loss.DueAt(view.Spec.Healing)
            ? new Health(MemberState.Failed, loss.Reason, loss.Message)
            : health;

    static Health Sum(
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
        var health = PodHealth.Of(pod, name);
        if (
            health.Reason == Reason.Unschedulable
            && view.VolumeNodes.GetValueOrDefault(name.Claim) is VolumeNodeAffinity.Unknown unknown
        )
            return health with
            {
                Message = $"{health.Message}; whether the node of its volume is lost is not known, as {unknown.Why}",
            };
        if (health.State != MemberState.Ready)
            return health;
        var isManaged = view.Spec.WantsAuth || view.Status.Auth is not null;
        // The kubelet's word is up to half a minute old when a node dies. The member's own is not.
        if (view.Refusals.TryGetValue(name, out var refusal))
            return new Health(
                MemberState.NotReady,
                Reason.AccessDenied,
                $"member {name} does not let the operator in:"
                    + $" {refusal}{(isManaged ? "" : "; set spec.auth to what was turned on there")}"
            );
        if (report is null)
            return new Health(MemberState.NotReady, Reason.Unreachable, $"member {name} does not answer the operator");
        if (report.Leader == 0)
            return new Health(MemberState.NotReady, Reason.NoLeader, $"member {name} knows of no leader");
        if (view.Membership is not null && listed is null)
            return new Health(MemberState.NotReady, Reason.NotAMember, $"{name} is not in the store's member list");
        return health;
    }
}
