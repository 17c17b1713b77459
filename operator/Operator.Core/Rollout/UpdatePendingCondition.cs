using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Rollout;

/// <summary>
/// Computes the UpdatePending condition, which is present while any pod runs an outdated template. The condition is
/// also present while an update is deferred and the Ready condition is still True.
/// </summary>
static class UpdatePendingCondition
{
    public static ConditionValue? Evaluate(Diagnosis diagnosis, Plan plan)
    {
        var outdated = diagnosis.Members.Where(member => member.Outdated).Select(member => member.Name).ToList();
        var reason = plan
            .Blocked.FirstOrDefault(blocked => blocked.IsFrom(RuleNames.RollingUpdate, RuleNames.Pause))
            ?.Reason;
        return outdated.Count == 0
            ? null
            : ConditionValue.True(
                reason ?? Reason.Updating,
                $"members with an outdated pod: {string.Join(", ", outdated)}"
            );
    }
}
