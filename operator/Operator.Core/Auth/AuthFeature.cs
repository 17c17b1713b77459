using Operator.Core.Model;

namespace Operator.Core.Auth;

/// <summary>Enables and disables authentication, and maintains the operator's users.</summary>
sealed class AuthFeature : Feature
{
    public override void ConfigureTemplate(PodBuilder pod)
    {
        MemberAuth.AddTo(pod);
        PodCommands.AddTo(pod);
    }

    public override IEnumerable<(string Type, ConditionValue? Value)> ReportConditions(
        Diagnosis diagnosis,
        Plan plan
    ) => [(ConditionTypes.AuthReady, AuthReadyCondition.Evaluate(diagnosis))];
}
