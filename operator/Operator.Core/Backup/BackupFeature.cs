using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Workload;

namespace Operator.Core.Backup;

/// <summary>Runs a backup agent next to each member, and reports what is recoverable.</summary>
sealed class BackupFeature : Feature
{
    public override IEnumerable<string?> Validate(StoreCluster cluster) =>
        [SecondLocation.Validate(cluster.Spec.Backup), BackupSupport.Validate(cluster)];

    public override IEnumerable<IKubernetesObject<V1ObjectMeta>> Children(ClusterView view) =>
        view.SeparateAgents.Select(agent => agent.StatefulSet);

    public override void ConfigureTemplate(PodBuilder pod)
    {
        if (!AgentPlacement.IsSeparate(pod.Cluster))
            AgentContainer.AddTo(pod);
    }

    public override void ConfigureMember(PodBuilder pod, MemberIdentity member) => AgentContainer.AddStorageLimit(pod);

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
