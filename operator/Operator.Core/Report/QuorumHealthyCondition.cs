namespace Operator.Core;

/// <summary>True when the voters that serve are a quorum; the message says how many of them may still fail. Available
/// is about a client's request, this is about what stands behind it.</summary>
static class QuorumHealthyCondition
{
    public static ConditionValue Judge(Diagnosis diagnosis)
    {
        if (!diagnosis.View.Formed)
            return new ConditionValue("False", Reason.Bootstrapping, "the cluster has not formed yet");
        if (diagnosis.View.Membership is not { } membership)
        {
            return diagnosis.View.Reports.Count == 0
                ? new ConditionValue("Unknown", Reason.NotObserved, "no member answers the operator")
                : new ConditionValue("False", Reason.QuorumLost, "the members that answer reach no quorum");
        }

        var voters = membership.Members.Count(member => !member.Learner);
        var (healthy, quorum) = (diagnosis.HealthyVoters.Count(), Numbers.Quorum(voters));
        return healthy < quorum
            ? new ConditionValue(
                "False",
                Reason.QuorumUnready,
                $"{healthy} of {voters} voters serve, and a quorum is {quorum}"
            )
            : new ConditionValue(
                "True",
                Reason.QuorumServes,
                $"{healthy} of {voters} voters serve; {healthy - quorum} of them may fail"
            );
    }
}
