using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Network;

/// <summary>Manages the Services and the NetworkPolicy.</summary>
sealed class NetworkFeature : Feature
{
    public override IEnumerable<IKubernetesObject<V1ObjectMeta>> Children(ClusterView view) => view.Network.Policies;

    public override StoreClusterStatus ReportStatus(StoreClusterStatus status, Diagnosis diagnosis) =>
        status with
        {
            Endpoints = ConnectionInfo.Endpoints(diagnosis.View),
            ClientSecretName = ConnectionInfo.SecretName(diagnosis.View),
        };
}
