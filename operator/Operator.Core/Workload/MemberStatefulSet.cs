using k8s.Models;

namespace Operator.Core;

/// <summary>One member: a StatefulSet of one pod, so that this member can be repaired, rolled or moved while the others
/// are left alone, and so that its pod still comes back while no operator runs.</summary>
public static class MemberStatefulSet
{
    /// <summary>The user of .NET's chiseled images; written as a number because the kubelet cannot check a name against
    /// runAsNonRoot.</summary>
    const long User = 1654;

    /// <summary>The name of the store's container.</summary>
    public const string Store = "store";

    const string PeerUrlFlag = "--initial-advertise-peer-urls=";

    /// <summary>Where a member's pod, or a template, has it that the others find it; null where it does not
    /// say.</summary>
    internal static string? PeerUrlOf(V1PodSpec? pod) =>
        pod
            ?.Containers?.SelectMany(container => container.Args ?? [])
            .FirstOrDefault(argument => argument.StartsWith(PeerUrlFlag, StringComparison.Ordinal));

    /// <param name="made">The StatefulSet that is there: nobody may change its claim template.</param>
    public static V1StatefulSet Build(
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
        var pod = Pod(cluster, image, platform);
        var added = InheritedMetadata.OfPods(cluster.Spec);
        var render = TemplateFingerprint(cluster, pod);
        pod.Containers[0].Args = [.. Arguments(cluster, member, mode, clusterToken), .. pod.Containers[0].Args];
        pod.Containers[0].Env =
        [
            // Velero can restore members into another namespace, where they start before the operator reconciles them.
            // Their logs contain the old peer URLs, so the pod supplies its own namespace.
            FieldVariable.Of("STORE_PEER_NAMESPACE", "metadata.namespace"),
            .. MemberAuth.Variables(cluster),
            .. pod.Containers[0].Env ?? [],
        ];
        if (RestoreContainer.Build(cluster, member, mode, clusterToken, image, platform ?? new()) is { } restore)
            pod.InitContainers = [restore, .. pod.InitContainers ?? []];
        if (MigrationContainer.Build(cluster, member, mode, clusterToken, image) is { } copy)
            pod.InitContainers = [copy, .. pod.InitContainers ?? []];
        pod.Volumes =
        [
            .. pod.Volumes,
            .. MemberTls.Volumes(cluster.Spec, member),
            .. RestoreContainer.Volumes(cluster, mode),
            .. MigrationContainer.Volumes(cluster, mode),
        ];
        pod = PodMerge.Of(pod, cluster.Spec.PodTemplate?.Spec);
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
                    // The operator deletes the pod when its turn comes: then sealing a ticket or changing a label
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
                            Labels = UserLabels.Under(new Dictionary<string, string>(labels), added?.Labels),
                            Annotations = UserLabels.Under(PodAnnotations(cluster, render), added?.Annotations),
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
    public static string TemplateFingerprint(StoreCluster cluster, string image, PlatformPolicy? platform = null) =>
        TemplateFingerprint(cluster, Pod(cluster, image, platform));

    /// <summary>Of a pod without its member's own arguments: the ticket changes while a member serves.</summary>
    static string TemplateFingerprint(StoreCluster cluster, V1PodSpec pod)
    {
        var added = InheritedMetadata.OfPods(cluster.Spec);
        // Scrape annotations are there unless somebody wants to be without them: so it is their absence that makes a
        // difference.
        var annotations =
            cluster.Spec.Monitoring.Mode == MonitoringSpec.Annotations
                ? UserLabels.Of(added?.Annotations)
                : UserLabels.Under(
                    new Dictionary<string, string> { ["prometheus.io/scrape"] = "" },
                    added?.Annotations
                );
        // Its own address is a member's, but that it has one is everybody's.
        if (cluster.Spec.Services.Members is not null)
            annotations = UserLabels.Under(new Dictionary<string, string> { ["advertises"] = "" }, annotations);
        return Fingerprint.Of(
            new V1PodTemplateSpec
            {
                Metadata = new V1ObjectMeta { Labels = UserLabels.Of(added?.Labels), Annotations = annotations },
                Spec = PodMerge.Of(pod, cluster.Spec.PodTemplate?.Spec),
            }
        );
    }

    static Dictionary<string, string> PodAnnotations(StoreCluster cluster, string render)
    {
        var annotations = new Dictionary<string, string> { [Annotations.Render] = render };
        if (cluster.GetAnnotation(Annotations.RestartedAt) is { } restart)
            annotations[Annotations.ClusterRestartedAt] = restart;
        if (cluster.Spec.Backup is not null)
            annotations["cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes"] = AgentContainer.Scratch;
        if (cluster.Spec.Monitoring.Mode != MonitoringSpec.Annotations)
            return annotations;
        annotations["prometheus.io/scrape"] = "true";
        annotations["prometheus.io/port"] = $"{Ports.Metrics}";
        annotations["prometheus.io/path"] = "/metrics";
        return annotations;
    }

    /// <summary>Without spec.podTemplate, and without what differs between members.</summary>
    static V1PodSpec Pod(StoreCluster cluster, string image, PlatformPolicy? platform)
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
            Containers =
            [
                Container(cluster, image),
                .. AgentContainer.Build(cluster, image) is { } agent ? [agent] : Array.Empty<V1Container>(),
            ],
            Volumes = [.. MemberTls.SharedVolumes(cluster.Spec), .. AgentContainer.Volumes(cluster)],
        };
    }

    static V1Container Container(StoreCluster cluster, string image) =>
        new()
        {
            Name = Store,
            Image = image,
            ImagePullPolicy = cluster.Spec.ImagePullPolicy,
            Command = ["/app/store"],
            Args =
            [
                .. ServerArguments.Of(cluster.Spec, cluster.SmallestVolume),
                .. MemberTls.Arguments(cluster),
                .. MemberAuth.Arguments(cluster.Spec),
            ],
            // The store's last words reach status.members without a look into its log.
            TerminationMessagePolicy = "FallbackToLogsOnError",
            Ports =
            [
                Ports.OfContainer("client", Ports.Client),
                Ports.OfContainer("peer", Ports.Peer),
                Ports.OfContainer("metrics", Ports.Metrics),
            ],
            Resources = ContainerResources.Store(cluster.Spec),
            // Startup: five minutes, for a log to be replayed. Liveness fails only if the replica loop is blocked, and
            // tolerates that for a minute. Restarts would make a lost quorum or a slow disk worse.
            // The initial delays cover a normal start, for which each failed probe would be a Warning event.
            StartupProbe = Probe("/livez", delaySeconds: 2, periodSeconds: 2, failureThreshold: 150),
            LivenessProbe = Probe("/livez", delaySeconds: 2, periodSeconds: 10, failureThreshold: 6),
            // If all members are corrupt, each serves what it can read, and the Service must keep its endpoints.
            ReadinessProbe = Probe("/readyz?degraded=true", delaySeconds: 4, periodSeconds: 3, failureThreshold: 3),
            SecurityContext = Restricted(),
            VolumeMounts =
            [
                new V1VolumeMount { Name = "data", MountPath = "/data" },
                .. TlsSides.All.Select(MemberTls.Mount),
            ],
        };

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
            $"{PeerUrlFlag}{member.PeerUrl(space)}",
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
        if (MemberService.AddressOf(cluster, member) is not { } address)
            return "";
        var host = address.Contains(':', StringComparison.Ordinal) ? $"[{address}]" : address;
        return $",{scheme}://{host}:{Ports.Client}";
    }

    /// <summary>What every container of the store's image may do.</summary>
    internal static V1SecurityContext Restricted() =>
        new()
        {
            AllowPrivilegeEscalation = false,
            ReadOnlyRootFilesystem = true,
            Capabilities = new V1Capabilities { Drop = ["ALL"] },
        };

    static V1Probe Probe(string path, int delaySeconds, int periodSeconds, int failureThreshold) =>
        new()
        {
            HttpGet = new V1HTTPGetAction
            {
                Path = path,
                Port = "metrics",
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
    ) =>
        new()
        {
            ApiVersion = "v1",
            Kind = "PersistentVolumeClaim",
            Metadata = made?.Spec.VolumeClaimTemplates is [{ Metadata: { } there }]
                ? new V1ObjectMeta
                {
                    Name = "data",
                    Labels = there.Labels,
                    Annotations = there.Annotations,
                }
                : new V1ObjectMeta
                {
                    Name = "data",
                    Labels = Labels.OfClaim(member),
                    Annotations = VolumeIdentity
                        .Of(cluster, clusterToken)
                        .ToAnnotations()
                        .Where(annotation => annotation.Value is not null)
                        .ToDictionary(annotation => annotation.Key, annotation => annotation.Value!),
                },
            Spec = new V1PersistentVolumeClaimSpec
            {
                AccessModes = ["ReadWriteOnce"],
                StorageClassName = made?.Spec.VolumeClaimTemplates is [{ Spec: { } claim }]
                    ? claim.StorageClassName
                    : cluster.Spec.Storage.StorageClassName,
                VolumeAttributesClassName = made?.Spec.VolumeClaimTemplates is [{ Spec: { } existing }]
                    ? existing.VolumeAttributesClassName
                    : cluster.Spec.Storage.VolumeAttributesClassName,
                Resources = new V1VolumeResourceRequirements
                {
                    Requests = new Dictionary<string, ResourceQuantity>
                    {
                        ["storage"] = SizeOf(cluster.Spec.Storage.Size.ToResourceQuantity(), made),
                    },
                },
            },
        };

    /// <summary>In the spec's words where it is the same size: other words would make another fingerprint.</summary>
    static ResourceQuantity SizeOf(ResourceQuantity wanted, V1StatefulSet? made) =>
        made?.Spec.VolumeClaimTemplates is [{ Spec: { } claim }]
        && claim.Resources.Requests["storage"] is { } held
        && held.ToDecimal() != wanted.ToDecimal()
            ? held
            : wanted;
}
