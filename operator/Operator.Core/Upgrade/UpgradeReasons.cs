using Operator.Api;

namespace Operator.Core.Upgrade;

public static class UpgradeReasons
{
    [ReasonInfo(ReasonClass.InProgress, Troubleshooting.Pods, GraceSeconds = 300)]
    public static readonly Reason CheckingImage = Reason.Named();

    [ReasonInfo(ReasonClass.Waiting)]
    public static readonly Reason FinalizationPending = Reason.Named();

    [ReasonInfo(ReasonClass.NeedsAction, Troubleshooting.Pods)]
    public static readonly Reason FinalizationRejected = Reason.Named(),
        ImageCheckFailed = Reason.Named();

    // This reason has no grace period, because only the user can choose another image.
    [ReasonInfo(ReasonClass.NeedsAction, Troubleshooting.Pods, GraceSeconds = 0)]
    public static readonly Reason ImageIncompatible = Reason.Named();
}
