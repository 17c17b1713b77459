using System.Globalization;
using k8s.Models;

namespace Operator.Core;

/// <summary>The backup agent beside a member's store, from the same image and without a Kubernetes token. It has no
/// readiness of its own: a member serves whatever becomes of its backups.</summary>
public static class AgentContainer
{
    public const string Name = "backup-agent";

    const string Pod = "POD_NAME",
        Login = "backup-login",
        LoginFolder = "/etc/store/backup-login";

    /// <summary>The volume in which backups are prepared. It is an emptyDir although kubectl drain then needs a flag:
    /// on the data volume, up to four times the size of the store could fill the member's disk.</summary>
    internal const string Scratch = "backup-scratch";

    /// <summary>Null without spec.backup.</summary>
    internal static V1Container? Build(StoreCluster cluster, string image)
    {
        if (cluster.Spec.Backup is not { } backup)
            return null;
        var mounts = MountsOf(backup);
        return new V1Container
        {
            Name = Name,
            Image = image,
            ImagePullPolicy = cluster.Spec.ImagePullPolicy,
            Command = ["/app/store", "agent"],
            Args =
            [
                $"--location={mounts.Location}",
                .. mounts.Arguments(),
                .. Schedule(backup),
                .. Member(cluster),
                "--scratch-dir=/scratch",
                string.Create(CultureInfo.InvariantCulture, $"--scratch-limit={ScratchBytes(cluster.Spec)}"),
                $"--listen-metrics-urls=http://0.0.0.0:{Ports.Agent}",
                $"--listen-control-urls=https://0.0.0.0:{Ports.AgentControl}",
            ],
            // Its member by the name that certificates have, written so that all members have the same template.
            Env = [FieldVariable.Of(Pod, "metadata.name")],
            TerminationMessagePolicy = "FallbackToLogsOnError",
            Ports = [Ports.OfContainer("backup", Ports.Agent), Ports.OfContainer("backup-control", Ports.AgentControl)],
            Resources = ContainerResources.Agent(cluster.Spec),
            LivenessProbe = new V1Probe
            {
                HttpGet = new V1HTTPGetAction
                {
                    Path = "/health",
                    Port = "backup",
                    Scheme = "HTTP",
                },
                InitialDelaySeconds = 10,
                PeriodSeconds = 10,
                FailureThreshold = 6,
                TimeoutSeconds = 5,
            },
            SecurityContext = MemberStatefulSet.Restricted(),
            VolumeMounts =
            [
                new V1VolumeMount { Name = Scratch, MountPath = "/scratch" },
                .. mounts.Mounts(),
                .. cluster.Spec.WantsAuth
                    ?
                    [
                        new V1VolumeMount
                        {
                            Name = Login,
                            MountPath = LoginFolder,
                            ReadOnlyProperty = true,
                        },
                    ]
                    : Array.Empty<V1VolumeMount>(),
                MemberTls.Mount(TlsSide.Client),
            ],
        };
    }

    internal static IEnumerable<V1Volume> Volumes(StoreCluster cluster)
    {
        if (cluster.Spec.Backup is not { } backup)
            yield break;
        yield return new V1Volume
        {
            Name = Scratch,
            // The agent keeps to half of it by itself, and a backup that needs more fails. Beyond this the kubelet ends
            // the pod, and the member with it.
            EmptyDir = new V1EmptyDirVolumeSource
            {
                SizeLimit = new((2 * ScratchBytes(cluster.Spec)).ToString(CultureInfo.InvariantCulture)),
            },
        };
        foreach (var volume in MountsOf(backup).Volumes())
            yield return volume;
        // It comes once authentication is on, and is waited for.
        if (cluster.Spec.WantsAuth)
            yield return BackupMounts.Secret(Login, SystemUser.Agents.SecretOf(cluster.Metadata.Name), SystemUser.Key);
    }

    /// <summary>
    /// Where its agent was told to keep backups, written as agents write it; null where its pod does not say. The
    /// agent's own word is not taken: once somebody has taken it over, it may name any other location.
    /// </summary>
    public static string? LocationOf(V1Pod pod)
    {
        const string flag = "--location=";
        var location = pod
            .Spec?.Containers?.FirstOrDefault(container => container.Name == Name)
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
        BackupMounts.NameSecrets(failure.Message, MountsOf(backup).Mounts(), MountsOf(backup).Volumes());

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
