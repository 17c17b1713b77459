namespace Operator.Core;

/// <summary>True when every member that answers belongs to the one cluster that was formed here.</summary>
static class IdentityConsistentCondition
{
    public static ConditionValue Judge(Diagnosis diagnosis)
    {
        if (SafetyRules.ClusterIdConflict(diagnosis) is Decision.Halt conflict)
            return new ConditionValue("False", conflict.Reason, conflict.Message);
        return diagnosis.View.Reports.Count == 0
            ? new ConditionValue("Unknown", Reason.NotObserved, "no member answers the operator")
            : new ConditionValue("True", Reason.OneCluster, "every member that answers is of the same cluster");
    }
}
