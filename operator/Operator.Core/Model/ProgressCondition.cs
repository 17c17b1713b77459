using k8s.Models;

namespace Operator.Core.Model;

/// <summary>
/// Computes the kstatus conditions Reconciling and Stalled, which Helm and Flux use to wait for an object. At most one
/// of these conditions is present at a time. Both are removed once the object matches its spec.
/// </summary>
/// <remarks>
/// The Stalled condition makes a deployment fail immediately, so it is set only after a problem has lasted longer than
/// its grace period. The grace period is measured from the lastTransitionTime of the Reconciling condition. That time
/// is reset for each new reason or generation.
/// </remarks>
static class ProgressCondition
{
    public static V1Condition Build(
        IReadOnlyList<V1Condition>? before,
        ConditionValue cause,
        long? generation,
        DateTime now
    )
    {
        var same =
            Current(before, generation) is { } current && Reasons.FromCondition(current) == cause.Reason
                ? current
                : null;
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
