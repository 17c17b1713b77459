namespace Operator.Core;

/// <summary>True while spec.paused keeps the operator from changing anything; the message says what waits for
/// it.</summary>
static class PausedCondition
{
    public static ConditionValue Judge(Diagnosis diagnosis, Plan plan) =>
        diagnosis.View.Spec.Paused
            ? new ConditionValue(
                "True",
                Reason.Paused,
                plan.Blocked.FirstOrDefault(blocked => blocked.Reason == Reason.Paused)?.Message ?? "spec.paused is set"
            )
            : new ConditionValue("False", Reason.NotPaused, "changes are carried out");
}
