using System.Globalization;
using Store.Client;
using Store.Migrate;
using YamlDotNet.RepresentationModel;

namespace Store.Kubeadm;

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
        var (_, container) = Edit();
        Image = container.Text("image") ?? throw Unsupported("has no image", "set the image that the member runs");
        Command = CommandOf(container);
        if (Command is not [var program, ..] || Path.GetFileName(program) != "etcd")
            throw Unsupported("does not run the etcd command directly", "run etcd with its current flags");
        if (Flag("config-file") is not null)
            throw Unsupported("uses --config-file", "replace it with flags that have the same values");
        // Without the flag, the member would start without its WAL.
        if (Flag("wal-dir") is not null)
            throw Unsupported("uses --wal-dir", "keep the flag, and migrate with `store migrate` instead");
        Name = Required("name");
        DataDirectory = Required("data-dir");
        PeerUrl = Required("initial-advertise-peer-urls").Split(',')[0];
        ClientUrl = Required("advertise-client-urls").Split(',')[0];
        HostDataDirectory = HostPathOf(DataDirectory)
            ?? throw Unsupported(
                $"does not keep {DataDirectory} on a hostPath volume",
                "do not edit it, because the data may exist only in the pod; migrate with `store migrate` instead"
            );
    }

    public string Text { get; }
    public string Image { get; }

    /// <summary>The program, followed by its flags, each with its value in one word.</summary>
    public IReadOnlyList<string> Command { get; }
    public string Name { get; }

    /// <summary>The data directory as the container sees it.</summary>
    public string DataDirectory { get; }

    /// <summary>The data directory on the node. Many restore procedures change only this path.</summary>
    public string HostDataDirectory { get; }
    public string PeerUrl { get; }
    public string ClientUrl { get; }

    public ControlPlaneNode Node => new(Name, PeerUrl, ClientUrl);

    /// <summary>The nodes that were members when this one joined.</summary>
    public IEnumerable<ControlPlaneNode> InitialNodes =>
        from member in (Flag("initial-cluster") ?? "").Split(',')
        let parts = member.Split('=', 2)
        where parts.Length == 2 && Uri.IsWellFormedUriString(parts[1], UriKind.Absolute)
        select NodeAt(parts[0], parts[1]);

    /// <summary>The database size, in bytes, above which etcd rejects writes.</summary>
    public long EtcdQuota =>
        long.TryParse(Flag("quota-backend-bytes"), CultureInfo.InvariantCulture, out var bytes) && bytes != 0
            ? (bytes < 0 ? long.MaxValue : bytes)
            : 2L << 30;

    /// <summary>The node's paths of kubeadm's CA and health check certificate, or <c>null</c> without TLS.</summary>
    public (string CA, string Certificate, string Key)? ClientFiles =>
        HostFile("trusted-ca-file") is { } trusted
        && Path.Combine(Path.GetDirectoryName(trusted)!, "healthcheck-client") is var client
            ? (trusted, $"{client}.crt", $"{client}.key")
            : null;

    /// <summary>Adds the <see cref="ClientFiles"/> that the options do not specify.</summary>
    public MemberOptions WithClientFiles(MemberOptions options) =>
        ClientFiles is var (ca, certificate, key)
            ? options with
            {
                CAFile = options.CAFile ?? ca,
                CertFile = options.CertFile ?? certificate,
                KeyFile = options.KeyFile ?? key,
            }
            : options;

    /// <summary>Returns the value of a flag, or <c>null</c> if it is not set. The last occurrence wins.</summary>
    public string? Flag(string name) =>
        Command.LastOrDefault(word => word.StartsWith($"--{name}=", StringComparison.Ordinal))?.Split('=', 2)[1];

    /// <summary>Returns the node's path of the file that a flag names, or <c>null</c> if the flag is not set.</summary>
    public string? HostFile(string flag) => Flag(flag) is { } path ? HostPathOf(path) ?? path : null;

    /// <summary>Describes another node. kubeadm uses the peer address for clients, with a common port.</summary>
    public ControlPlaneNode NodeAt(string name, string peerUrl) =>
        new(
            name,
            peerUrl,
            new UriBuilder(ClientUrl) { Host = new Uri(peerUrl).Host }.Uri.GetLeftPart(UriPartial.Authority)
        );

    /// <summary>Returns the manifest's image, which must differ from the requested one.</summary>
    public ServerImage RequireOtherImage(ServerImage requested) =>
        ServerImage.Parse(Image) is var running && running != requested
            ? running
            : throw new MigrationException(
                $"{requested} is the image that this node runs now; specify the other server's image"
            );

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
            : throw Unsupported("is not a pod with a container named etcd", "correct it without changing its volumes");

    public static string[] CommandOf(YamlNode container) =>
        Normalize(container.Items("command").Concat(container.Items("args")).Select(word => word.Text() ?? ""));

    /// <summary>
    /// Writes each flag as --NAME=VALUE. etcd also accepts a single dash, and a value as a separate word, which the
    /// checks would miss and the kubelet would read as a number.
    /// </summary>
    public static string[] Normalize(IEnumerable<string> command)
    {
        List<string> words = [];
        foreach (var word in command)
            if (word is ['-', not (>= '0' and <= '9'), ..])
                words.Add($"--{word.TrimStart('-')}");
            else if (words is [.., ['-', ..] flag] && !flag.Contains('='))
                words[^1] = $"{flag}={word}";
            else
                words.Add(word);
        return [.. words];
    }

    public static void SetCommand(YamlMappingNode container, IEnumerable<string> command)
    {
        container.Children["command"] = new YamlSequenceNode(command.Select(word => new YamlScalarNode(word)));
        container.Children.Remove("args");
    }

    /// <summary>Resolves a path through the innermost mount. Returns <c>null</c> unless that is a hostPath.</summary>
    string? HostPathOf(string path)
    {
        var (pod, container) = Edit();
        var mount = container
            .Items("volumeMounts")
            .Where(one =>
                one.Text("mountPath") is { } parent
                && $"{path}/".StartsWith($"{parent.TrimEnd('/')}/", StringComparison.Ordinal)
            )
            .MaxBy(one => one.Text("mountPath")!.Length);
        var volume = pod.Items("spec", "volumes").FirstOrDefault(one => one.Text("name") == mount.Text("name"));
        if (
            mount is null
            || mount.Find("subPathExpr") is not null
            || volume.Text("hostPath", "path") is not ['/', ..] host
        )
            return null;
        var below = Path.GetRelativePath(mount.Text("mountPath")!, path);
        return Path.TrimEndingDirectorySeparator(Path.GetFullPath(Path.Join(host, mount.Text("subPath"), below)));
    }

    string Required(string flag) =>
        Flag(flag)
        ?? throw Unsupported($"does not set --{flag}=VALUE", "add it with the value that the member uses now");

    /// <param name="remedy">
    /// Must keep the member on its data. Regenerating the manifest does not, because kubeadm's directory may be stale.
    /// </param>
    static MigrationException Unsupported(string problem, string remedy) =>
        new($"the etcd manifest {problem}; {remedy}");
}
