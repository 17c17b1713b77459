using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Lifecycle;

/// <summary>
/// Handles deletion, pausing, suspension and validation of a cluster, and the ownership and metadata of its child
/// objects.
/// </summary>
sealed class LifecycleFeature : Feature
{
    public override StoreClusterStatus ReportStatus(StoreClusterStatus status, Diagnosis diagnosis) =>
        status with
        {
            AcceptedRevision = AcceptedSpec.Revision(diagnosis),
        };
}
