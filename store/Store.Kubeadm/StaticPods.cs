using YamlDotNet.RepresentationModel;

namespace Store.Kubeadm;

/// <summary>The files in the kubelet's static pod directory, except for those that a migration writes.</summary>
sealed class StaticPods
{
    static readonly string[] OwnFiles =
    [
        $"{NodeFiles.EtcdPod}.yaml",
        $"{TemporaryPod.BridgeName}.yaml",
        $"{TemporaryPod.RestoreName}.yaml",
    ];

    /// <summary>The kubelet does not load a larger file.</summary>
    const long MaxFileBytes = 10 << 20;

    readonly List<(string Path, YamlMappingNode? Pod)> files;

    /// <summary>Like the kubelet, reads files with any extension, but no hidden files or subdirectories.</summary>
    public StaticPods(string directory) =>
        files = [
            .. from path in Directory.GetFiles(directory).Order(StringComparer.Ordinal)
            let name = Path.GetFileName(path)
            where !name.StartsWith('.') && !OwnFiles.Contains(name)
            where
                (File.ResolveLinkTarget(path, returnFinalTarget: true) ?? new FileInfo(path))
                    is FileInfo { Exists: true, Length: > 0 and <= MaxFileBytes }
            select (path, Yaml.Parse(File.ReadAllText(path))),
        ];

    public IEnumerable<string> BackupAgents =>
        from file in files
        where
            CommandsOf(file.Pod)
                .Any(command => command is [var program, "agent", ..] && Path.GetFileName(program) == "store")
        select file.Path;

    /// <summary>
    /// Returns the files from which the kubelet may start the member. They include any file that cannot be parsed,
    /// because the kubelet's parser accepts more than this program's.
    /// </summary>
    public IReadOnlyList<string> CopiesOf(EtcdManifest member) =>
        [
            .. from file in files
            where
                file.Pod is null
                || file.Pod.Text("metadata", "name") == NodeFiles.EtcdPod
                    && file.Pod.Text("metadata", "namespace") == "kube-system"
                || CommandsOf(file.Pod)
                    .Any(command =>
                        command.Contains($"--initial-advertise-peer-urls={member.Flag("initial-advertise-peer-urls")}")
                    )
            select file.Path,
        ];

    /// <summary>Returns the problem if another file may start the member, or <c>null</c>.</summary>
    /// <param name="isManifestCurrent">
    /// Whether the etcd manifest is known to name the current data. Otherwise, removing a copy could make the kubelet
    /// start the member on stale data.
    /// </param>
    public string? Check(EtcdManifest member, bool isManifestCurrent)
    {
        var copies = string.Join(", ", CopiesOf(member));
        if (isManifestCurrent)
            return copies is ""
                ? null
                : $"the kubelet may also start etcd from {copies}; move every such file out of its directory";
        return $"no running etcd process uses {member.HostDataDirectory}, which etcd.yaml names, so that directory may"
            + " be stale; edit etcd.yaml to match the data directory and the mounts of the running container"
            + (copies is "" ? "" : $", which may come from {copies}, before you remove any file");
    }

    static IEnumerable<string[]> CommandsOf(YamlMappingNode? pod) =>
        pod.Items("spec", "containers").Select(EtcdManifest.CommandOf);
}
