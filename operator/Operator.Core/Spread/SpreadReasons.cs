using Operator.Api;

namespace Operator.Core.Spread;

public static class SpreadReasons
{
    [ReasonInfo(ReasonClass.Settled)]
    public static readonly Reason Relocated = Reason.Named();

    [ReasonInfo(ReasonClass.Recovering)]
    public static readonly Reason NotSpread = Reason.Named();
}
