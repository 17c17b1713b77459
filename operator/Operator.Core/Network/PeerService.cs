using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Network;

/// <summary>
/// Builds the headless Service that gives every member a DNS name. It includes unready members, because members must
/// reach each other before any of them can become ready.
/// </summary>
public static class PeerService
{
    public static V1Service Build(StoreCluster cluster) =>
        ChildObject.Complete(
            cluster,
            new V1Service
            {
                Metadata = new V1ObjectMeta { Name = Names.PeerService(cluster.Metadata.Name) },
                Spec = new V1ServiceSpec
                {
                    ClusterIP = "None",
                    PublishNotReadyAddresses = true,
                    Selector = Labels.Selector(cluster.Metadata.Name),
                    Ports =
                    [
                        Ports.ServicePort("client", Ports.Client),
                        Ports.ServicePort("peer", Ports.Peer),
                        Ports.ServicePort("metrics", Ports.Metrics),
                    ],
                },
            }
        );
}
