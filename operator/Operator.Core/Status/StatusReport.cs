using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Network;
using Operator.Core.Replication;
using Operator.Core.Restore;

namespace Operator.Core.Status;

/// <summary>
/// Builds the status from an observation. Status is written before any change is made, so that a failing step cannot
/// leave it stale.
/// </summary>
public static class StatusReport
{
    /// <summary>Builds the status of a StoreCluster.</summary>
    /// <param name="error">The error of the last step, or <c>null</c> if it succeeded.</param>
    public static StoreClusterStatus Build(Diagnosis diagnosis, Plan plan, string? error)
    {
        var view = diagnosis.View;
        var generation = view.Cluster.Metadata.Generation;
        var ready = ReadyCondition.Evaluate(diagnosis, plan);
        var progress = ClusterProgress.Condition(diagnosis, plan, ready, error);
        var version = LowestVersion(diagnosis.Members.Select(member => VersionOf(view, member)).OfType<string>())
            ?? view.Status.Version;
        V1Condition? Condition(string type, ConditionValue? value) =>
            value is null
                ? null
                : Conditions.Set(view.Status.Conditions, type, value.Value, generation: null, view.ObservedAt);
        // Printer columns show the first condition. Only conditions that evaluate the spec set observedGeneration.
        V1Condition?[] conditions =
        [
            progress,
            Conditions.Set(view.Status.Conditions, ConditionTypes.Ready, ready, generation, view.ObservedAt),
            Condition(ConditionTypes.Available, Available(diagnosis)),
            Condition(ConditionTypes.Degraded, DegradedCondition.Evaluate(diagnosis, ready.Reason)),
            .. view
                .Features.SelectMany(feature => feature.ReportConditions(diagnosis, plan))
                .Select(condition => Condition(condition.Type, condition.Value)),
        ];
        // The journal, the cluster's identity and the list of removed members are copied from the previous status. All
        // other fields are recomputed.
        var status = view.Status with
        {
            ObservedGeneration = generation,
            Phase = Phase(diagnosis, ready, progress),
            Operator = view.Operator,
            Successor = null,
            Replicas = diagnosis.Members.Count(member => member.StatefulSet is not null),
            Selector = $"{Labels.Cluster}={view.Name}",
            ReadyReplicas = diagnosis.HealthyVoters.Count(),
            Voters = diagnosis.View.Membership is null ? view.Status.Voters : diagnosis.Voters.Count(),
            Term =
                view.Reports.Count == 0
                    ? view.Status.Term
                    : Median.Of(view.Reports.Values.Select(report => (long)report.Term)),
            RevisionHighWater = RevisionHighWater.Next(diagnosis),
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

    static BlockedStatus Bounded(BlockedStatus blocked) =>
        blocked with
        {
            Message = BoundedText.Truncate(blocked.Message!),
        };

    static ConditionValue Available(Diagnosis diagnosis)
    {
        if (diagnosis.View is { Spec.Suspend: true, Membership: null })
            return ConditionValue.False(Reason.Suspended, "spec.suspend is set");
        if (QuorumLoss.Describe(diagnosis) is { } lost)
            return ConditionValue.False(Reason.QuorumLost, lost);
        var quorum = AvailableCondition.Evaluate(diagnosis);
        return quorum.Status == "True" ? ReplicationReadyCondition.Availability(diagnosis.View) ?? quorum : quorum;
    }

    static string Phase(Diagnosis diagnosis, ConditionValue ready, V1Condition? progress) =>
        ready.Reason switch
        {
            var reason when reason == Reason.InvalidSpec => "Invalid",
            var reason when reason.IsAnyOf(Reason.NoSpace, Reason.MemoryFull) => "Full",
            var reason when reason.IsAnyOf(Reason.Deleting, Reason.RolledBack) => $"{reason}",
            _ when diagnosis.View.Spec.Paused => "Paused",
            var reason when reason.IsAnyOf(Reason.QuorumLost, Reason.NoQuorum) => "Unavailable",
            _ when diagnosis.View.Replication?.Role is (StoreRole.Fenced or StoreRole.Waiting) and var role =>
                $"{role}",
            _ when progress?.Type == ConditionTypes.Stalled => "Stalled",
            var reason when reason.IsAnyOf(Reason.Suspending, Reason.Suspended, Reason.Resuming) => $"{reason}",
            var reason when reason.IsAnyOf(Reason.Bootstrapping, Reason.Restoring, Reason.Updating) => $"{reason}",
            _ when !diagnosis.View.IsBootstrapped => "Pending",
            _ when diagnosis.View.Membership is null => "Unavailable",
            var reason
                when reason.IsAnyOf(Reason.Scaling, Reason.AddingMember, Reason.RemovingMember, Reason.Replacing) =>
                "Scaling",
            _ when diagnosis.Members.Any(member => !member.Ready) => "Degraded",
            _ when diagnosis.View.IsPrimary => "Running",
            _ => diagnosis.View.Spec.Shadow is null ? "Standby" : "Shadow",
        };

    /// <summary>
    /// Builds a member's status. Fields that have their usual value are omitted to keep the output of kubectl describe
    /// short.
    /// </summary>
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
                : MemberService.CurrentAddress(view, member.Name) ?? member.Name.ExternalAddress(view.Cluster),
            Version = VersionOf(view, member) is var own && own != clusterVersion ? own : null,
            Reason = member.Ready ? null : member.Health.Reason,
            Message = member.Ready ? null : member.Health.Message,
        };

    static string? VersionOf(ClusterView view, MemberHealth member) => view.Observations.Versions?.Of(member.Name);

    /// <summary>
    /// Returns the lowest version by numeric comparison, so 3.9.0 precedes 3.10.0. Unparsable versions sort first.
    /// </summary>
    static string? LowestVersion(IEnumerable<string> versions) =>
        versions
            .OrderBy(text => Version.TryParse(text.Split('-')[0], out var parsed) ? parsed : null)
            .ThenBy(text => text, StringComparer.Ordinal)
            .FirstOrDefault();
}
