namespace Operator.Core;

/// <summary>True when everybody who is a member serves, however many are wanted.</summary>
static class AllMembersReadyCondition
{
    public static ConditionValue Judge(Diagnosis diagnosis)
    {
        if (diagnosis.Members.Count == 0)
            return new ConditionValue("False", Reason.NoMembers, "there are no members yet");
        return diagnosis.Members.FirstOrDefault(member => !member.Ready) is { } other
            ? new ConditionValue("False", other.Health.Reason, other.Health.Message)
            : new ConditionValue("True", Reason.MembersReady, $"all {diagnosis.Members.Count} members serve");
    }
}
