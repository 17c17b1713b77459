using k8s.Models;
using Operator.Api;
using Operator.Core.Backup;
using Operator.Core.Model;
using Operator.Core.Workload;

namespace Operator.Core.Preflight;

/// <summary>A problem of a StoreCluster in its namespace, with the remedy.</summary>
/// <param name="IsError">Whether Kubernetes would reject a pod or a volume of the cluster.</param>
public sealed record Finding(bool IsError, string Message);

/// <summary>The objects that decide whether a StoreCluster can run in a namespace.</summary>
/// <param name="Pods">The operator's existing pods, including what admission webhooks have added.</param>
/// <param name="Claims">The operator's existing PVCs.</param>
public sealed record NamespaceObjects(
    IReadOnlyList<V1LimitRange> LimitRanges,
    IReadOnlyList<V1ResourceQuota> Quotas,
    IReadOnlyList<V1Pod> Pods,
    IReadOnlyList<V1PersistentVolumeClaim> Claims
);

/// <summary>
/// Predicts what a namespace does to the pods and volumes of a valid StoreCluster. A dry run of the StoreCluster does
/// not show it, and a running cluster notices a new limit only when it has lost a pod.
/// </summary>
public static class NamespaceCheck
{
    const string Image = "store";

    public static List<Finding> Run(IReadOnlyList<Feature> features, StoreCluster cluster, NamespaceObjects objects)
    {
        var member = new MemberName(cluster.Name(), 1);
        var mode = BootstrapMode.Seed(member, cluster.Namespace());
        List<V1StatefulSet> sets = [MemberStatefulSet.Build(features, cluster, member, mode, clusterToken: "", Image)];
        if (AgentPlacement.IsSeparate(cluster))
            sets.Add(AgentStatefulSet.Build(features, cluster, member, Image));
        var pods = sets.ConvertAll(set => set.Spec.Template.Spec);
        var existing = objects.Pods.Where(pod => AgentContainer.MemberOf(cluster.Name(), pod) is not null).ToList();
        return
        [
            .. pods.SelectMany(pod => LimitRangeCheck.Run(cluster.Spec, pod, objects.LimitRanges)).Distinct(),
            .. QuotaCheck.Run(cluster, pods, objects with { Pods = existing }),
            .. ProxyCheck.Run(cluster.Spec, [.. pods, .. existing.Select(pod => pod.Spec)]),
        ];
    }
}
