using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Replication;

/// <summary>Makes a cluster a standby of another cluster, and promotes it on request.</summary>
sealed class ReplicationFeature : Feature
{
    /// <remarks>
    /// The rules precede Authentication, which halts while the root password is rejected. A password change reaches a
    /// standby only after its link has the new password.
    /// </remarks>
    public override IEnumerable<Rule> Rules { get; } =
    [
        new("Source", Stage.Repair + 14, LinkRules.Source),
        new("Rejoin", Stage.Repair + 16, LinkRules.Rejoin),
        new("Promotion", Stage.Repair + 18, PromotionRules.Reconcile),
    ];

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
