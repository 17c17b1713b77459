using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Migration;

/// <summary>Bootstraps a cluster as a copy of a running etcd.</summary>
sealed class MigrationFeature : Feature
{
    public override void ConfigureMember(PodBuilder pod, MemberIdentity member) =>
        MigrationContainer.AddTo(pod, member);

    public override StoreClusterStatus ReportStatus(StoreClusterStatus status, Diagnosis diagnosis) =>
        status with
        {
            Etcd = MigrationReport.BuildStatus(diagnosis.View),
        };
}
