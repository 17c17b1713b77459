namespace Operator.Core;

/// <summary>True when fewer members serve than are there to serve, or one of them has failed: something is worse than
/// it was, whether the operator works on it or a person has to.</summary>
static class DegradedCondition
{
    public static ConditionValue Judge(Diagnosis diagnosis)
    {
        if (diagnosis.Members.FirstOrDefault(member => member.Health.State == MemberState.Failed) is { } failed)
            return new ConditionValue("True", failed.Health.Reason, failed.Health.Message);
        if (!diagnosis.View.Formed)
            return new ConditionValue("False", Reason.Bootstrapping, "the cluster has not formed yet");
        if (diagnosis.View.Membership is null && AvailableCondition.Judge(diagnosis) is { Status: "Unknown" } unknown)
            return unknown with { Status = "True" };
        if (diagnosis.View.Membership is null)
            return new ConditionValue("True", Reason.NoQuorum, "no quorum of the members answers");
        return
            diagnosis.Voters.FirstOrDefault(voter => !voter.Ready && voter.Health.State != MemberState.Leaving)
                is { } silent
            ? new ConditionValue(
                "True",
                silent.Health.Reason,
                $"{diagnosis.HealthyVoters.Count()} of {diagnosis.Voters.Count()} voters serve; {silent.Health.Message}"
            )
            : Unreplaced(diagnosis) ?? new ConditionValue("False", Reason.MembersReady, "every voter serves");
    }

    /// <summary>A lost member is off the list before its successor serves. Until then one more loss may stop all
    /// writes.</summary>
    static ConditionValue? Unreplaced(Diagnosis diagnosis)
    {
        var (status, serving, wanted) = (
            diagnosis.View.Status,
            diagnosis.HealthyVoters.Count(),
            diagnosis.View.Spec.Replicas
        );
        var was = Conditions.Find(status.Conditions, ConditionTypes.Degraded);
        return
            serving < wanted
            && was?.Status == "True"
            && status.RemovedMembers is [{ Reason: not Reason.ScaledDown } removed, ..]
            ? new ConditionValue(
                "True",
                removed.Reason,
                $"{serving} of {wanted} members serve; {removed.Name} was removed: {removed.Message}"
            )
            : null;
    }
}
