using Operator.Api;

namespace Operator.Core.Monitoring;

public static class MonitoringReasons
{
    [ReasonInfo(ReasonClass.NeedsAction, Troubleshooting.Spec)]
    public static readonly Reason PodMonitorUnreadable = Reason.Named();
}
