using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Bootstrap;

/// <summary>
/// Bootstraps a cluster exactly once. The cluster starts empty, from a backup, or from retained volumes.
/// </summary>
sealed class BootstrapFeature : Feature
{
    public override IEnumerable<string?> Validate(StoreCluster cluster) => [BootstrapSource.Check(cluster)];

    public override void ConfigureMember(PodBuilder pod, MemberIdentity member) => RestoreContainer.AddTo(pod, member);

    public override StoreClusterStatus ReportStatus(StoreClusterStatus status, Diagnosis diagnosis) =>
        status with
        {
            Bootstrap = BootstrapSource.Next(diagnosis.View),
        };
}
