using System.Text;
using Store.Storage.Files;

namespace Store.Kubeadm;

/// <summary>
/// Changes the files of a node's shadow. Every change can be repeated after a crash.
/// <code>
///   KUBERNETES-DIR/
///     manifests/store-shadow.yaml    the pod, while it runs
///     store-shadow.paused.yaml       the pod, while a migration continues its data
/// </code>
/// </summary>
sealed class ShadowFiles(string kubernetesDirectory)
{
    readonly string running = NodeFiles.ManifestPath(kubernetesDirectory, ShadowPod.Name);
    readonly string paused = Path.Combine(kubernetesDirectory, $"{ShadowPod.Name}.paused.yaml");

    /// <summary>The node's shadow, or <c>null</c> if it has none.</summary>
    public ShadowPod? Pod => Read(running) ?? Read(paused);

    /// <summary>Returns whether the shadow's member has not exited yet.</summary>
    public static bool IsRunningOn(string dataDirectory) =>
        HostProcess.FindAll("store").Any(process => process.Command.Contains($"--data-dir={dataDirectory}"));

    public static void DeleteData(string dataDirectory)
    {
        if (Directory.Exists(dataDirectory))
            Directory.Delete(dataDirectory, recursive: true);
        var parent = new DirectoryInfo(Path.GetDirectoryName(dataDirectory)!);
        if (parent.Exists && parent.Name == ShadowPod.Name && !parent.EnumerateFileSystemInfos().Any())
            TryDelete(parent);
    }

    public void Write(ShadowPod pod)
    {
        Disk.CreateDirectory(pod.DataDirectory);
        NodeFiles.WriteManifest(kubernetesDirectory, ShadowPod.Name, pod.Text);
        NodeFiles.RemoveFile(paused);
    }

    /// <summary>Makes the kubelet stop the shadow.</summary>
    public void Pause()
    {
        if (Read(running) is not { } pod)
            return;
        Disk.WriteAtomically(paused, Encoding.UTF8.GetBytes(pod.Text));
        NodeFiles.RemoveFile(running);
    }

    public void Resume()
    {
        if (Read(paused) is { } pod)
            Write(pod);
    }

    /// <summary>Deletes a paused shadow and its data.</summary>
    public void Remove()
    {
        if (Read(paused) is { } pod)
            DeleteData(pod.DataDirectory);
        NodeFiles.RemoveFile(paused);
    }

    /// <summary>Replaces a paused shadow with the pod that backs up the member. Returns whether there is one.</summary>
    public bool Retire(EtcdManifest member)
    {
        var agent = Read(paused)?.AgentPodFor(member);
        if (agent is not null)
            NodeFiles.WriteManifest(kubernetesDirectory, ShadowPod.AgentPodName, agent);
        Remove();
        return agent is not null;
    }

    static ShadowPod? Read(string path) => File.Exists(path) ? new(File.ReadAllText(path)) : null;

    static void TryDelete(DirectoryInfo directory)
    {
        try
        {
            directory.Delete();
        }
        catch (IOException)
        {
            // The directory is a mount point.
        }
    }
}
