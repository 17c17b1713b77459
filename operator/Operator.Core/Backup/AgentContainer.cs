using k8s.Models;
using Operator.Api;
using Operator.Core.Auth;
using Operator.Core.Model;
using Operator.Core.Tls;
using Operator.Core.Workload;

namespace Operator.Core.Backup;

/// <summary>The backup agent beside a member's store, from the same image and without a Kubernetes token. It has no
/// readiness of its own: a member serves whatever becomes of its backups.</summary>
public static class AgentContainer
{
    const string Pod = "POD_NAME",
        Login = "backup-login",
        LoginFolder = "/etc/store/backup-login";

    /// <summary>The volume in which backups are prepared. It is an emptyDir although kubectl drain then needs a flag:
    /// on the data volume, up to four times the size of the store could fill the member's disk.</summary>
    const string Scratch = "backup-scratch";

    internal static void AddTo(PodBuilder pod)
    {
        var cluster = pod.Cluster;
        if (cluster.Spec.Backup is not { } backup)
            return;
        var (mounts, scratchBytes) = (MountsOf(backup), ScratchBytes(cluster.Spec));
        var agent = pod.NewContainer(ContainerNames.Agent, "agent");
        agent.Args =
        [
            $"--location={mounts.Location}",
            .. mounts.Arguments(),
            .. Schedule(backup),
            .. Member(cluster),
            "--scratch-dir=/scratch",
            $"--scratch-limit={scratchBytes}",
            $"--listen-metrics-urls=http://0.0.0.0:{Ports.Agent}",
            $"--listen-control-urls=https://0.0.0.0:{Ports.AgentControl}",
        ];
        // The member's host name is built from this variable, so that all members have the same template.
        agent.Env = [FieldVariable.Of(Pod, "metadata.name")];
        agent.Ports =
        [
            Ports.OfContainer("backup", Ports.Agent),
            Ports.OfContainer("backup-control", Ports.AgentControl),
        ];
        agent.Resources = ContainerResources.Agent(cluster.Spec);
        agent.LivenessProbe = MemberStatefulSet.Probe(
            "/health",
            delaySeconds: 10,
            periodSeconds: 10,
            failureThreshold: 6,
            port: "backup"
        );
        agent.VolumeMounts = [new V1VolumeMount { Name = Scratch, MountPath = "/scratch" }, .. mounts.Mounts()];
        // The agent uses at most half of the limit. Beyond the limit the kubelet evicts the pod, and so the member.
        var scratch = new V1EmptyDirVolumeSource { SizeLimit = new($"{2 * scratchBytes}") };
        pod.AddVolumes([new V1Volume { Name = Scratch, EmptyDir = scratch }, .. mounts.Volumes()]);
        if (cluster.Spec.WantsAuth)
        {
            // The Secret appears once authentication is enabled, and the agent waits for it.
            pod.AddVolumes(BackupMounts.Secret(Login, SystemUser.Agents.SecretOf(cluster.Name()), SystemUser.Key));
            agent.VolumeMounts.Add(PodVolumes.ReadOnly(Login, LoginFolder));
        }

        agent.VolumeMounts.Add(MemberTls.Mount(TlsSide.Client));
        pod.Spec.Containers.Add(agent);
        pod.Annotations["cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes"] = Scratch;
    }

    /// <summary>
    /// Where its agent was told to keep backups, written as agents write it; null where its pod does not say. The
    /// agent's own word is not taken: once somebody has taken it over, it may name any other location.
    /// </summary>
    public static string? LocationOf(V1Pod pod)
    {
        const string flag = "--location=";
        var location = pod
            .Spec?.Containers?.FirstOrDefault(container => container.Name == ContainerNames.Agent)
            ?.Args?.FirstOrDefault(argument => argument.StartsWith(flag, StringComparison.Ordinal))
            ?[flag.Length..];
        // A bucket without a prefix.
        return location?.Split("://") is [_, var bucket] && !bucket.Contains('/') ? $"{location}/" : location;
    }

    /// <summary>Where nothing is said of it, twice what unfinished backups and drills of a store at its quota
    /// need.</summary>
    static long ScratchBytes(StoreClusterSpec spec) =>
        (long)
            Math.Min(
                spec.Backup!.ScratchSize?.ToResourceQuantity().ToDecimal()
                    ?? 8 * spec.Server?.Quota?.ToResourceQuantity().ToDecimal()
                    ?? 16L << 30,
                long.MaxValue / 2
            );

    /// <summary>What an agent said, for people.</summary>
    internal static string Words(BackupSpec backup, AgentFailure failure) =>
        PodVolumes.NameSecrets(failure.Message, MountsOf(backup).Mounts(), MountsOf(backup).Volumes());

    static BackupMounts MountsOf(BackupSpec backup) => new("backup", backup.Target, backup.EncryptionKeySecret);

    static IEnumerable<string> Schedule(BackupSpec backup)
    {
        if (backup.FullIntervalSeconds is { } full)
            yield return $"--full-interval={Lifetime.Words(full)}";
        if (backup.DeltaIntervalSeconds is { } delta)
            yield return $"--delta-interval={Lifetime.Words(delta)}";
        if (backup.Drill is { Mode: BackupDrillSpec.None })
            yield return "--drill-interval=0s";
        else if (backup.Drill?.IntervalSeconds is { } drill)
            yield return $"--drill-interval={Lifetime.Words(drill)}";
        if (backup.Retention?.EveryMomentDays is { } days)
            yield return $"--keep-every-moment-days={days}";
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
    /// How it reaches the store beside it, and the other members: with the member's own certificate, and a login that
    /// can only back up where users are asked who they are.
    /// </summary>
    static IEnumerable<string> Member(StoreCluster cluster)
    {
        var spec = cluster.Spec;
        var host = $"$({Pod}).{Names.PeerService(cluster.Metadata.Name)}.{cluster.Metadata.NamespaceProperty}.svc";
        yield return $"--endpoint={ClientModes.Scheme(spec.Tls.Client.Mode)}://{host}:{Ports.Client}";
        // Also in Plaintext: during a change of mode, other members advertise https.
        var folder = MemberTls.Folder(TlsSide.Client);
        yield return $"--cacert={folder}/{CertificateSecret.AuthorityEntry}";
        yield return $"--cert={folder}/{CertificateSecret.CertificateEntry}";
        yield return $"--key={folder}/{CertificateSecret.KeyEntry}";

        if (!spec.WantsAuth)
            yield break;
        yield return $"--user={SystemUser.Agents.User}";
        yield return $"--password-file={LoginFolder}/{SystemUser.Key}";
    }
}
