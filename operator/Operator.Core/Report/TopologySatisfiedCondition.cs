using k8s.Models;

namespace Operator.Core;

/// <summary>True when no two members share what spec.spread wants them to spread over. Preferred spreading gives way to
/// a small cluster, and then this says so.</summary>
static class TopologySatisfiedCondition
{
    public static ConditionValue Judge(Diagnosis diagnosis)
    {
        var spread = SpreadSpec.Of(diagnosis.View.Spec);
        var placed = diagnosis
            .Members.Where(member =>
                member.Pod?.Spec?.NodeName is { Length: > 0 } && member.Health.State != MemberState.Leaving
            )
            .ToList();
        if (placed.Count == 0)
            return new ConditionValue("Unknown", Reason.NoMembers, "no member is on a node");
        if (
            spread.Any(one => one.Key == SpreadSpec.Node)
            && placed.GroupBy(member => member.Pod!.Spec.NodeName).FirstOrDefault(group => group.Count() > 1)
                is { } node
        )
            return new ConditionValue(
                "False",
                Reason.SharedNode,
                $"{string.Join(" and ", node.Select(member => member.Name))} run on node {node.Key}: it takes"
                    + " all of them when it fails"
            );
        if (
            spread.FirstOrDefault(one => one.Key != SpreadSpec.Node) is { Key: var label }
            && placed.Count > 1
            && placed.All(member => ZoneOf(diagnosis.View.Spec, member.Pod) is null)
        )
            return new ConditionValue(
                "Unknown",
                Reason.ZonesUnknown,
                "no node holds two members; whether one zone holds them all is not known, as their pods have"
                    + $" no label {label}. The nodes have none, or this Kubernetes does not copy it"
            );
        // A zone may hold several members; it must not hold all of them.
        var zones = placed.Select(member => ZoneOf(diagnosis.View.Spec, member.Pod)).Distinct().ToList();
        return spread.Any(one => one.Key != SpreadSpec.Node) && placed.Count > 1 && zones is [{ } only]
            ? new ConditionValue("False", Reason.SharedZone, $"all members run in zone {only}")
            : new ConditionValue(
                "True",
                Reason.Spread,
                placed.Count < 2
                    ? "one member is on a node, and there is nothing to spread"
                    : "no node holds two members"
            );
    }

    /// <summary>Newer versions of Kubernetes copy the node's zone to its pods; a right to read nodes would be one on
    /// the whole cluster.</summary>
    public static string? ZoneOf(StoreClusterSpec spec, V1Pod? pod) =>
        SpreadSpec
            .Of(spec)
            .Where(spread => spread.Key != SpreadSpec.Node)
            .Select(spread =>
                pod?.Metadata.Labels is { } labels && labels.TryGetValue(spread.Key, out var zone) ? zone : null
            )
            .FirstOrDefault(zone => zone is not null);
}
