using Operator.Api;

namespace Operator.Core.Rollout;

public static class RolloutReasons
{
    [ReasonInfo(ReasonClass.InProgress)]
    public static readonly Reason WaitingMinReady = Reason.Named();
}
