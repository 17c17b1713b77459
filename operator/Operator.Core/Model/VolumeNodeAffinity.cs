using k8s.Models;

namespace Operator.Core.Model;

/// <summary>The state of the nodes that a PersistentVolume is bound to. It is read from the objects, because the
/// scheduler's messages do not distinguish a full node from a lost one.</summary>
public abstract record VolumeNodeAffinity
{
    VolumeNodeAffinity() { }

    /// <summary>On a node that is there, whether or not it has room for the pod; or on any.</summary>
    public sealed record There : VolumeNodeAffinity;

    /// <summary>The volume is a disk of a node that has no Node object any more.</summary>
    public sealed record Gone : VolumeNodeAffinity;

    /// <summary>The kubelets of all nodes that it could be used on have stopped talking.</summary>
    public sealed record Silent(string Node, DateTime Since) : VolumeNodeAffinity;

    /// <param name="Why">Why the objects could not be read.</param>
    public sealed record Unknown(string Why) : VolumeNodeAffinity;

    /// <summary>What to ask the API server for: the nodes of each term, which are alternatives. None where the volume
    /// is bound to no node.</summary>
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

    /// <param name="nodes">All that some term selects.</param>
    public static VolumeNodeAffinity Of(V1PersistentVolume volume, IReadOnlyList<V1Node> nodes)
    {
        if (nodes.Count == 0)
            return IsOnNodes(volume) ? new Gone() : new There();
        var silent = nodes.Select(node => (node.Metadata.Name, Since: SilentSince(node))).ToList();
        return silent.All(node => node.Since is not null)
            ? new Silent(silent[0].Name, silent.Max(node => node.Since!.Value))
            : new There();
    }

    /// <summary>Whether the volume is a disk of certain nodes. One that is bound to a zone or region is on the network:
    /// it waits there for the next node.</summary>
    static bool IsOnNodes(V1PersistentVolume volume) =>
        (volume.Spec?.NodeAffinity?.Required?.NodeSelectorTerms ?? []).All(term =>
            term.MatchFields is { Count: > 0 } || (term.MatchExpressions ?? []).Any(wanted => NamesNode(wanted.Key))
        );

    /// <summary>kubernetes.io/hostname, and what drivers of local disks have in its place, such as
    /// topology.topolvm.io/node and openebs.io/nodename.</summary>
    static bool NamesNode(string label) => label.Split('/')[^1] is "hostname" or "node" or "nodename" or "nodeid";

    /// <summary>The node controller's word, once it has not heard from the kubelet: the condition is Unknown. A kubelet
    /// that says False lives.</summary>
    static DateTime? SilentSince(V1Node node) =>
        node
            .Status?.Conditions?.FirstOrDefault(condition => condition is { Type: "Ready", Status: "Unknown" })
            ?.LastTransitionTime;

    static string? Selector(IEnumerable<string> parts) => string.Join(',', parts) is { Length: > 0 } text ? text : null;

    static string Expression(V1NodeSelectorRequirement wanted) =>
        wanted.OperatorProperty switch
        {
            "In" when wanted.Values is [var only] => $"{wanted.Key}={only}",
            "In" => $"{wanted.Key} in ({string.Join(',', wanted.Values)})",
            "NotIn" => $"{wanted.Key} notin ({string.Join(',', wanted.Values)})",
            "Exists" => wanted.Key,
            "DoesNotExist" => $"!{wanted.Key}",
            "Gt" => $"{wanted.Key}>{wanted.Values[0]}",
            _ => $"{wanted.Key}<{wanted.Values[0]}",
        };
}
