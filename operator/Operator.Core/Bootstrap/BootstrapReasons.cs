using Operator.Api;

namespace Operator.Core.Bootstrap;

public static class BootstrapReasons
{
    // The grace period gives an autoscaler time to add a node.
    [ReasonInfo(ReasonClass.InProgress, Troubleshooting.Storage, GraceSeconds = 120)]
    public static readonly Reason VolumePending = Reason.Named();

    [ReasonInfo(ReasonClass.NeedsAction, Troubleshooting.Quorum)]
    public static readonly Reason SeedLost = Reason.Named(),
        StatusLost = Reason.Named();

    [ReasonInfo(ReasonClass.NeedsAction, Troubleshooting.Storage)]
    public static readonly Reason VolumesRetained = Reason.Named();
}
