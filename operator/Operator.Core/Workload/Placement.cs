using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Workload;

/// <summary>spec.spread as the scheduling constraints of a pod.</summary>
static class Placement
{
    public static V1Affinity? Affinity(StoreCluster cluster)
    {
        var apart = SpreadSpec.Of(cluster.Spec).FirstOrDefault(spread => spread.Key == SpreadSpec.Node);
        return apart is null
            ? null
            : new V1Affinity { PodAntiAffinity = Apart(cluster, required: apart.Mode == SpreadSpec.Required) };
    }

    /// <summary>Preferred by default, so that a cluster of three still starts where there is one node.</summary>
    static V1PodAntiAffinity Apart(StoreCluster cluster, bool required)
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

    /// <summary>At most one member more in one zone than in another.</summary>
    public static List<V1TopologySpreadConstraint>? OverZones(StoreCluster cluster)
    {
        var constraints = SpreadSpec
            .Of(cluster.Spec)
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
