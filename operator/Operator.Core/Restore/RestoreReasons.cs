using Operator.Api;

namespace Operator.Core.Restore;

public static class RestoreReasons
{
    [ReasonInfo(ReasonClass.Settled)]
    public static readonly Reason Canceled = Reason.Named(),
        Restored = Reason.Named();

    [ReasonInfo(ReasonClass.InProgress)]
    public static readonly Reason Repairing = Reason.Named();
}
