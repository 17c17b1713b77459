using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Monitoring;

public sealed record NoteMonitor(bool? Monitored) : Step.Journal("changing how members are scraped")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            Journal = JournalStatus.Of(status.Journal, journal => journal with { Monitored = Monitored }),
        };
}
