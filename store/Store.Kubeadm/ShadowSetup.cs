using System.Net;
using Store.Cli.Connections;
using Store.Client;
using Store.Migrate;
using Store.Storage.Files;
using Store.Telemetry.Logging;

namespace Store.Kubeadm;

/// <summary>Starts or removes the shadow of a control plane node. It only reads from etcd and the API server.</summary>
sealed class ShadowSetup
{
    public const string Unchanged = "Nothing was changed";

    /// <summary>The space for the shadow's WAL and disk reserve.</summary>
    const long FixedBytes = 1L << 30;

    readonly NodeHost host;
    readonly StepReporter progress;
    readonly EtcdManifest etcd;
    readonly ShadowFiles files;

    public ShadowSetup(NodeHost host)
    {
        this.host = host;
        progress = host.Progress;
        etcd = host.ReadManifest();
        files = new(host.KubernetesDirectory);
    }

    /// <summary>Describes the node after <see cref="StartAsync"/> has failed.</summary>
    public string State { get; private set; } = Unchanged;

    /// <summary>Starts or reconfigures the shadow, and waits until it has a verified copy and a backup.</summary>
    public async Task StartAsync(ShadowRequest request)
    {
        progress.Step("preflight", "checking etcd, the kubelet, the ports, the disk space and the backups");
        if (await CheckAsync(request, ShadowPodBuilder.Build(etcd, request)) is [_, ..] problems)
            throw new MigrationException(string.Join("; ", problems));
        if (request.Agent?.KeyFile is { } key && !File.Exists(key))
        {
            BackupKeyFile.Generate(key);
            progress.Step("key", $"generated {key}; keep a copy outside the cluster, because a restore needs it");
        }
        WarnAboutBackups(request.Agent);
        var (previous, built) = (files.Pod, ShadowPodBuilder.Build(etcd, request));
        var isChanged = previous?.IsInstanceOf(built) is not true;
        var fallback = isChanged && previous is not null && await FollowsEtcdAsync(previous) ? previous : null;
        progress.Step(
            "start",
            isChanged ? $"starting the static pod {ShadowPod.Name}" : "the pod's settings are unchanged"
        );
        State = "etcd is unchanged, and the pod remains: run this command again, or `store kubeadm shadow remove`";
        var pod = isChanged || await NeedsRestartAsync(built) ? built.WithUniqueId() : previous!;
        files.Write(pod);
        try
        {
            await WaitUntilHealthyAsync(pod);
        }
        catch (MigrationException) when (fallback is not null)
        {
            files.Write(fallback);
            State = "The shadow returns to its previous settings; check it with `store kubeadm shadow status`";
            throw;
        }
        progress.Step("done", "the shadow follows etcd; try `store kubeadm shadow status` or `store console`");
    }

    /// <param name="directory">The shadow's directory, in case <c>kubeadm reset</c> has removed the pod.</param>
    public static async Task RemoveAsync(ShadowFiles files, string directory, StepReporter progress)
    {
        var pod = files.Pod;
        var data = pod?.DataDirectory ?? ShadowPod.DataDirectoryIn(directory);
        if (pod is null && !Directory.Exists(data))
        {
            progress.Step("done", "this node has no shadow");
            return;
        }
        progress.Step("stop", $"stopping the static pod {ShadowPod.Name}");
        files.Pause();
        await progress.WaitAsync("the shadow to exit", () => Task.FromResult(!ShadowFiles.IsRunningOn(data)));
        ShadowFiles.DeleteData(data);
        files.Remove();
        progress.Step(
            "done",
            $"deleted the pod and {data}{(pod?.HasAgent is true ? "; the backups and their key are kept" : "")}"
        );
    }

    async Task<List<string>> CheckAsync(ShadowRequest request, ShadowPod pod)
    {
        using var local = host.Connect(etcd);
        await progress.RetryAsync("etcd", local.RequireServingAsync, NodeContext.ResponseTimeout);
        if (await local.KindAsync() != ServerKind.Etcd)
            return ["this node already runs StoreCluster, which has history and undo without a shadow"];
        await progress.RetryAsync("the API server", host.ControlPlane.FindShadowsAsync, NodeContext.ResponseTimeout);
        string?[] problems =
        [
            Kubelet.CheckDirectory(host.FilesOf(etcd).Manifests),
            $"{pod.DataDirectory}/".StartsWith($"{etcd.HostDataDirectory}/", StringComparison.Ordinal)
                ? "the shadow would be lost together with etcd's data directory; specify another --data-dir"
                : null,
            files.Pod is { } current
                ? CheckChange(current, pod)
                : CheckDisk(request.Directory, (await local.StatusAsync()).DbSize),
            CheckPorts(request, files.Pod),
            request.Agent is { } agent ? await BackupKeyFile.CheckAsync(agent, progress.Stopping) : null,
        ];
        return [.. problems.OfType<string>()];
    }

