using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Backup;

/// <summary>Runs a backup agent next to each member, and reports what is recoverable.</summary>
sealed class BackupFeature : Feature
{
    public override IEnumerable<string?> Validate(StoreCluster cluster) =>
        [SecondLocation.Validate(cluster.Spec.Backup)];

    public override void ConfigureTemplate(PodBuilder pod) => AgentContainer.AddTo(pod);

    public override IEnumerable<(string Type, ConditionValue? Value)> ReportConditions(
        Diagnosis diagnosis,
        Plan plan
    ) =>
        [
            (
                ConditionTypes.BackupReady,
                SecondLocation.Qualify(
                    BackupReadyCondition.Evaluate(diagnosis.View, diagnosis.InvalidSpec),
                    diagnosis.View
                )
            ),
        ];

    public override StoreClusterStatus ReportStatus(StoreClusterStatus status, Diagnosis diagnosis) =>
        status with
        {
            Backup = BackupReport.Build(diagnosis.View),
            SecondBackup = SecondLocation.ViewOf(diagnosis.View) is { } second ? BackupReport.Build(second) : null,
        };
}
