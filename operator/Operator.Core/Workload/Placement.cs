using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Workload;

/// <summary>Translates spec.spread into the scheduling constraints of a pod.</summary>
static class Placement
{
    public static V1Affinity? Affinity(StoreCluster cluster)
    {
        var nodeSpread = SpreadSpec.Effective(cluster.Spec).FirstOrDefault(spread => spread.Key == SpreadSpec.Node);
        return nodeSpread is null
            ? null
            : new V1Affinity
            {
                PodAntiAffinity = AntiAffinity(cluster, required: nodeSpread.Mode == SpreadSpec.Required),
            };
    }

    /// <summary>
    /// Builds the pod anti-affinity. By default, it is a preferred rule rather than a required rule, so that a
    /// three-member cluster can start on a single node.
    /// </summary>
    static V1PodAntiAffinity AntiAffinity(StoreCluster cluster, bool required)
    {
        var term = new V1PodAffinityTerm
        {
            TopologyKey = SpreadSpec.Node,
            LabelSelector = new V1LabelSelector { MatchLabels = Labels.Selector(cluster.Metadata.Name) },
        };
        return required
            ? new V1PodAntiAffinity { RequiredDuringSchedulingIgnoredDuringExecution = [term] }
            : new V1PodAntiAffinity
            {
                PreferredDuringSchedulingIgnoredDuringExecution =
                [
                    new V1WeightedPodAffinityTerm { Weight = 100, PodAffinityTerm = term },
                ],
            };
    }

    /// <summary>
    /// Builds the topology spread constraints, which ensure that the number of members differs by at most one between
    /// zones.
    /// </summary>
    public static List<V1TopologySpreadConstraint>? SpreadConstraints(StoreCluster cluster)
    {
        var constraints = SpreadSpec
            .Effective(cluster.Spec)
            .Where(spread => spread.Key != SpreadSpec.Node)
            .Select(spread => new V1TopologySpreadConstraint
            {
                MaxSkew = 1,
                TopologyKey = spread.Key,
                WhenUnsatisfiable = spread.Mode == SpreadSpec.Required ? "DoNotSchedule" : "ScheduleAnyway",
                LabelSelector = new V1LabelSelector { MatchLabels = Labels.Selector(cluster.Metadata.Name) },
            })
            .ToList();
        return constraints.Count == 0 ? null : constraints;
    }
}
