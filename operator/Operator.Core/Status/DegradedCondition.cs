using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Spread;

namespace Operator.Core.Status;

/// <summary>
/// Computes the Degraded condition, which is present while the cluster tolerates fewer failures than it should,
/// regardless of the cause.
/// </summary>
static class DegradedCondition
{
    /// <summary>Returns the condition, or <c>null</c> if the cluster is not degraded.</summary>
    /// <param name="readiness">The reason of the Ready condition in the same status.</param>
    public static ConditionValue? Evaluate(Diagnosis diagnosis, Reason readiness)
    {
        var view = diagnosis.View;
        if (view.Spec.Suspend || view.Status.Quiesce is not null)
            return null;
        if (diagnosis.Members.FirstOrDefault(member => member.Health.State == MemberState.Failed) is { } failed)
            return ConditionValue.True(failed.Health.Reason, failed.Health.Message);
        if (!view.IsBootstrapped)
            return null;
        if (view.Membership is null)
            return AvailableCondition.Evaluate(diagnosis) with { Status = "True" };
        var ready = diagnosis.HealthyVoters.Count();
        var voters = diagnosis.Voters.Count();
        var tolerance =
            $"{ready} members are ready, and {Math.Max(0, ready - MemberList.Quorum(voters))} more can fail without"
            + $" quorum loss";
        // A new member can be promoted before its pod passes the readiness probe.
        var joining = readiness.IsAnyOf(Reason.Bootstrapping, Reason.AddingMember)
            ? diagnosis.Members.MaxBy(member => member.Name.Number)
            : null;
        if (
            diagnosis.Voters.FirstOrDefault(one =>
                !one.Ready && one.Health.State != MemberState.Leaving && one != joining
            ) is
            { } down
        )
            return ConditionValue.True(down.Health.Reason, $"{tolerance}; {down.Health.Message}");
        // Routing then depends on the operator, and the PodDisruptionBudget counts the pod as unavailable.
        if (diagnosis.Members.Select(Sidecars.DescribeFailure).OfType<string>().FirstOrDefault() is { } sidecar)
            return ConditionValue.True(Reason.SidecarNotReady, sidecar);
        // A lost member is removed before its replacement is ready, so the cluster stays degraded in the meantime.
        return
            ready < view.Spec.Replicas
            && Conditions.Find(view.Status.Conditions, ConditionTypes.Degraded) is not null
            && view.Status.RemovedMembers is [var removed, ..]
            && removed.Reason != Reason.ScaledDown
            ? ConditionValue.True(removed.Reason, $"{tolerance}; {removed.Name} was removed: {removed.Message}")
            : Relocation.Describe(diagnosis);
    }
}
