using k8s.Models;
using Operator.Api;
using Operator.Core.Auth;
using Operator.Core.Model;
using Operator.Core.Tls;
using Operator.Core.Workload;

namespace Operator.Core.Backup;

/// <summary>
/// Adds the backup agent to a member's pod or to its own. It uses the store image and has no Kubernetes token. It has
/// no readiness probe, so that the pod stays ready while backups fail.
/// </summary>
public static class AgentContainer
{
    const string Pod = "POD_NAME",
        Login = "backup-login",
        LoginDirectory = "/etc/store/backup-login",
        RootUser = "--user=root";

    const string Scratch = AgentPlacement.ScratchVolume;

    /// <param name="member">The agent's member, if the pod is not that member's.</param>
    internal static void AddTo(PodBuilder pod, MemberName? member = null)
    {
        var cluster = pod.Cluster;
        if (cluster.Spec.Backup is not { } backup)
            return;
        var (mounts, scratchBytes) = (AllMountsOf(backup), ScratchBytes(cluster.Spec));
        var agent = pod.NewContainer(ContainerNames.Agent, "agent");
        agent.Args =
        [
            .. mounts.SelectMany(each => each.Arguments().Prepend($"{each.Flag}location={each.Location}")),
            NameArgument(cluster),
            .. ScheduleArguments(backup),
            .. ConnectionArguments(cluster),
            "--scratch-dir=/scratch",
            $"--scratch-limit={scratchBytes}",
            $"--listen-metrics-urls=http://0.0.0.0:{Ports.Agent}",
            $"--listen-control-urls=https://0.0.0.0:{Ports.AgentControl}",
        ];
        // The member's host name is built from this variable, so that all members have the same template. By the
        // variable, the cluster name and the control URL, an agent without a key knows that spec.backup.unencrypted is
        // true. An agent of version 0.1.0 would reject --unencrypted.
        agent.Env =
        [
            member is { Pod: var name }
                ? new V1EnvVar { Name = Pod, Value = name }
                : FieldVariable.Create(Pod, "metadata.name"),
        ];
        agent.Ports =
        [
            Ports.ContainerPort("backup", Ports.Agent),
            Ports.ContainerPort("backup-control", Ports.AgentControl),
        ];
        agent.Resources = ContainerResources.Agent(cluster.Spec);
        agent.LivenessProbe = MemberStatefulSet.Probe(
            "/health",
            delaySeconds: 10,
            periodSeconds: 10,
            failureThreshold: 6,
            port: "backup"
        );
        agent.VolumeMounts =
        [
            new V1VolumeMount { Name = Scratch, MountPath = "/scratch" },
            .. mounts.SelectMany(each => each.Mounts()),
        ];
        // Set the volume's size limit to twice the space that the agent may use, because the kubelet evicts the
        // pod if the limit is exceeded.
        var scratch = new V1EmptyDirVolumeSource { SizeLimit = new($"{2 * scratchBytes}") };
        pod.AddVolumes([
            new V1Volume { Name = Scratch, EmptyDir = scratch },
            .. mounts.SelectMany(each => each.Volumes()),
        ]);
        WorkloadIdentity.AddLabels(pod.Labels, backup.Targets);
        if (cluster.Spec.IsAuthRequested)
        {
            var login = LoginOf(cluster);
            pod.AddVolumes(BackupMounts.Secret(Login, login.Secret, login.Key));
            agent.VolumeMounts.Add(PodVolumes.ReadOnly(Login, LoginDirectory));
        }

        agent.VolumeMounts.Add(MemberTls.Mount(TlsSide.Client));
        pod.Spec.Containers.Add(agent);
        pod.Annotations["cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes"] = Scratch;
    }

    /// <summary>
    /// Passes the agent its ephemeral-storage limit, which a LimitRange or the platform may set at admission. An agent
    /// of version 0.1.0 ignores the variable, so adding it is no reason to restart a member.
    /// </summary>
    internal static void AddStorageLimit(PodBuilder pod)
    {
        if (Find(pod.Spec) is not { } agent || !AgentPlacement.HasEphemeralScratch(pod.Cluster.Spec))
            return;
        var limit = new V1ResourceFieldSelector
        {
            Resource = $"limits.{AgentPlacement.EphemeralStorage}",
            Divisor = new("1"),
        };
        agent.Env.Add(
            new V1EnvVar
            {
                Name = "EPHEMERAL_STORAGE_LIMIT",
                ValueFrom = new() { ResourceFieldRef = limit },
            }
        );
    }

    public static bool IsIn(V1PodSpec? pod) => Find(pod) is not null;

    /// <summary>Returns the member that a pod belongs to, whether it is the member's pod or its agent's.</summary>
    public static MemberName? MemberOf(string cluster, V1Pod pod) =>
        MemberName.FromPodName(cluster, pod.Name()) ?? MemberName.FromAgentPodName(cluster, pod.Name());

    /// <summary>Returns the pod that runs a member's agent, or <c>null</c> if there is none.</summary>
    public static V1Pod? PodOf(MemberName member, IEnumerable<V1Pod> pods) =>
        pods.FirstOrDefault(pod => MemberOf(member.Cluster, pod) == member && IsIn(pod.Spec));

    static V1Container? Find(V1PodSpec? pod) =>
        pod?.Containers?.FirstOrDefault(container => container.Name == ContainerNames.Agent);

    /// <summary>
    /// Returns the backup location from the agent's arguments, or <c>null</c> if the pod has no backup location. The
    /// result has the same format that agents report. The agent's own report is not trusted, because a compromised
    /// agent could name any location.
    /// </summary>
    public static string? LocationOf(V1Pod pod) => LocationOf(pod, "--location=");

