using System.Net.Sockets;

namespace Store.Kubeadm;

/// <summary>Stops the server of a static pod without waiting for its grace period.</summary>
static class ServerProcesses
{
    /// <summary>
    /// Makes the pod idle and returns when its server has exited. etcd waits several seconds for open watches
    /// when it shuts down, so the server is killed as soon as it has closed its client port. The closed port also shows
    /// that the kubelet is terminating the pod and will not restart it. Both servers are crash-safe.
    /// </summary>
    public static async Task StopAsync(string pod, NodeContext node)
    {
        var servers = Find(pod, node.Old);
        node.Files.Idle(pod, node.Plan);
        await Uninterruptible(node)
            .WaitAsync($"the kubelet to stop the {pod} pod", async () =>
                !servers.Exists(server => server.IsRunning) || !await IsListeningAsync(new(node.Self.ClientUrl))
            );
        await KillAsync(pod, node);
    }

    /// <summary>Makes the pod idle and kills its server immediately.</summary>
    public static async Task KillAsync(string pod, NodeContext node)
    {
        var servers = Find(pod, node.Old);
        node.Files.Idle(pod, node.Plan);
        servers.ForEach(server => server.Kill());
        await Uninterruptible(node)
            .WaitAsync($"the {pod} pod's server to exit", () =>
                Task.FromResult(!servers.Exists(server => server.IsRunning))
            );
    }

    public static bool IsOnlyEtcdPodRunning(EtcdManifest member) =>
        Find(NodeFiles.EtcdPod, member) is not [] && Find(TemporaryPod.BridgeName, member) is [];

    /// <summary>Returns whether the etcd pod's running server uses the directory that the manifest names.</summary>
    public static bool IsRunningOn(EtcdManifest member) =>
        Find(NodeFiles.EtcdPod, member).Exists(server => server.Sees(member.HostDataDirectory, member.DataDirectory));

    /// <summary>Defers Ctrl-C, so that it does not leave the node without a server.</summary>
    static StepReporter Uninterruptible(NodeContext node) => node.Progress.CanceledBy(CancellationToken.None);

    /// <summary>Returns the processes that run the member in the etcd pod or in the bridge pod.</summary>
    static List<HostProcess> Find(string pod, EtcdManifest member) =>
        [
            .. from process in HostProcess.FindAll("etcd")
            where EtcdManifest.Normalize(process.Command).Contains($"--data-dir={member.DataDirectory}")
            where
                process.Environment.Contains($"{TemporaryPod.BridgeVariable}=true") == (pod == TemporaryPod.BridgeName)
            select process,
        ];

    static async Task<bool> IsListeningAsync(Uri url)
    {
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync(url.DnsSafeHost, url.Port, CancellationToken.None);
            return true;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode != SocketError.ConnectionRefused;
        }
    }
}
