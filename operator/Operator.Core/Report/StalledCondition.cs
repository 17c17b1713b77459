namespace Operator.Core;

/// <summary>
/// True while the operator gets no further: the spec is wrong, or what it tried was refused. It tries again by itself.
/// </summary>
static class StalledCondition
{
    public static ConditionValue Judge(Diagnosis diagnosis, string? error)
    {
        if (diagnosis.InvalidSpec is { } invalid)
            return new ConditionValue("True", Reason.InvalidSpec, invalid);
        return error is null
            ? new ConditionValue("False", Reason.Reconciled, "the last pass succeeded")
            : new ConditionValue("True", Reason.ObjectRejected, error);
    }
}
