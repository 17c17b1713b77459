using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Tls;

namespace Operator.Core.Workload;

/// <summary>One member: a StatefulSet of one pod, so that this member can be repaired, rolled or moved while the others
/// are left alone, and so that its pod still comes back while no operator runs.</summary>
public static class MemberStatefulSet
{
    /// <summary>The user of .NET's chiseled images; written as a number because the kubelet cannot check a name against
    /// runAsNonRoot.</summary>
    const long User = 1654;

    /// <param name="made">The StatefulSet that is there: nobody may change its claim template.</param>
    public static V1StatefulSet Build(
        IReadOnlyList<Feature> features,
        StoreCluster cluster,
        MemberName member,
        BootstrapMode mode,
        string clusterToken,
        string image,
        V1StatefulSet? made = null,
        PlatformPolicy? platform = null
    )
    {
        var labels = Labels.OfMember(member);
        var builder = Template(features, cluster, image, platform);
        var added = InheritedMetadata.OfPods(cluster.Spec);
        var podAnnotations = new Dictionary<string, string> { [Annotations.Render] = TemplateFingerprint(builder) };
        if (cluster.GetAnnotation(Annotations.RestartedAt) is { } restart)
            podAnnotations[Annotations.ClusterRestartedAt] = restart;
        builder.Store.Args = [.. Arguments(cluster, member, mode, clusterToken), .. builder.Store.Args];
        // Velero can restore members into another namespace, where they start before the operator reconciles them.
        // Their logs contain the old peer URLs, so the pod supplies its own namespace.
        builder.Store.Env =
        [
            FieldVariable.Of("STORE_PEER_NAMESPACE", "metadata.namespace"),
            .. builder.Store.Env ?? [],
        ];
        foreach (var feature in features)
            feature.ConfigureMember(builder, new MemberIdentity(member, mode, clusterToken));
        foreach (var (key, value) in builder.Annotations)
            podAnnotations[key] = value;
        var pod = PodMerge.Of(builder.Spec, cluster.Spec.PodTemplate?.Spec);
        PodMerge.RemoveUnused(pod);
        ClaimVolumes.MountOnce(pod);
        var annotations = new Dictionary<string, string>
        {
            [Annotations.BootstrapMode] = mode.Kind.ToString().ToLowerInvariant(),
            [Annotations.InitialCluster] = mode.InitialCluster,
            [Annotations.ClusterToken] = clusterToken,
        };
        if (cluster.Status?.Epoch is { } epoch)
            annotations[Annotations.Epoch] = epoch.ToString(System.Globalization.CultureInfo.InvariantCulture);
        return ChildObject.Complete(
            cluster,
            new V1StatefulSet
            {
                Metadata = new V1ObjectMeta
                {
                    Name = member.ToString(),
                    Labels = labels,
                    Annotations = annotations,
                },
                Spec = new V1StatefulSetSpec
                {
                    Replicas = 1,
                    ServiceName = Names.PeerService(cluster.Metadata.Name),
                    PodManagementPolicy = "Parallel",
                    // The operator deletes the pod when its turn comes: then changing the mode or changing a label
                    // restarts nothing.
                    UpdateStrategy = new V1StatefulSetUpdateStrategy { Type = "OnDelete" },
                    RevisionHistoryLimit = 2,
                    Selector = new V1LabelSelector
                    {
                        MatchLabels = new Dictionary<string, string> { [Labels.Member] = member.ToString() },
                    },
                    Template = new V1PodTemplateSpec
                    {
                        Metadata = new V1ObjectMeta
                        {
                            Labels = UserLabels.Under(labels, added?.Labels),
                            Annotations = UserLabels.Under(podAnnotations, added?.Annotations),
                        },
                        Spec = pod,
                    },
                    VolumeClaimTemplates = [Claim(cluster, member, clusterToken, made)],
                },
            }
        );
    }

    /// <summary>Names what a cluster's pods are made from: everything that needs a restart to take effect, and nothing
    /// else.</summary>
    public static string TemplateFingerprint(
        IReadOnlyList<Feature> features,
        StoreCluster cluster,
        string image,
        PlatformPolicy? platform = null
    ) => TemplateFingerprint(Template(features, cluster, image, platform));

    static string TemplateFingerprint(PodBuilder pod)
    {
        var (spec, added) = (pod.Cluster.Spec, InheritedMetadata.OfPods(pod.Cluster.Spec));
        var metadata = new V1ObjectMeta
        {
            Labels = UserLabels.Of(added?.Labels),
            Annotations = UserLabels.Under(pod.Annotations, added?.Annotations),
        };
        // The external address differs by member, but all members restart when they get or lose one.
        if (spec.Services.Members is not null)
            metadata.Annotations["advertises"] = "";
        return Fingerprint.Of(
            new V1PodTemplateSpec { Metadata = metadata, Spec = PodMerge.Of(pod.Spec, spec.PodTemplate?.Spec) }
        );
    }

    /// <summary>The pod without spec.podTemplate, and without what differs between members.</summary>
    static PodBuilder Template(
        IReadOnlyList<Feature> features,
        StoreCluster cluster,
        string image,
        PlatformPolicy? platform
    )
    {
        var pod = new PodBuilder(cluster, image, platform ?? new(), Pod(cluster, platform));
        pod.Spec.Containers = [StoreContainer(pod)];
        foreach (var feature in features)
            feature.ConfigureTemplate(pod);
        return pod;
    }

