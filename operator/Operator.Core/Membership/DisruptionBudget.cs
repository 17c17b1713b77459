using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Membership;

/// <summary>
/// Builds the PodDisruptionBudget that preserves a quorum during node drains. It requires 2 of 3, 3 of 5, or 1 of 1
/// members to remain available. The node of a single-member cluster therefore cannot be drained without manual
/// intervention, which is preferable to an unexpected outage.
/// </summary>
public static class DisruptionBudget
{
    public static V1PodDisruptionBudget Build(StoreCluster cluster, int voters)
    {
        var counted = Math.Max(cluster.Spec.Replicas, voters);
        return ChildObject.Complete(
            cluster,
            new V1PodDisruptionBudget
            {
                Metadata = new V1ObjectMeta { Name = Names.DisruptionBudget(cluster.Metadata.Name) },
                Spec = new V1PodDisruptionBudgetSpec
                {
                    MinAvailable = MemberList.Quorum(counted),
                    // This policy allows an unready pod to be evicted only while the other members form a quorum. After
                    // a quorum loss, all pods are unready, so a drain could otherwise evict every member and destroy
                    // the data on local disks.
                    UnhealthyPodEvictionPolicy = "IfHealthyBudget",
                    Selector = new V1LabelSelector { MatchLabels = Labels.Selector(cluster.Metadata.Name) },
                },
            }
        );
    }

    internal static Decision? Reconcile(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        return view.Spec.Disruption.Budget == DisruptionSpec.None
            ? Remove(view)
            : ChildObject.Ensure(Build(view.Cluster, diagnosis.Voters.Count()), view.Budgets);
    }

    internal static Decision.Execute? Remove(ClusterView view) =>
        ChildObject.Remove(view.Budgets, Names.DisruptionBudget(view.Name));
}
