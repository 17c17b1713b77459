namespace Operator.Core;

public static class RolloutReasons
{
    [ReasonInfo(ReasonClass.InProgress)]
    public static readonly Reason WaitingMinReady = Reason.Named();
}
