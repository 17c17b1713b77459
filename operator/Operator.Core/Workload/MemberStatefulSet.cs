using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Tls;

namespace Operator.Core.Workload;

/// <summary>
/// Builds the single-replica StatefulSet of one member. A separate StatefulSet per member lets the operator repair,
/// update or move each member independently. The StatefulSet also recreates the pod while the operator is not running.
/// </summary>
public static class MemberStatefulSet
{
    /// <summary>
    /// The user ID of .NET's chiseled images. It is numeric because the kubelet cannot verify runAsNonRoot for a user
    /// name.
    /// </summary>
    const long User = 1654;

    /// <summary>Builds a member's StatefulSet.</summary>
    /// <param name="live">The existing StatefulSet, if any, whose volumeClaimTemplates are immutable.</param>
    public static V1StatefulSet Build(
        IReadOnlyList<Feature> features,
        StoreCluster cluster,
        MemberName member,
        BootstrapMode mode,
        string clusterToken,
        string image,
        V1StatefulSet? live = null,
        PlatformPolicy? platform = null
    )
    {
        var labels = Labels.ForMember(member);
        var podLabels = new Dictionary<string, string>(labels) { [Labels.Routed] = "true" };
        var builder = Template(features, cluster, image, platform);
        var added = InheritedMetadata.ForPods(cluster.Spec);
        var podAnnotations = new Dictionary<string, string>
        {
            [Annotations.TemplateHash] = TemplateFingerprint(builder),
        };
        if (cluster.GetAnnotation(Annotations.RestartedAt) is { } restart)
            podAnnotations[Annotations.ClusterRestartedAt] = restart;
        builder.Store.Args = [.. Arguments(cluster, member, mode, clusterToken), .. builder.Store.Args];
        // Velero can restore members into another namespace, where they start before the operator reconciles them.
        // Their Raft logs still contain peer URLs with the old namespace, so the store reads the current namespace from
        // the pod.
        builder.Store.Env =
        [
            FieldVariable.Create("STORE_PEER_NAMESPACE", "metadata.namespace"),
            .. builder.Store.Env ?? [],
        ];
        foreach (var feature in features)
            feature.ConfigureMember(builder, new MemberIdentity(member, mode, clusterToken));
        foreach (var (key, value) in builder.Annotations)
            podAnnotations[key] = value;
        foreach (var (key, value) in builder.Labels)
            podLabels[key] = value;
        var pod = PodMerge.Apply(builder.Spec, cluster.Spec.PodTemplate?.Spec);
        PodMerge.RemoveUnused(pod);
        ClaimVolumes.MountOnce(pod);
        var annotations = new Dictionary<string, string>
        {
            [Annotations.BootstrapMode] = mode.Kind.ToString().ToLowerInvariant(),
            [Annotations.InitialCluster] = mode.InitialCluster,
            [Annotations.ClusterToken] = clusterToken,
        };
        if (cluster.Status?.Incarnation is { } incarnation)
            annotations[Annotations.Incarnation] = incarnation.ToString(
                System.Globalization.CultureInfo.InvariantCulture
            );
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
                    // The operator decides when to delete the pod, so changing the bootstrap mode or a label causes no
                    // restart.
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
                            Labels = UserLabels.Merge(podLabels, added?.Labels),
                            Annotations = UserLabels.Merge(podAnnotations, added?.Annotations),
                        },
                        Spec = pod,
                    },
                    VolumeClaimTemplates = [Claim(cluster, member, clusterToken, live)],
                },
            }
        );
    }

    /// <summary>Returns a fingerprint of exactly those pod settings that require a restart to take effect.</summary>
    public static string TemplateFingerprint(
        IReadOnlyList<Feature> features,
        StoreCluster cluster,
        string image,
        PlatformPolicy? platform = null
    ) => TemplateFingerprint(Template(features, cluster, image, platform));

    static string TemplateFingerprint(PodBuilder pod)
    {
        var spec = pod.Cluster.Spec;
        var added = InheritedMetadata.ForPods(pod.Cluster.Spec);
        var metadata = new V1ObjectMeta
        {
            Labels = UserLabels.Normalize(UserLabels.Merge(pod.Labels, added?.Labels)),
            Annotations = UserLabels.Merge(pod.Annotations, added?.Annotations),
        };
        // The external address differs per member, but all members must restart when external addresses are enabled or
        // disabled.
        if (spec.Services.Members is not null)
            metadata.Annotations["advertises"] = "";
        return Fingerprint.Of(
            new V1PodTemplateSpec { Metadata = metadata, Spec = PodMerge.Apply(pod.Spec, spec.PodTemplate?.Spec) }
        );
    }

    /// <summary>Builds the pod without spec.podTemplate and without member-specific settings.</summary>
    internal static PodBuilder Template(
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
            // The store never calls the Kubernetes API, so a compromised pod should not expose a service account token.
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
            TopologySpreadConstraints = Placement.SpreadConstraints(cluster),
            // The empty list is part of the template's fingerprint, so omitting it would restart every member.
            Volumes = [],
        };
    }

    static V1Container StoreContainer(PodBuilder pod)
    {
        var store = pod.NewContainer(ContainerNames.Store);
        store.Args = ServerArguments.Build(pod.Cluster.Spec, pod.Cluster.SmallestVolume);
        store.Ports =
        [
            Ports.ContainerPort("client", Ports.Client),
            Ports.ContainerPort("peer", Ports.Peer),
            Ports.ContainerPort("metrics", Ports.Metrics),
        ];
        store.Resources = ContainerResources.Store(pod.Cluster.Spec);
        store.VolumeMounts = [PodVolumes.Data()];
        // The startup probe allows five minutes for WAL replay. The liveness probe fails only if the replica loop is
        // blocked for a minute, because restarts would make a quorum loss or a slow disk worse. The initial delays are
        // long enough for a normal startup, because each failed probe would create a Warning event.
        store.StartupProbe = Probe("/livez", delaySeconds: 2, periodSeconds: 2, failureThreshold: 150);
        store.LivenessProbe = Probe("/livez", delaySeconds: 2, periodSeconds: 10, failureThreshold: 6);
        // If all members are corrupt, each member still serves the data that it can read. The members must then stay
        // ready, so that the Service keeps its endpoints.
        store.ReadinessProbe = Probe("/readyz?degraded=true", delaySeconds: 4, periodSeconds: 3, failureThreshold: 3);
        return store;
    }

    static List<string> Arguments(StoreCluster cluster, MemberName member, BootstrapMode mode, string clusterToken)
    {
        var ns = cluster.Metadata.NamespaceProperty;
        var client = ClientModes.Scheme(cluster.Spec.Tls.Client.Mode);
        return
        [
            $"--name={member}",
            // The data directory is a subdirectory of the mount point, because the top-level directory of the volume is
            // owned by root and may contain lost+found.
            $"--data-dir=/data/{member}",
            $"--advertise-client-urls={member.ClientUrl(ns, client)}{ExternalUrlSuffix(cluster, member, client)}",
            $"--listen-peer-urls=https://0.0.0.0:{Ports.Peer}",
            $"{MemberName.PeerUrlFlag}{member.PeerUrl(ns)}",
            // The kubelet's probes and Prometheus have no client certificates, and this port exposes no sensitive data.
            $"--listen-metrics-urls=http://0.0.0.0:{Ports.Metrics}",
            $"--initial-cluster={mode.InitialCluster}",
            $"--initial-cluster-state={mode.InitialClusterState}",
            $"--initial-cluster-token={clusterToken}",
            .. mode.Kind == BootstrapKind.Forced ? [BootstrapMode.ForceFlag] : Array.Empty<string>(),
        ];
    }

    static string ExternalUrlSuffix(StoreCluster cluster, MemberName member, string scheme)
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

    /// <summary>
    /// Returns the owners with which a PVC is created. A StatefulSet can create its PVC just before the StoreCluster is
    /// deleted, or again just after, and the operator cannot add an owner then. The reference has no flags, because the
    /// StatefulSet controller may lack the permission to set blockOwnerDeletion.
    /// </summary>
    static List<V1OwnerReference>? ClaimOwners(StoreCluster cluster)
    {
        var owner = Labels.Owner(cluster);
        owner.Controller = owner.BlockOwnerDeletion = null;
        return cluster.Spec.DeletesData ? [owner] : null;
    }

    static V1PersistentVolumeClaim Claim(
        StoreCluster cluster,
        MemberName member,
        string clusterToken,
        V1StatefulSet? live
    )
    {
        var storage = cluster.Spec.Storage;
        var existing = live?.Spec.VolumeClaimTemplates is [var only] ? only : null;
        var identity = VolumeIdentity.Of(cluster, clusterToken).ToAnnotations().Where(entry => entry.Value is not null);
        // If the sizes are equal, use the spec's notation, because a different notation would change the fingerprint.
        var desired = storage.Size.ToResourceQuantity();
        var current = existing?.Spec.Resources.Requests["storage"];
        var size = current is null || current.ToDecimal() == desired.ToDecimal() ? desired : current;
        return new()
        {
            ApiVersion = "v1",
            Kind = "PersistentVolumeClaim",
            Metadata = new V1ObjectMeta
            {
                Name = "data",
                Labels = existing is null ? Labels.ForClaim(member) : existing.Metadata.Labels,
                Annotations = existing is null
                    ? identity.ToDictionary(entry => entry.Key, entry => entry.Value!)
                    : existing.Metadata.Annotations,
                OwnerReferences = existing is null ? ClaimOwners(cluster) : existing.Metadata.OwnerReferences,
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
