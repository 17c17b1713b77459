using System.Net;
using System.Text.Json.Nodes;
using Store.Agent;
using Store.Cli.Connections;
using Store.Commands.Migrate;
using Store.Commands.Recover;
using Store.Protocol.Replication;
using Store.Storage.Files;
using Store.Telemetry.Logging;

namespace Store.Commands.Kubeadm;

/// <summary>Starts or removes the shadow of a control plane node. It only reads from etcd and the API server.</summary>
sealed class ShadowSetup
{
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

    /// <summary>Whether <see cref="StartAsync"/> has changed the node.</summary>
    public bool HasStarted { get; private set; }

    /// <summary>Starts or reconfigures the shadow, and waits until it has a verified copy and a backup.</summary>
    /// <param name="prepare">Creates the agent's files once the checks have passed.</param>
    public async Task StartAsync(ShadowRequest request, Action prepare)
    {
        progress.Step("preflight", "checking etcd, the kubelet, the ports and the disk space");
        var pod = ShadowPod.Create(etcd, request);
        if (await CheckAsync(request, pod) is [_, ..] problems)
            throw new MigrationException(string.Join("; ", problems));
        prepare();
        WarnAboutBackups(request.Agent);
        progress.Step("start", $"starting the static pod {ShadowPod.Name}");
        HasStarted = true;
        files.Write(pod);
        await progress.WaitAsync(
            $"the kubelet to start the pod (see the kubelet's log and {NodeContext.LogsOf(ShadowPod.Name)})",
            () => host.ControlPlane.IsRunningAsync(pod, etcd),
            NodeContext.PodTimeout
        );
        progress.Step("copy", "copying etcd, and comparing all keys with it");
        using var shadow = new Datastore(host.Credentials(etcd, KubeadmShadow.ClientUrl));
        await progress.WaitAsync("the copy", () => FindObstacleAsync(shadow, pod), Timeout.InfiniteTimeSpan);
        if (request.Agent is not null)
            await WaitForBackupAsync(request.MetricsAddress, pod);
        progress.Step(
            "done",
            "the shadow follows etcd; try `store standby status`, `store history` or `store console`"
        );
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
                new(Reachable(request.MetricsAddress), ShadowPod.MetricsPort)
            );
        if (request.Agent is not null && current?.HasAgent is not true)
            needed.Add(new(Reachable(request.MetricsAddress), ShadowPod.AgentPort));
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

    async Task<string?> FindObstacleAsync(Datastore shadow, ShadowPod pod)
    {
        await host.ControlPlane.IsRunningAsync(pod, etcd);
        return await shadow.LinkAsync() switch
        {
            null => "the shadow is starting",
            { Link.Divergence: { } problem } => throw new MigrationException(problem.Message),
            { Progress.Problem: { Reason: ProblemReason.SourceUnreachable or ProblemReason.SourceNotReady } delay } =>
                delay.Message,
            { Progress.Problem: { } problem } => throw new MigrationException(problem.Message),
            { Progress: { TotalBytes: > 0 } copy } => $"{ByteSize.FormatBinary(copy.CopiedBytes)} copied",
            { Link.Verification: null } => "the keys are being compared",
            _ => null,
        };
    }

    async Task WaitForBackupAsync(IPAddress address, ShadowPod pod)
    {
        progress.Step("backup", "waiting for the first backup");
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var url = new Uri($"http://{new IPEndPoint(Reachable(address), ShadowPod.AgentPort)}/status");
        await progress.WaitAsync(
            "the backup",
            async () =>
            {
                await host.ControlPlane.IsRunningAsync(pod, etcd);
                var status = await ReadAsync(http, url);
                if (status["recoverableTo"] is not null)
                    return true;
                // The member rejects the agent until it has its copy.
                return
                    status["lastFailure"] is { } failure && (string?)failure["failure"] != nameof(BackupFailure.Member)
                    ? throw new MigrationException($"the backup failed: {failure["message"]}")
                    : false;
            },
            Timeout.InfiniteTimeSpan
        );
    }

    async Task<JsonNode> ReadAsync(HttpClient http, Uri url)
    {
        try
        {
            return JsonNode.Parse(await http.GetStringAsync(url, progress.Stopping))!;
        }
        catch (HttpRequestException e)
        {
            throw new RequestFailedException($"the agent does not respond: {e.Message}");
        }
    }

    static IPAddress Reachable(IPAddress listening) =>
        listening.Equals(IPAddress.Any) ? IPAddress.Loopback
        : listening.Equals(IPAddress.IPv6Any) ? IPAddress.IPv6Loopback
        : listening;
}
