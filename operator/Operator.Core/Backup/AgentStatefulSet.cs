using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Workload;

namespace Operator.Core.Backup;

/// <summary>
/// Builds the StatefulSet of an agent that runs in its own pod (see <see cref="AgentPlacement"/>). The pod is derived
/// from the member's, so that both have the same identity, certificate, security context and nodes.
/// </summary>
public static class AgentStatefulSet
{
    /// <summary>An interrupted backup leaves nothing that needs to be finished.</summary>
    const int GracePeriodSeconds = 10;

    public static V1StatefulSet Build(
        IReadOnlyList<Feature> features,
        StoreCluster cluster,
        MemberName member,
        string image,
        int replicas = 1,
        PlatformPolicy? platform = null
    )
    {
        var builder = MemberStatefulSet.Template(
            [.. features.Where(feature => feature is not BackupFeature)],
            cluster,
            image,
            platform
        );
        // These annotations describe the store container.
        builder.Annotations.Clear();
        AgentContainer.AddTo(builder, member);
        var identity = new MemberIdentity(
            member,
            BootstrapMode.Existing(member, cluster.Namespace()),
            ClusterToken: ""
        );
        foreach (var feature in features)
            feature.ConfigureMember(builder, identity);
        var added = InheritedMetadata.ForPods(cluster.Spec);
        return ChildObject.Complete(
            cluster,
            new V1StatefulSet
            {
                Metadata = new V1ObjectMeta { Name = member.Agent },
                Spec = new V1StatefulSetSpec
                {
                    Replicas = replicas,
                    ServiceName = Names.PeerService(member.Cluster),
                    PodManagementPolicy = "Parallel",
                    // A rolling update by the StatefulSet controller can wait forever for a pod that cannot start.
                    UpdateStrategy = new V1StatefulSetUpdateStrategy { Type = "OnDelete" },
                    RevisionHistoryLimit = 2,
                    Selector = new V1LabelSelector
                    {
                        MatchLabels = new Dictionary<string, string> { [Labels.AgentOfMember] = $"{member}" },
                    },
                    Template = new V1PodTemplateSpec
                    {
                        Metadata = new V1ObjectMeta
                        {
                            Labels = UserLabels.Merge(Labels.ForAgent(member).Concat(builder.Labels), added?.Labels),
                            Annotations = UserLabels.Merge(builder.Annotations, added?.Annotations),
                        },
                        Spec = OnlyAgent(PodMerge.Apply(builder.Spec, cluster.Spec.PodTemplate?.Spec), member),
                    },
                },
            }
        );
    }

    static V1PodSpec OnlyAgent(V1PodSpec pod, MemberName member)
    {
        pod.Containers = [.. pod.Containers.Where(container => container.Name == ContainerNames.Agent)];
        pod.Volumes = [.. pod.Volumes.IntersectBy(PodVolumes.MountedBy(pod.Containers), volume => volume.Name)];
        (pod.InitContainers, pod.ReadinessGates, pod.TopologySpreadConstraints) = (null, null, null);
        pod.TerminationGracePeriodSeconds = GracePeriodSeconds;
        pod.Affinity = new V1Affinity { NodeAffinity = pod.Affinity?.NodeAffinity, PodAffinity = NextTo(member) };
        ClaimVolumes.MountOnce(pod);
        return pod;
    }

    /// <summary>Keeps the snapshots of a member on its node if possible.</summary>
    static V1PodAffinity NextTo(MemberName member)
    {
        var term = new V1PodAffinityTerm
        {
            LabelSelector = new() { MatchLabels = new Dictionary<string, string> { [Labels.Member] = $"{member}" } },
            TopologyKey = SpreadSpec.Node,
        };
        return new()
        {
            PreferredDuringSchedulingIgnoredDuringExecution = [new() { Weight = 100, PodAffinityTerm = term }],
        };
    }
}
