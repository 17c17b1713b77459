using Operator.Api;

namespace Operator.Core.Replication;

public static class ReplicationReasons
{
    [ReasonInfo(ReasonClass.Settled)]
    public static readonly Reason Following = Reason.Named(),
        Primary = Reason.Named(),
        Promoted = Reason.Named();

    [ReasonInfo(ReasonClass.InProgress)]
    public static readonly Reason Copying = Reason.Named(),
        PromotionPending = Reason.Named();

    [ReasonInfo(ReasonClass.Waiting)]
    public static readonly Reason Standby = Reason.Named(),
        WaitingForSites = Reason.Named();

    [ReasonInfo(ReasonClass.Recovering)]
    public static readonly Reason FailedOver = Reason.Named(),
        ReplicationLagging = Reason.Named();

    // A fence is normal for a few seconds during a switchover.
    [ReasonInfo(ReasonClass.NeedsAction, Troubleshooting.Standby)]
    public static readonly Reason Diverged = Reason.Named(),
        Fenced = Reason.Named(),
        PromotionRejected = Reason.Named(),
        ReplicationBlocked = Reason.Named(),
        RestartWouldWait = Reason.Named(),
        ResumeRequired = Reason.Named(),
        SourceRejected = Reason.Named(),
        SitesRequired = Reason.Named(),
        SourceUnreachable = Reason.Named(),
        SwitchoverFailed = Reason.Named(),
        NotPromotable = Reason.Named();
}
