using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Network;

/// <summary>Gives every member its name, ready or not: members have to find one another before any of them can be
/// ready.</summary>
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
                        Ports.OfService("client", Ports.Client),
                        Ports.OfService("peer", Ports.Peer),
                        Ports.OfService("metrics", Ports.Metrics),
                    ],
                },
            }
        );
}
