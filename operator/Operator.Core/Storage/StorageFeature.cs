using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Storage;

/// <summary>Manages the members' PVCs: ownership, retention, expansion and health.</summary>
sealed class StorageFeature : Feature
{
    public override IEnumerable<(string Type, ConditionValue? Value)> ReportConditions(
        Diagnosis diagnosis,
        Plan plan
    ) => [(ConditionTypes.StorageHealthy, StorageCondition.Evaluate(diagnosis))];

    public override StoreClusterStatus ReportStatus(StoreClusterStatus status, Diagnosis diagnosis) =>
        status with
        {
            RetainedVolumes = RetainedVolumes.List(diagnosis),
        };
}