    static V1PodSpec Pod(StoreCluster cluster, PlatformPolicy? platform)
    {
        long? user = platform?.PlatformUsers == true ? null : User;
        return new V1PodSpec
        {
            // The store never talks to Kubernetes: a pod that is broken into holds no token.
            AutomountServiceAccountToken = false,
            EnableServiceLinks = false,
            TerminationGracePeriodSeconds = 60,
            SecurityContext = new V1PodSecurityContext
            {
                RunAsNonRoot = true,
                RunAsUser = user,
                RunAsGroup = user,
                FsGroup = user,
                FsGroupChangePolicy = "OnRootMismatch",
                SeccompProfile = new V1SeccompProfile { Type = "RuntimeDefault" },
            },
            Affinity = Placement.Affinity(cluster),
            TopologySpreadConstraints = Placement.OverZones(cluster),
        };
    }

    static V1Container StoreContainer(PodBuilder pod)
    {
        var store = pod.NewContainer(ContainerNames.Store);
        store.Args = ServerArguments.Of(pod.Cluster.Spec, pod.Cluster.SmallestVolume);
        store.Ports =
        [
            Ports.OfContainer("client", Ports.Client),
            Ports.OfContainer("peer", Ports.Peer),
            Ports.OfContainer("metrics", Ports.Metrics),
        ];
        store.Resources = ContainerResources.Store(pod.Cluster.Spec);
        store.VolumeMounts = [PodVolumes.Data()];
        // Startup: five minutes, for a log to be replayed. Liveness fails only if the replica loop is blocked, and
        // tolerates that for a minute. Restarts would make a lost quorum or a slow disk worse.
        // The initial delays cover a normal start, for which each failed probe would be a Warning event.
        store.StartupProbe = Probe("/livez", delaySeconds: 2, periodSeconds: 2, failureThreshold: 150);
        store.LivenessProbe = Probe("/livez", delaySeconds: 2, periodSeconds: 10, failureThreshold: 6);
        // If all members are corrupt, each serves what it can read, and the Service must keep its endpoints.
        store.ReadinessProbe = Probe("/readyz?degraded=true", delaySeconds: 4, periodSeconds: 3, failureThreshold: 3);
        return store;
    }

    static List<string> Arguments(StoreCluster cluster, MemberName member, BootstrapMode mode, string clusterToken)
    {
        var (space, client) = (cluster.Metadata.NamespaceProperty, ClientModes.Scheme(cluster.Spec.Tls.Client.Mode));
        return
        [
            $"--name={member}",
            // A folder below the mount point, because the volume's own root may hold lost+found and belongs to root.
            $"--data-dir=/data/{member}",
            $"--advertise-client-urls={member.ClientUrl(space, client)}{Outside(cluster, member, client)}",
            $"--listen-peer-urls=https://0.0.0.0:{Ports.Peer}",
            $"{MemberName.PeerUrlFlag}{member.PeerUrl(space)}",
            // Probes and Prometheus have no certificates; what is told here is no secret.
            $"--listen-metrics-urls=http://0.0.0.0:{Ports.Metrics}",
            $"--initial-cluster={mode.InitialCluster}",
            $"--initial-cluster-state={mode.InitialClusterState}",
            $"--initial-cluster-token={clusterToken}",
            .. mode.Kind == BootstrapKind.Forced ? [BootstrapMode.ForceFlag] : Array.Empty<string>(),
        ];
    }

    static string Outside(StoreCluster cluster, MemberName member, string scheme)
    {
        if (member.ExternalAddress(cluster) is not { } address)
            return "";
        var host = address.Contains(':', StringComparison.Ordinal) ? $"[{address}]" : address;
        return $",{scheme}://{host}:{Ports.Client}";
    }

    internal static V1Probe Probe(
        string path,
        int delaySeconds,
        int periodSeconds,
        int failureThreshold,
        string port = "metrics"
    ) =>
        new()
        {
            HttpGet = new V1HTTPGetAction
            {
                Path = path,
                Port = port,
                Scheme = "HTTP",
            },
            InitialDelaySeconds = delaySeconds,
            PeriodSeconds = periodSeconds,
            FailureThreshold = failureThreshold,
            TimeoutSeconds = 5,
        };

    static V1PersistentVolumeClaim Claim(
        StoreCluster cluster,
        MemberName member,
        string clusterToken,
        V1StatefulSet? made
    )
    {
        var (storage, existing) = (cluster.Spec.Storage, made?.Spec.VolumeClaimTemplates is [var only] ? only : null);
        var identity = VolumeIdentity.Of(cluster, clusterToken).ToAnnotations().Where(entry => entry.Value is not null);
        // An equal size keeps the spec's notation, because another one would change the fingerprint.
        var (wanted, held) = (storage.Size.ToResourceQuantity(), existing?.Spec.Resources.Requests["storage"]);
        var size = held is null || held.ToDecimal() == wanted.ToDecimal() ? wanted : held;
        return new()
        {
            ApiVersion = "v1",
            Kind = "PersistentVolumeClaim",
            Metadata = new V1ObjectMeta
            {
                Name = "data",
                Labels = existing is null ? Labels.OfClaim(member) : existing.Metadata.Labels,
                Annotations = existing is null
                    ? identity.ToDictionary(entry => entry.Key, entry => entry.Value!)
                    : existing.Metadata.Annotations,
            },
            Spec = new V1PersistentVolumeClaimSpec
            {
                AccessModes = ["ReadWriteOnce"],
                StorageClassName = existing is null ? storage.StorageClassName : existing.Spec.StorageClassName,
                VolumeAttributesClassName = existing is null
                    ? storage.VolumeAttributesClassName
                    : existing.Spec.VolumeAttributesClassName,
                Resources = new() { Requests = new Dictionary<string, ResourceQuantity> { ["storage"] = size } },
            },
        };
    }
}
