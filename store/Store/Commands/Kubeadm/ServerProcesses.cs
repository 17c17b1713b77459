using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;

namespace Store.Commands.Kubeadm;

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
                !servers.Exists(IsRunning) || !await IsListeningAsync(new(node.Self.ClientUrl))
            );
        await KillAsync(pod, node);
    }

    /// <summary>Makes the pod idle and kills its server immediately.</summary>
    public static async Task KillAsync(string pod, NodeContext node)
    {
        var servers = Find(pod, node.Old);
        node.Files.Idle(pod, node.Plan);
        servers.ForEach(Kill);
        await Uninterruptible(node)
            .WaitAsync($"the {pod} pod's server to exit", () => Task.FromResult(!servers.Exists(IsRunning)));
    }

    public static bool IsOnlyEtcdPodRunning(EtcdManifest member) =>
        Find(NodeFiles.EtcdPod, member) is not [] && Find(TemporaryPod.BridgeName, member) is [];

    /// <summary>Defers Ctrl-C, so that it does not leave the node without a server.</summary>
    static StepReporter Uninterruptible(NodeContext node) => node.Progress.CanceledBy(CancellationToken.None);

    /// <summary>Returns the IDs of the processes that run the member in the etcd pod or in the bridge pod.</summary>
    static List<int> Find(string pod, EtcdManifest member) =>
        [
            .. from directory in Directory.EnumerateDirectories("/proc")
            let id = int.TryParse(Path.GetFileName(directory), CultureInfo.InvariantCulture, out var number)
                ? number
                : 0
            let command = id == 0 ? [] : Read(id, "cmdline")
            where command is [var program, ..] && Path.GetFileName(program) == "etcd"
            where command.Contains($"--data-dir={member.DataDirectory}")
            where
                Read(id, "environ").Contains($"{TemporaryPod.BridgeVariable}=true") == (pod == TemporaryPod.BridgeName)
            select id,
        ];

    /// <summary>A process holds its ports and file locks until its last thread has exited.</summary>
    static bool IsRunning(int id)
    {
        try
        {
            return Read(id, "cmdline") is not [] || Directory.GetDirectories($"/proc/{id}/task").Length > 1;
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>Reads a list from /proc. The list is empty once the process has exited.</summary>
    static string[] Read(int id, string file)
    {
        try
        {
            return File.ReadAllText($"/proc/{id}/{file}").Split('\0', StringSplitOptions.RemoveEmptyEntries);
        }
        catch (IOException)
        {
            return [];
        }
    }

    static void Kill(int id)
    {
        try
        {
            using var process = Process.GetProcessById(id);
            process.Kill();
        }
        catch (ArgumentException)
        {
            // The process has already exited.
        }
    }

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
