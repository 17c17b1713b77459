using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Network;

/// <summary>
/// Builds the Service that routes clients to ready members, including learners. A learner serves some requests locally
/// and forwards the rest.
/// </summary>
public static class ClientService
{
    public static V1Service Build(StoreCluster cluster) => Build(cluster, cluster.Spec.Services.Client, byLabel: false);

    public static V1Service Build(StoreCluster cluster, ClientServiceSpec spec, bool byLabel, bool withholds = false) =>
        ChildObject.Complete(
            cluster,
            new V1Service
            {
                Metadata = new V1ObjectMeta
                {
                    Name = Names.ClientService(cluster.Metadata.Name),
                    Labels = UserLabels.Merge(Labels.ForCluster(cluster.Metadata.Name), spec.Labels),
                    Annotations = UserLabels.Normalize(spec.Annotations),
                },
                Spec = new V1ServiceSpec
                {
                    Type = spec.Type,
                    IpFamilyPolicy = spec.IpFamilyPolicy,
                    LoadBalancerSourceRanges = spec.LoadBalancerSourceRanges?.ToList(),
                    LoadBalancerClass = spec.LoadBalancerClass,
                    ExternalTrafficPolicy = spec.ExternalTrafficPolicy,
                    Selector = Labels.Selector(cluster.Metadata.Name),
                    Ports = [Ports.ServicePort("client", Ports.Client)],
                }.WithRouting(byLabel, withholds),
            }
        );

    /// <summary>
    /// Returns a message that explains why the existing Service has no ready endpoints, or <c>null</c> if it routes to
    /// at least one member.
    /// </summary>
    public static string? Outage(ClusterView view)
    {
        var name = Names.ClientService(view.Name);
        if (view.Services.FirstOrDefault(service => service.Name() == name)?.Spec is not { } spec)
            return $"Service {name} does not exist";
        var target = spec.Ports?.FirstOrDefault(port => port is { Port: Ports.Client, Protocol: "TCP" })?.TargetPort;
        if (spec.Type == "ExternalName" || (target?.Value != "client" && target?.Value != $"{Ports.Client}"))
            return $"Service {name} does not forward port {Ports.Client} to the members";
        return
            spec.Selector is { Count: > 0 } selector
            && view.Pods.Any(pod =>
                (spec.PublishNotReadyAddresses == true ? PodHealth.IsStoreReady(pod) : Conditions.IsReady(pod))
                && selector.All(label => pod.GetLabel(label.Key) == label.Value)
            )
            ? null
            : $"Service {name} selects no ready member";
    }
}
