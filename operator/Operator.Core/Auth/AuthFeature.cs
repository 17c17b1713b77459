using Operator.Core.Model;

namespace Operator.Core.Auth;

/// <summary>Enables and disables authentication, and maintains the operator's users.</summary>
sealed class AuthFeature : Feature
{
    public override IEnumerable<Rule> Rules { get; } =
    [
        new("Login", Stage.Prerequisites + 50, AuthRules.Prepare) { Blocking = Blocking.UntilBootstrapped },
        new("Authentication", Stage.Repair + 20, AuthRules.Reconcile),
    ];

    public override void ConfigureTemplate(PodBuilder pod) => MemberAuth.AddTo(pod);

    public override IEnumerable<(string Type, ConditionValue? Value)> ReportConditions(
        Diagnosis diagnosis,
        Plan plan
    ) => [(ConditionTypes.AuthReady, AuthReadyCondition.Evaluate(diagnosis))];
}
