using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Status;

/// <summary>Chooses the cause that a StoreCluster's <see cref="ProgressCondition"/> reports.</summary>
static class ClusterProgress
{
    /// <param name="error">Why the last step failed; null if it succeeded.</param>
    public static V1Condition? Condition(Diagnosis diagnosis, Plan plan, ConditionValue ready, string? error)
    {
        var view = diagnosis.View;
        var (before, generation) = (view.Status.Conditions, view.Cluster.Metadata.Generation);
        var causes = Causes(diagnosis, plan, ready, error).ToList();
        if (causes.Count == 0)
            return null;
        var cause = causes.MinBy(cause => Urgency(cause.Reason));
        // The rules below a step were not evaluated, so the cause that one of them reported may still be there.
        return
            plan.Step is not null
            && ProgressCondition.Current(before, generation) is { } current
            && Urgency(Reasons.Of(current)) < Urgency(cause.Reason)
            ? current
            : ProgressCondition.Of(before, cause, generation, view.ObservedAt);
    }

    static TimeSpan Urgency(Reason reason) => reason.GracePeriod ?? TimeSpan.MaxValue;

    /// <summary>Everything between the cluster and its spec. Among equally urgent causes the first wins.</summary>
    static IEnumerable<ConditionValue> Causes(Diagnosis diagnosis, Plan plan, ConditionValue ready, string? error)
    {
        if (ready.Status != "True")
            yield return ready;
        if (error is not null)
            yield return ConditionValue.True(Reason.ObjectRejected, error);
        foreach (var blocked in plan.Blocked.Where(blocked => blocked.Reason.Class != ReasonClass.Waiting))
            yield return ConditionValue.True(blocked.Reason, blocked.Message!);
        // A learner fails its readiness probe for as long as it takes to copy the data.
        var unready = diagnosis.Members.Where(member =>
            !member.Ready && !(member.Learner && member.Health.Reason == Reason.ReadinessFailed)
        );
        foreach (var member in ready.Status == "True" ? [] : unready)
            yield return ConditionValue.True(member.Health.Reason, member.Health.Message);
        if (plan.Step is { } step)
            yield return ConditionValue.True(Reason.Applying, step.Description);
    }
}
