namespace Operator.Core;

/// <summary>
/// True while spec.suspend keeps the members stopped. What others say of members that serve is False for that reason
/// then, and no alarm.
/// </summary>
static class SuspendedCondition
{
    public static ConditionValue Judge(Diagnosis diagnosis) =>
        diagnosis.View.Spec.Suspend
            ? new ConditionValue("True", Reason.Suspended, SuspendRules.Words(diagnosis))
            : new ConditionValue("False", Reason.NotSuspended, "spec.suspend is not set");

    /// <summary>What a condition says that asks for members that serve.</summary>
    public static ConditionValue Over(Diagnosis diagnosis, ConditionValue judged) =>
        diagnosis.View.Spec.Suspend && diagnosis.InvalidSpec is null
            ? new ConditionValue("False", Reason.Suspended, SuspendRules.Words(diagnosis))
            : judged;
}
