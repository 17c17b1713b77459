using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Workload;

namespace Operator.Core.Rollout;

/// <summary>Applies the members' StatefulSets, and performs rolling updates and rollbacks.</summary>
sealed class RolloutFeature : Feature
{
    public override IEnumerable<string?> Validate(StoreCluster cluster) =>
        [.. ContainerResources.CheckMemoryLimits(cluster.Spec), UpdateWindows.Check(cluster.Spec.Update)];

    public override IEnumerable<(string Type, ConditionValue? Value)> ReportConditions(
        Diagnosis diagnosis,
        Plan plan
    ) => [(ConditionTypes.UpdatePending, UpdatePendingCondition.Evaluate(diagnosis, plan))];

    public override StoreClusterStatus ReportStatus(StoreClusterStatus status, Diagnosis diagnosis) =>
        status with
        {
            RestartedAt = RestartRules.Completed(diagnosis) ?? status.RestartedAt,
            Update = Rollback.BuildStatus(diagnosis, Conditions.Find(status.Conditions, ConditionTypes.Ready)!),
            DefaultImage = diagnosis.View.IsBootstrapped ? diagnosis.View.AdoptedDefaultImage : null,
        };
}
