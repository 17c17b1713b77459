using k8s.Models;
using Operator.Core.Model;

namespace Operator.Core.Spread;

/// <summary>The nodes of the Kubernetes cluster by name. It is absent if the operator cannot list them.</summary>
public sealed record NodeObservation(IReadOnlyDictionary<string, V1Node> Nodes) : Observation.OfNodes
{
    /// <summary>Returns a copy of a node with only the fields that placement depends on.</summary>
    public static V1Node Reduce(V1Node node) =>
        new()
        {
            Metadata = new V1ObjectMeta { Name = node.Name(), Labels = node.Labels() },
            Spec = new V1NodeSpec { Taints = node.Spec?.Taints, Unschedulable = node.Spec?.Unschedulable },
            Status = new V1NodeStatus
            {
                Conditions = [.. node.Status?.Conditions?.Where(condition => condition.Type == "Ready") ?? []],
            },
        };
}

public static class NodeView
{
    extension(ClusterView view)
    {
        /// <summary>The nodes by name, or <c>null</c> if the operator cannot list them.</summary>
        public IReadOnlyDictionary<string, V1Node>? Nodes =>
            view.Observations.Nodes switch
            {
                NodeObservation observed => observed.Nodes,
                null => null,
            };
    }
}