    static string? CheckChange(ShadowPod current, ShadowPod requested) =>
        current.DataDirectory != requested.DataDirectory
            ? $"the shadow has its data in {Path.GetDirectoryName(current.DataDirectory)}; specify that as --data-dir"
        : current.HasAgent && !requested.HasAgent ? "the shadow takes backups; specify their --location again"
        : null;

    static string? CheckPorts(ShadowRequest request, ShadowPod? current)
    {
        List<IPEndPoint> needed = [];
        if (current is null)
            needed.AddRange(
                new(IPAddress.Loopback, new Uri(KubeadmShadow.ClientUrl).Port),
                new(IPAddress.Loopback, ShadowPod.PeerPort),
                new(ShadowHealth.Reachable(request.MetricsAddress), ShadowPod.MetricsPort)
            );
        if (request.Agent is not null && current?.HasAgent is not true)
            needed.Add(new(ShadowHealth.Reachable(request.MetricsAddress), ShadowPod.AgentPort));
        return needed.Find(address => TcpProbe.Accepts($"http://{address}")) is { } used
            ? $"the shadow needs port {used.Port}, which is in use; find the process with `ss -ltnp`"
            : null;
    }

    /// <summary>A second copy is needed while the shadow recovers from a gap, and a snapshot while it copies.</summary>
    static string? CheckDisk(string directory, long databaseBytes)
    {
        var existing = new DirectoryInfo(directory);
        while (!existing.Exists)
            existing = existing.Parent!;
        var (free, required) = (Volume.ForPath(existing.FullName).FreeBytes, 3 * databaseBytes + FixedBytes);
        return free >= required
            ? null
            : $"{existing} has {ByteSize.FormatBinary(free)} of free space, but the shadow needs"
                + $" {ByteSize.FormatBinary(required)}; specify a --data-dir on another disk";
    }

    void WarnAboutBackups(AgentSettings? agent)
    {
        if (agent is null)
            progress.Warn("without --location, the shadow takes no backups and keeps only one hour of history");
        else if (
            agent.Mounts.FirstOrDefault(mount => mount.IsWritable) is { Path: var location }
            && Volume.ForPath(location).IsSameAs(Volume.ForPath(etcd.HostDataDirectory))
        )
            progress.Warn($"{location} is on etcd's disk, so the backups can fill that disk and are lost with it");
    }

    /// <summary>A pod keeps the files that it has mounted, even if they have been deleted and created again.</summary>
    async Task<bool> NeedsRestartAsync(ShadowPod pod)
    {
        using var health = new ShadowHealth(pod);
        if (!(await health.DescribeBackupsAsync()).NeedsAction)
            return false;
        progress.Step("restart", "restarting the pod, because its backups fail");
        return true;
    }

    static async Task<bool> FollowsEtcdAsync(ShadowPod pod)
    {
        using var health = new ShadowHealth(pod);
        return (await health.DescribeLinkAsync()).IsHealthy;
    }

    async Task WaitUntilHealthyAsync(ShadowPod pod)
    {
        await progress.WaitAsync(
            $"the kubelet to start the pod (see the kubelet's log and {NodeContext.LogsOf(ShadowPod.Name)})",
            () => host.ControlPlane.IsRunningAsync(pod, etcd),
            NodeContext.PodTimeout
        );
        using var health = new ShadowHealth(pod);
        progress.Step("copy", "waiting for a verified copy of etcd");
        await WaitAsync("the shadow", health.DescribeLinkAsync);
        if (!pod.HasAgent)
            return;
        progress.Step("backup", "waiting for a backup");
        var now = DateTimeOffset.UtcNow;
        await WaitAsync("the agent", () => health.DescribeBackupsAsync(now));

        // A large database takes a long time to copy.
        Task WaitAsync(string subject, Func<Task<ShadowHealth.Finding>> describe) =>
            progress.WaitAsync(
                subject,
                async () =>
                {
                    await host.ControlPlane.IsRunningAsync(pod, etcd);
                    var (text, isHealthy, needsAction) = await describe();
                    return needsAction ? throw new MigrationException(text)
                        : isHealthy ? null
                        : text;
                },
                Timeout.InfiniteTimeSpan
            );
    }
}
