using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Monitoring;

public sealed record RecordMonitoring(bool? Monitored) : Step.Journal("updating the monitoring configuration")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            Journal = JournalStatus.Modify(status.Journal, journal => journal with { Monitored = Monitored }),
        };
}
