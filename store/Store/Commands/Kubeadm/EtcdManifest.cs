using System.Globalization;
using Store.Commands.Migrate;
using YamlDotNet.RepresentationModel;

namespace Store.Commands.Kubeadm;

/// <summary>The static pod manifest that kubeadm wrote for the local etcd member.</summary>
sealed class EtcdManifest
{
    static readonly Version FirstWithFeatureGates = new(3, 6, 0);

    /// <summary>The flags that kubeadm writes differently for etcd 3.5 and for later versions, as prefixes.</summary>
    static readonly (string Before, string After)[] RenamedFlags =
    [
        ("--experimental-initial-corrupt-check=", "--feature-gates=InitialCorruptCheck="),
        ("--experimental-watch-progress-notify-interval=", "--watch-progress-notify-interval="),
    ];

    /// <exception cref="MigrationException">The manifest cannot be migrated.</exception>
    public EtcdManifest(string text)
    {
        Text = text;
        var (pod, container) = Edit();
        Image = container.Text("image") ?? throw Unsupported("has no image");
        Command = [.. container.Items("command").Concat(container.Items("args")).Select(word => word.Text() ?? "")];
        if (Command is not [var program, ..] || Path.GetFileName(program) != "etcd")
            throw Unsupported("does not run the etcd command directly");
        if (Array.Find(["config-file", "wal-dir"], name => Flag(name) is not null) is { } unsupported)
            throw Unsupported($"uses --{unsupported}");
        Name = Required("name");
        DataDirectory = Required("data-dir");
        PeerUrl = Required("initial-advertise-peer-urls").Split(',')[0];
        ClientUrl = Required("advertise-client-urls").Split(',')[0];
        var volume = container.Items("volumeMounts").FirstOrDefault(mount => mount.Text("mountPath") == DataDirectory);
        var source = pod.Items("spec", "volumes").FirstOrDefault(one => one.Text("name") == volume.Text("name"));
        if (source.Text("hostPath", "path") != DataDirectory)
            throw Unsupported($"does not mount the host's {DataDirectory} at the same path");
    }

    public string Text { get; }
    public string Image { get; }

    /// <summary>The program, followed by its flags.</summary>
    public IReadOnlyList<string> Command { get; }
    public string Name { get; }
    public string DataDirectory { get; }
    public string PeerUrl { get; }
    public string ClientUrl { get; }

    /// <summary>The database size, in bytes, above which etcd rejects writes.</summary>
    public long EtcdQuota =>
        long.TryParse(Flag("quota-backend-bytes"), CultureInfo.InvariantCulture, out var bytes) && bytes != 0
            ? (bytes < 0 ? long.MaxValue : bytes)
            : 2L << 30;

    /// <summary>Returns the value of a flag, or <c>null</c> if it is not set. The last occurrence wins.</summary>
    public string? Flag(string name) =>
        Command.LastOrDefault(word => word.StartsWith($"--{name}=", StringComparison.Ordinal))?.Split('=', 2)[1];

    /// <summary>Returns the manifest as kubeadm would write it for another image.</summary>
    public EtcdManifest WithImage(ServerImage image)
    {
        var (pod, container) = Edit();
        var isCurrent = image.GetVersion() >= FirstWithFeatureGates;
        container.Children["image"] = image.ToString();
        SetCommand(container, Command.Select(word => RenamedFlags.Aggregate(word, Rename)));
        return new(Yaml.Format(pod));

        string Rename(string word, (string Before, string After) flag)
        {
            var (from, to) = isCurrent ? flag : (flag.After, flag.Before);
            // A list of several feature gates has no equivalent single flag. The preflight check reports it.
            return word.StartsWith(from, StringComparison.Ordinal) && !word.Contains(',')
                ? to + word[from.Length..]
                : word;
        }
    }

    public EtcdManifest WithAnnotation(string name, string value)
    {
        var (pod, _) = Edit();
        var metadata = (YamlMappingNode)pod["metadata"];
        var annotations = metadata.Find("annotations") as YamlMappingNode ?? [];
        annotations.Children[name] = Yaml.Quoted(value);
        metadata.Children["annotations"] = annotations;
        return new(Yaml.Format(pod));
    }

    /// <summary>Returns the manifest of a member that joins a running cluster.</summary>
    /// <param name="members">All members, including this one.</param>
    public EtcdManifest Joining(IEnumerable<ControlPlaneNode> members)
    {
        var (pod, container) = Edit();
        var list = members.Select(member => $"{member.Name}={member.PeerUrl}").Order(StringComparer.Ordinal);
        SetCommand(
            container,
            [
                .. Command.Where(word => word.Split('=')[0] is not ("--initial-cluster" or "--initial-cluster-state")),
                $"--initial-cluster={string.Join(',', list)}",
                "--initial-cluster-state=existing",
            ]
        );
        return new(Yaml.Format(pod));
    }

    /// <summary>Returns a mutable copy of the pod, and its etcd container.</summary>
    public (YamlMappingNode Pod, YamlMappingNode Container) Edit() =>
        Yaml.Parse(Text) is { } pod
        && pod.Items("spec", "containers").FirstOrDefault(one => one.Text("name") == "etcd")
            is YamlMappingNode container
            ? (pod, container)
            : throw Unsupported("is not a pod with a container named etcd");

    public static void SetCommand(YamlMappingNode container, IEnumerable<string> command)
    {
        container.Children["command"] = new YamlSequenceNode(command.Select(word => new YamlScalarNode(word)));
        container.Children.Remove("args");
    }

    string Required(string flag) => Flag(flag) ?? throw Unsupported($"does not set --{flag}");

    static MigrationException Unsupported(string problem) =>
        new($"the etcd manifest {problem}; restore kubeadm's manifest, or migrate with `store migrate` instead");
}
