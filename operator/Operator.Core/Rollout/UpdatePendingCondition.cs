using Operator.Api;
using Operator.Core.Lifecycle;
using Operator.Core.Model;

namespace Operator.Core.Rollout;

/// <summary>Present while pods run an outdated template, also when Ready is True because the update has to
/// wait.</summary>
static class UpdatePendingCondition
{
    public static ConditionValue? Judge(Diagnosis diagnosis, Plan plan)
    {
        var outdated = diagnosis.Members.Where(member => member.Outdated).Select(member => member.Name).ToList();
        var reason = plan
            .Blocked.FirstOrDefault(blocked => blocked.IsFrom(RolloutFeature.Roll, LifecycleFeature.Pause))
            ?.Reason;
        return outdated.Count == 0
            ? null
            : ConditionValue.True(
                reason ?? Reason.Updating,
                $"members with an outdated pod: {string.Join(", ", outdated)}"
            );
    }
}
