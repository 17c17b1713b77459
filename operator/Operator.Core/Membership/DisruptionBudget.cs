using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Membership;

/// <summary>Keeps a quorum through node drains. Of 3 wanted members 2 must stay, of 5 three, and of 1 that one: so a
/// single member's node cannot be drained until somebody decides to, which is better than a store that is gone without
/// asking.</summary>
public static class DisruptionBudget
{
    public static V1PodDisruptionBudget Build(StoreCluster cluster, int voters)
    {
        var counted = Math.Max(cluster.Spec.Replicas, voters);
        return ChildObject.Complete(
            cluster,
            new V1PodDisruptionBudget
            {
                Metadata = new V1ObjectMeta { Name = Names.Budget(cluster.Metadata.Name) },
                Spec = new V1PodDisruptionBudgetSpec
                {
                    MinAvailable = MemberList.Quorum(counted),
                    // A pod that does not serve holds up no drain while the others are a quorum. Without one nobody is
                    // ready, and a drain would take every member, with its data where disks are local.
                    UnhealthyPodEvictionPolicy = "IfHealthyBudget",
                    Selector = new V1LabelSelector { MatchLabels = Labels.Selector(cluster.Metadata.Name) },
                },
            }
        );
    }

    internal static Decision? Keep(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        return view.Spec.Disruption.Budget == DisruptionSpec.None
            ? Remove(view)
            : ChildObject.Keep(Build(view.Cluster, diagnosis.Voters.Count()), view.Budgets);
    }

    internal static Decision.Act? Remove(ClusterView view) => ChildObject.Remove(view.Budgets, Names.Budget(view.Name));
}
