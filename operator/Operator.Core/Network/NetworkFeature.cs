using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Network;

/// <summary>Manages the Services and the NetworkPolicy.</summary>
sealed class NetworkFeature : Feature
{
    public override IEnumerable<Rule> Rules { get; } =
    [
        new("Services", Stage.Prerequisites, NetworkRules.Services) { Blocking = Blocking.UntilBootstrapped },
        new("MemberServices", Stage.Prerequisites + 10, MemberService.Reconcile)
        {
            Blocking = Blocking.UntilBootstrapped,
        },
        new("Network", Stage.Prerequisites + 20, NetworkRules.Policy) { Blocking = Blocking.UntilBootstrapped },
    ];

    public override IEnumerable<IKubernetesObject<V1ObjectMeta>> Children(ClusterView view) => view.Network.Policies;

    public override StoreClusterStatus ReportStatus(StoreClusterStatus status, Diagnosis diagnosis) =>
        status with
        {
            Endpoints = ConnectionInfo.Endpoints(diagnosis.View),
            ClientSecretName = ConnectionInfo.SecretName(diagnosis.View),
        };
}
