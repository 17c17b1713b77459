using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Status;

/// <summary>Chooses the cause that a StoreCluster's <see cref="ProgressCondition"/> reports.</summary>
static class ClusterProgress
{
    /// <summary>Returns the Reconciling or Stalled condition, or <c>null</c> if the cluster matches its spec.</summary>
    /// <param name="error">The error of the last step, or <c>null</c> if it succeeded.</param>
    public static V1Condition? Condition(Diagnosis diagnosis, Plan plan, ConditionValue ready, string? error)
    {
        var view = diagnosis.View;
        var before = view.Status.Conditions;
        var generation = view.Cluster.Metadata.Generation;
        var causes = Causes(diagnosis, plan, ready, error).ToList();
        if (causes.Count == 0)
            return null;
        var cause = causes.MinBy(cause => Urgency(cause.Reason));
        // Rule evaluation stops at the first rule that produces a step. A cause that one of the skipped rules reported
        // in a previous reconcile may therefore still apply.
        return
            plan.Step is not null
            && ProgressCondition.Current(before, generation) is { } current
            && Urgency(Reasons.FromCondition(current)) < Urgency(cause.Reason)
            ? current
            : ProgressCondition.Build(before, cause, generation, view.ObservedAt);
    }

    static TimeSpan Urgency(Reason reason) => reason.GracePeriod ?? TimeSpan.MaxValue;

    /// <summary>
    /// Returns every reason why the cluster does not match its spec. Among equally urgent causes, the first one is
    /// reported.
    /// </summary>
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
