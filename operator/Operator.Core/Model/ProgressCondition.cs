using k8s.Models;

namespace Operator.Core.Model;

/// <summary>The Reconciling and Stalled conditions of kstatus, which Helm and Flux wait on. At most one is present, and
/// neither once the spec is reached.</summary>
/// <remarks>Stalled fails a deployment at once, so a cause must outlast its grace period first. The clock
/// is the lastTransitionTime of Reconciling, which restarts with each new reason or generation.</remarks>
static class ProgressCondition
{
    public static V1Condition Of(
        IReadOnlyList<V1Condition>? before,
        ConditionValue cause,
        long? generation,
        DateTime now
    )
    {
        var same = Current(before, generation) is { } current && Reasons.Of(current) == cause.Reason ? current : null;
        var isStalled =
            same?.Type == ConditionTypes.Stalled || now - (same?.LastTransitionTime ?? now) >= cause.Reason.GracePeriod;
        var type = isStalled ? ConditionTypes.Stalled : ConditionTypes.Reconciling;
        return Conditions.Set(same is null ? null : before, type, cause with { Status = "True" }, generation, now);
    }

    public static V1Condition? Current(IReadOnlyList<V1Condition>? conditions, long? generation) =>
        conditions?.FirstOrDefault(condition =>
            condition.Type is ConditionTypes.Reconciling or ConditionTypes.Stalled
            && condition.ObservedGeneration == generation
        );
}
