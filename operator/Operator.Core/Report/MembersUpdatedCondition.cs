namespace Operator.Core;

/// <summary>True when every pod runs the template that the spec asks for.</summary>
static class MembersUpdatedCondition
{
    static bool IsRunning(MemberHealth member) => member.Pod is { } pod && PodHealth.Runs(pod);

    public static ConditionValue Judge(Diagnosis diagnosis)
    {
        if (diagnosis.InvalidSpec is { } invalid)
            return new ConditionValue("Unknown", Reason.InvalidSpec, invalid);
        var outdated = diagnosis
            .Members.Where(member => member.Outdated)
            .Select(member => member.Name.ToString())
            .ToList();
        if (outdated.Count == 0 && Rollback.IsInForce(diagnosis.View))
            return new ConditionValue(
                "False",
                Reason.RolledBack,
                $"the wanted template failed: {diagnosis.View.Status.Update!.Message}"
            );
        if (outdated.Count == 0 && diagnosis is { View.Formed: false } && !diagnosis.Members.Any(IsRunning))
            return new ConditionValue("Unknown", Reason.NoMembers, "no member runs yet");
        return outdated.Count == 0
            ? new ConditionValue("True", Reason.UpToDate, "every pod is made from the wanted template")
            : new ConditionValue(
                "False",
                Reason.Outdated,
                $"{outdated.Count} of {diagnosis.Members.Count} pods still run a former template:"
                    + $" {string.Join(", ", outdated)}"
            );
    }
}
