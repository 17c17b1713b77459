using k8s.Models;

namespace Operator.Core.Model;

/// <summary>
/// The state of the nodes that a PersistentVolume is bound to. It is read from the Node objects, because the
/// scheduler's messages do not distinguish a full node from a lost one.
/// </summary>
public closed record VolumeNodeAffinity
{
    /// <summary>
    /// The volume is on a node that exists, or is not tied to any node. The node does not necessarily have capacity for
    /// the pod.
    /// </summary>
    public sealed record Available : VolumeNodeAffinity;

    /// <summary>The volume is local to a node whose Node object no longer exists.</summary>
    public sealed record NodeDeleted : VolumeNodeAffinity;

    /// <summary>Every node that can use the volume is unreachable, because its kubelet has stopped reporting.</summary>
    public sealed record Unreachable(string Node, DateTime Since) : VolumeNodeAffinity;

    /// <summary>The state of the nodes could not be determined.</summary>
    /// <param name="Error">The error from reading the objects.</param>
    public sealed record Unknown(string Error) : VolumeNodeAffinity;

    /// <summary>
    /// Returns one node query for each of the volume's alternative node selector terms. The list is empty if the volume
    /// has no node affinity.
    /// </summary>
    public static IReadOnlyList<(string? Labels, string? Fields)> Queries(V1PersistentVolume volume) =>
        [
            .. (volume.Spec?.NodeAffinity?.Required?.NodeSelectorTerms ?? []).Select(term =>
                (
                    Selector((term.MatchExpressions ?? []).Select(Expression)),
                    Selector(
                        (term.MatchFields ?? []).SelectMany(field => field.Values.Select(name => $"{field.Key}={name}"))
                    )
                )
            ),
        ];

    /// <summary>Determines the state of a volume's nodes.</summary>
    /// <param name="nodes">All nodes that match at least one selector term.</param>
    public static VolumeNodeAffinity Evaluate(V1PersistentVolume volume, IReadOnlyList<V1Node> nodes)
    {
        if (nodes.Count == 0)
            return IsNodeLocal(volume) ? new NodeDeleted() : new Available();
        var states = nodes.Select(node => (node.Metadata.Name, Since: UnreachableSince(node))).ToList();
        return states.All(node => node.Since is not null)
            ? new Unreachable(states[0].Name, states.Max(node => node.Since!.Value))
            : new Available();
    }

    /// <summary>
    /// Returns whether the volume is local to specific nodes. A volume that is bound to a zone or region is network
    /// storage, which a new node can attach.
    /// </summary>
    static bool IsNodeLocal(V1PersistentVolume volume) =>
        (volume.Spec?.NodeAffinity?.Required?.NodeSelectorTerms ?? []).All(term =>
            term.MatchFields is { Count: > 0 }
            || (term.MatchExpressions ?? []).Any(requirement => IsNodeLabel(requirement.Key))
        );

    /// <summary>
    /// Returns whether the label identifies a single node, like kubernetes.io/hostname or its equivalents in local
    /// storage drivers, such as topology.topolvm.io/node and openebs.io/nodename.
    /// </summary>
    static bool IsNodeLabel(string label) => label.Split('/')[^1] is "hostname" or "node" or "nodename" or "nodeid";

    /// <summary>
    /// Returns the time at which the node controller lost contact with the kubelet and set Ready to Unknown. A status
    /// of False comes from a kubelet that is still running.
    /// </summary>
    static DateTime? UnreachableSince(V1Node node) =>
        node
            .Status?.Conditions?.FirstOrDefault(condition => condition is { Type: "Ready", Status: "Unknown" })
            ?.LastTransitionTime;

    static string? Selector(IEnumerable<string> parts) => string.Join(',', parts) is { Length: > 0 } text ? text : null;

    static string Expression(V1NodeSelectorRequirement requirement) =>
        requirement.OperatorProperty switch
        {
            "In" when requirement.Values is [var only] => $"{requirement.Key}={only}",
            "In" => $"{requirement.Key} in ({string.Join(',', requirement.Values)})",
            "NotIn" => $"{requirement.Key} notin ({string.Join(',', requirement.Values)})",
            "Exists" => requirement.Key,
            "DoesNotExist" => $"!{requirement.Key}",
            "Gt" => $"{requirement.Key}>{requirement.Values[0]}",
            _ => $"{requirement.Key}<{requirement.Values[0]}",
        };
}
