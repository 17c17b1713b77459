using k8s.Models;
using Operator.Api;
using Operator.Core.Migration;
using Operator.Core.Model;
using Operator.Core.Network;

namespace Operator.Core.Status;

/// <summary>The status that an observation deserves. It comes before anything is changed, so that a failing change
/// never hides the truth.</summary>
public static class StatusReport
{
    /// <param name="error">What the last step that failed said; null when the last one succeeded.</param>
    public static StoreClusterStatus Build(Diagnosis diagnosis, Plan plan, string? error)
    {
        var view = diagnosis.View;
        var generation = view.Cluster.Metadata.Generation;
        var ready = ReadyCondition.Judge(diagnosis, plan);
        var progress = ClusterProgress.Condition(diagnosis, plan, ready, error);
        var version = Lowest(view.Reports.Values.Select(report => report.Version));
        V1Condition? Condition(string type, ConditionValue? value) =>
            value is null
                ? null
                : Conditions.Set(view.Status.Conditions, type, value.Value, generation: null, view.ObservedAt);
        // Printer columns show the first condition. Only those that judge the spec repeat its generation.
        V1Condition?[] conditions =
        [
            progress,
            Conditions.Set(view.Status.Conditions, ConditionTypes.Ready, ready, generation, view.ObservedAt),
            Condition(ConditionTypes.Available, Available(diagnosis)),
            Condition(ConditionTypes.Degraded, DegradedCondition.Judge(diagnosis, ready.Reason)),
            .. view
                .Features.SelectMany(feature => feature.ReportConditions(diagnosis, plan))
                .Select(condition => Condition(condition.Type, condition.Value)),
        ];
        // The journal, the cluster's identity and removed members are carried over; the rest is recomputed.
        var status = view.Status with
        {
            ObservedGeneration = generation,
            Phase = Phase(diagnosis, ready, progress),
            Operator = view.Operator,
            Successor = null,
            Replicas = diagnosis.Members.Count(member => member.Set is not null),
            Selector = $"{Labels.Cluster}={view.Name}",
            ReadyReplicas = diagnosis.HealthyVoters.Count(),
            Voters = diagnosis.View.Membership is null ? view.Status.Voters : diagnosis.Voters.Count(),
            Term =
                view.Reports.Count == 0
                    ? view.Status.Term
                    : Median.Of(view.Reports.Values.Select(report => (long)report.Term)),
            Leader = diagnosis.Leader?.Name.ToString(),
            Version = version,
            Members =
            [
                .. diagnosis.Members.Take(MemberList.MaxMembers).Select(member => Member(view, member, version)),
            ],
            Survivors = QuorumLoss.Survivors(diagnosis),
            Blocked = plan.Blocked.Count == 0 ? null : [.. plan.Blocked.Select(Bounded)],
            Conditions = [.. conditions.OfType<V1Condition>()],
        };
        return view.Features.Aggregate(status, (built, feature) => feature.ReportStatus(built, diagnosis));
    }

    static BlockedStatus Bounded(BlockedStatus blocked) => blocked with { Message = BoundedText.Of(blocked.Message!) };

    static ConditionValue Available(Diagnosis diagnosis) =>
        diagnosis.View is { Spec.Suspend: true, Membership: null }
            ? ConditionValue.False(Reason.Suspended, "spec.suspend is set")
        : QuorumLoss.Describe(diagnosis) is { } lost ? ConditionValue.False(Reason.QuorumLost, lost)
        : AvailableCondition.Judge(diagnosis);

    static string Phase(Diagnosis diagnosis, ConditionValue ready, V1Condition? progress) =>
        ready.Reason switch
        {
            var reason when reason == Reason.InvalidSpec => "Invalid",
            var reason when reason.IsAnyOf(Reason.NoSpace, Reason.MemoryFull) => "Full",
            var reason when reason.IsAnyOf(Reason.Deleting, Reason.RolledBack) => $"{reason}",
            _ when diagnosis.View.Spec.Paused => "Paused",
            var reason when reason.IsAnyOf(Reason.QuorumLost, Reason.NoQuorum) => "Unavailable",
            _ when progress?.Type == ConditionTypes.Stalled => "Stalled",
            var reason when reason.IsAnyOf(Reason.Suspending, Reason.Suspended, Reason.Resuming) => $"{reason}",
            var reason when reason.IsAnyOf(Reason.Bootstrapping, Reason.Restoring, Reason.Updating) => $"{reason}",
            _ when !diagnosis.View.Formed => diagnosis.View.Observed<MigrationProgress>() is null
                ? "Pending"
                : "Following",
            _ when diagnosis.View.Membership is null => "Unavailable",
            var reason
                when reason.IsAnyOf(Reason.Scaling, Reason.AddingMember, Reason.RemovingMember, Reason.Replacing) =>
                "Scaling",
            _ when diagnosis.Members.Any(member => !member.Ready) => "Degraded",
            _ => "Running",
        };

    /// <summary>Fields that have their usual value are omitted, to keep kubectl describe short.</summary>
    static MemberStatus Member(ClusterView view, MemberHealth member, string? clusterVersion) =>
        new()
        {
            Name = member.Name.ToString(),
            Role = member.Learner ? "Learner" : null,
            State = member.Health.State.ToString(),
            Node = member.Pod?.Spec?.NodeName,
            ClaimMissing = member.Claim is null ? true : null,
            ExternalAddress = view.Spec.Services.Members is null
                ? null
                : MemberService.Seen(view, member.Name) ?? member.Name.ExternalAddress(view.Cluster),
            Version = member.Report?.Version == clusterVersion ? null : member.Report?.Version,
            Reason = member.Ready ? null : member.Health.Reason,
            Message = member.Ready ? null : member.Health.Message,
        };

    /// <summary>3.10.0 is more than 3.9.0; text that is no version sorts before all that are.</summary>
    static string? Lowest(IEnumerable<string> versions) =>
        versions
            .OrderBy(text => Version.TryParse(text.Split('-')[0], out var parsed) ? parsed : null)
            .ThenBy(text => text, StringComparer.Ordinal)
            .FirstOrDefault();
}