    /// <inheritdoc cref="LocationOf(V1Pod)"/>
    public static string? SecondLocationOf(V1Pod pod) => LocationOf(pod, "--second-location=");

    static string? LocationOf(V1Pod pod, string flag)
    {
        var location = Find(pod.Spec)
            ?.Args?.FirstOrDefault(argument => argument.StartsWith(flag, StringComparison.Ordinal))
            ?[flag.Length..];
        // If the location is a bucket with no prefix, add a trailing slash to match the format that agents report.
        return location?.Split("://") is [_, var bucket] && !bucket.Contains('/') ? $"{location}/" : location;
    }

    /// <summary>Checks the pod, because its agent keeps the password until a rolling update restarts it.</summary>
    public static bool UsesSetupPassword(V1Pod pod) => Find(pod.Spec)?.Args?.Contains(RootUser) == true;

    /// <summary>
    /// Returns the limit for scratch space, in bytes. The default is twice the space that an agent of version 0.1.0
    /// needs when the store has reached its quota. It reserves nothing on the node.
    /// </summary>
    static long ScratchBytes(StoreClusterSpec spec) =>
        (long)
            Math.Min(
                spec.Backup!.ScratchSize?.ToResourceQuantity().ToDecimal()
                    ?? 8 * spec.Server?.Quota?.ToResourceQuantity().ToDecimal()
                    ?? 16L << 30,
                long.MaxValue / 2
            );

    /// <summary>Formats an agent's failure for users, replacing mount paths with the names of their Secrets.</summary>
    internal static string DescribeFailure(BackupSpec backup, AgentFailure failure) =>
        AllMountsOf(backup)
            .Aggregate(failure.Message, (text, each) =>
                PodVolumes.ReplaceSecretPaths(text, each.Mounts(), each.Volumes())
            );

    /// <summary>Returns the argument that identifies the backups of a StoreCluster, even if it is recreated.</summary>
    internal static string NameArgument(StoreCluster cluster) => $"--cluster-name={NameOf(cluster)}";

    internal static string NameOf(StoreCluster cluster) => $"{cluster.Namespace()}/{cluster.Name()}";

    internal static BackupMounts MountsOf(BackupSpec backup) =>
        new("backup", backup.Target, backup.EncryptionKeySecret);

    static BackupMounts[] AllMountsOf(BackupSpec backup) =>
        backup.Second is { } second
            ? [MountsOf(backup), new("backup-second", second, Key: null) { Flag = "--second-" }]
            : [MountsOf(backup)];

    static IEnumerable<string> ScheduleArguments(BackupSpec backup)
    {
        if (backup.FullIntervalSeconds is { } full)
            yield return $"--full-interval={Lifetime.Format(full)}";
        if (backup.IncrementalIntervalSeconds is { } incremental)
            yield return $"--incremental-interval={Lifetime.Format(incremental)}";
        if (backup.Verification is { Mode: BackupVerificationSpec.None })
            yield return "--verification-interval=0s";
        else if (backup.Verification?.IntervalSeconds is { } verification)
            yield return $"--verification-interval={Lifetime.Format(verification)}";
        // An agent of version 0.1.0 has no recovery window if it gets --keep-hourly alone.
        if (backup.Retention is { PitrDays: not null } or { Hourly: not null })
            yield return $"--pitr-retention-days={backup.Retention.PitrDays ?? BackupRetentionSpec.DefaultPitrDays}";
        if (backup.Retention?.Hourly is { } hourly)
            yield return $"--keep-hourly={hourly}";
        if (backup.Retention?.Daily is { } daily)
            yield return $"--keep-daily={daily}";
        if (backup.Retention?.Weekly is { } weekly)
            yield return $"--keep-weekly={weekly}";
        if (backup.Retention?.Minimum is { } minimum)
            yield return $"--keep-min={minimum}";
    }

    /// <summary>
    /// Returns the arguments with which the agent connects to its local member and the other members. The agent uses
    /// the local member's certificate. If authentication is enabled, it authenticates as a user that can only take
    /// backups.
    /// </summary>
    static IEnumerable<string> ConnectionArguments(StoreCluster cluster)
    {
        var spec = cluster.Spec;
        var host = $"$({Pod}).{Names.PeerService(cluster.Metadata.Name)}.{cluster.Metadata.NamespaceProperty}.svc";
        yield return $"--endpoints={ClientModes.Scheme(spec.Tls.Client.Mode)}://{host}:{Ports.Client}";
        // The certificates are needed even in Plaintext mode, because other members advertise https during a mode
        // change.
        var directory = MemberTls.DirectoryPath(TlsSide.Client);
        yield return $"--cacert={directory}/{CertificateSecret.CAEntry}";
        yield return $"--cert={directory}/{CertificateSecret.CertificateEntry}";
        yield return $"--key={directory}/{CertificateSecret.KeyEntry}";

        if (!spec.IsAuthRequested)
            yield break;
        var login = LoginOf(cluster);
        yield return login.UserFlag;
        yield return $"--password-file={LoginDirectory}/{login.Key}";
    }

    /// <summary>
    /// A shadow has only etcd's users, so its agents authenticate as root. The setup password does not change with
    /// etcd's root password, and is not valid for etcd.
    /// </summary>
    static (string UserFlag, string Secret, string Key) LoginOf(StoreCluster cluster) =>
        cluster.Spec.Shadow is null
            ? ($"--user={SystemUser.Agents.User}", SystemUser.Agents.SecretOf(cluster.Name()), SystemUser.Key)
            : (RootUser, SystemUser.Operator.SecretOf(cluster.Name()), SystemUser.SetupKey);
}
