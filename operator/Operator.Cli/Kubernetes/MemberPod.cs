using Operator.Api;
using Operator.Core.Model;

namespace Operator.Cli.Kubernetes;

/// <summary>
/// A pod that is owned by a StatefulSet of the StoreCluster. Ownership is verified because labels can be forged: a pod
/// that only has matching labels must not receive credentials or be included in a report.
/// </summary>
sealed record MemberPod(MemberName Member, V1Pod Pod)
{
    public bool Ready => Pod.Metadata.DeletionTimestamp is null && PodHealth.IsStoreReady(Pod);

    public static string Selector(StoreCluster cluster) => $"{Labels.Cluster}={cluster.Name()}";

    public static async Task<List<MemberPod>> ListAsync(Kubectl kubectl, StoreCluster cluster)
    {
        var items = await kubectl.ListJsonAsync("statefulsets.apps,pods", Selector(cluster));
        var byKind = items.ToLookup(item => (string?)item["kind"]);
        return
        [
            .. from set in byKind[V1StatefulSet.KubeKind].Select(Kubectl.Read<V1StatefulSet>)
            where set.GetController()?.Uid == cluster.Uid()
            let member = MemberName.Parse(cluster.Name(), set.Name())
            from pod in byKind[V1Pod.KubeKind].Select(Kubectl.Read<V1Pod>)
            where pod.Name() == member?.Pod && pod.GetController()?.Uid == set.Uid()
            select new MemberPod(member!.Value, pod),
        ];
    }
}
