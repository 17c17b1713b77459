using Operator.Api;

namespace Operator.Core.Membership;

public static class MembershipReasons
{
    [ReasonInfo(ReasonClass.Settled)]
    public static readonly Reason RemovedExternally = Reason.Named(),
        ReplacedOnRequest = Reason.Named(),
        StorageClassChanged = Reason.Named();

    [ReasonInfo(ReasonClass.InProgress)]
    public static readonly Reason ChangePending = Reason.Named(),
        LearnerCatchingUp = Reason.Named(),
        LearnerStarting = Reason.Named(),
        MemberStillActive = Reason.Named();

    [ReasonInfo(ReasonClass.Recovering)]
    public static readonly Reason FailoverDelay = Reason.Named(),
        NoLeaderCandidate = Reason.Named();

    [ReasonInfo(ReasonClass.NeedsAction, Troubleshooting.Quorum)]
    public static readonly Reason ForeignMember = Reason.Named(),
        ManualHealing = Reason.Named();
}
