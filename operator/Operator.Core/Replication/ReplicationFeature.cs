using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Replication;

/// <summary>Makes a cluster a standby of another cluster, and promotes it on request.</summary>
sealed class ReplicationFeature : Feature
{
    public override StoreClusterStatus ReportStatus(StoreClusterStatus status, Diagnosis diagnosis) =>
        status with
        {
            Replication = StandbyReport.Build(diagnosis.View) is { } report
                ? report with
                {
                    Message = ReplicationReadyCondition.Evaluate(diagnosis.View)?.Message,
                }
                : null,
        };
}
