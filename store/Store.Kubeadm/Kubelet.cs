namespace Store.Kubeadm;

/// <summary>Finds out from the running kubelet where it reads its static pods.</summary>
static class Kubelet
{
    /// <summary>Returns the problem if the kubelet does not read this directory, or <c>null</c>.</summary>
    public static string? CheckDirectory(string manifests)
    {
        var kubelets = HostProcess
            .FindAll("kubelet")
            .Select(process => (Process: process, Path: StaticPodPath(process.Command, process.Root)))
            .ToList();
        if (kubelets.Exists(kubelet => kubelet.Path is { } path && kubelet.Process.Sees(manifests, path)))
            return null;
        return kubelets switch
        {
            [] => "no kubelet runs on this node; start it",
            [{ Path: { } other }, ..] =>
                $"the kubelet reads its static pods from {other}, not from {manifests}; set --kubernetes-dir to a"
                    + " directory in which `manifests` is the kubelet's directory or a link to it",
            _ => "the kubelet's flags and configuration files set no staticPodPath; check that it runs the etcd pod",
        };
    }

    /// <summary>Applies the kubelet's precedence: the flag, then the drop-in files, then the main file.</summary>
    /// <param name="root">The kubelet's root directory.</param>
    public static string? StaticPodPath(string[] command, string root)
    {
        if (Flag(command, "pod-manifest-path") is { } flag)
            return flag;
        var main = Flag(command, "config");
        IEnumerable<string> files = main is null ? [] : [Path.Join(root, main)];
        if (Flag(command, "config-dir") is { } dropIns)
            files = files.Concat(
                Directory
                    .GetFiles(Path.Join(root, dropIns), "*.conf", SearchOption.AllDirectories)
                    .Order(StringComparer.Ordinal)
            );
        var path = files.Select(file => Yaml.Parse(File.ReadAllText(file)).Text("staticPodPath")).OfType<string>();
        return path.LastOrDefault() is [_, ..] last ? Path.Combine(Path.GetDirectoryName(main) ?? "/", last) : null;
    }

    static string? Flag(string[] command, string name) =>
        command
            .Select(
                (word, index) =>
                    word.StartsWith($"--{name}=", StringComparison.Ordinal) ? word.Split('=', 2)[1]
                    : word == $"--{name}" ? command.ElementAtOrDefault(index + 1)
                    : null
            )
            .LastOrDefault(value => value is [_, ..]);
}
