using System.CommandLine;
using System.Net;
using Store.Backup.Commands;
using Store.Backup.Targets;
using Store.Cli.Invocations;
using Store.Cli.Options;
using Store.Cli.Output;
using Store.Migrate;
using Store.Protocol;
using static Store.Cli.Options.CommandOptions;

namespace Store.Kubeadm;

/// <summary>Implements <c>store kubeadm shadow</c>.</summary>
static class ShadowCommand
{
    const string StartDescription = """
        Start a shadow of etcd on this node.
        Run the command as root on one control plane node. It adds a static pod that follows etcd read-only, and
        provides history, undo and the console. With --location, the pod also takes continuous backups. etcd and the
        API server are neither changed nor restarted. To change the settings, run the command again with all of them.
        """;

    const string StatusDescription = """
        Check this node's shadow and its backups.
        The exit code is 1 if the shadow does not follow etcd, or if its backups are failing or overdue.
        """;

    const string RemoveDescription = """
        Remove this node's shadow.
        The command deletes the static pod and its data. The backups and their key are kept.
        """;

    static readonly Option<string> Image = Value(
            "--image",
            "IMAGE",
            "StoreCluster's drop-in image, named REPOSITORY/etcd:TAG (required)."
        ),
        Location = Vocabulary.Location(
            "Backup target outside the cluster: an existing directory, s3://BUCKET/PREFIX, azblob://CONTAINER/PREFIX"
                + " or gs://BUCKET/PREFIX."
        ),
        Key = Value(
            "--encryption-key-file",
            "FILE",
            "File with the key that encrypts the backups. It is generated if it does not exist.",
            "/etc/store-backup/key"
        ),
        DataDirectory = Value("--data-dir", "DIR", "Directory for the shadow's data.", $"/var/lib/{ShadowPod.Name}")
            .NonEmpty(),
        MetricsAddress = Value(
            "--metrics-address",
            "IP",
            $"Address on which the shadow (port {ShadowPod.MetricsPort}) and its agent ({ShadowPod.AgentPort}) serve"
                + " metrics.",
            "127.0.0.1"
        );

    static readonly Option[] AgentOptions = [.. ObjectStoreOptions.All, .. AgentCommand.PolicyOptions];

    public static Command Create()
    {
        var start = new Command("start", StartDescription).WithOptions([
            Image,
            Location,
            Key,
            .. AgentOptions,
            DataDirectory,
            MetricsAddress,
            .. KubeadmCommand.NodeOptions,
        ]);
        start.SetAction(StartAsync);
        var remove = new Command("remove", RemoveDescription).WithOptions([
            DataDirectory,
            Vocabulary.Yes,
            KubeadmCommand.KubernetesDirectory,
        ]);
        remove.SetAction(RemoveAsync);
        var status = new Command("status", StatusDescription) { KubeadmCommand.KubernetesDirectory };
        status.SetAction(StatusAsync);
        return new("shadow", "Add backups, history and undo to a kubeadm cluster that stays on etcd.")
        {
            start,
            status,
            remove,
        };
    }

    /// <exception cref="ConfigurationException">An option is invalid.</exception>
    internal static ShadowRequest ReadRequest(ParseResult parsed) =>
        new(
            ServerImage.Parse(
                parsed.GetValue(Image)
                    ?? throw new ConfigurationException(
                        "--image is required; it specifies StoreCluster's drop-in image"
                    )
            ),
            FullPath(parsed.GetRequiredValue(DataDirectory)),
            IPAddress.TryParse(parsed.GetValue(MetricsAddress), out var address)
                ? address
                : throw new ConfigurationException($"{MetricsAddress.Name} must be an IP address, such as 0.0.0.0"),
            ReadAgent(parsed)
        );

    static async Task<int> StartAsync(ParseResult parsed)
    {
        var request = ReadRequest(parsed);
        var directory = KubeadmCommand.RequireNode(parsed);
        using var exclusive = KubeadmCommand.Lock(directory);
        RequireNoMigration(directory);
        using var signals = new StopSignals();
        using var api = KubeadmCommand.OpenApiServer(parsed, directory);
        var progress = new StepReporter(KubeadmCommand.Report, signals.Stopping);
        ShadowSetup? setup = null;
        try
        {
            setup = new(new(directory, (etcd, url) => etcd.WithClientFiles(new(new Uri(url))), new(api), progress));
            await setup.StartAsync(request);
            return 0;
        }
        catch (Exception e) when (e is OperationCanceledException || MigrationException.IsExpected(e))
        {
            return CommandFailure.Report(parsed, KubeadmCommand.Describe(e, setup?.State ?? ShadowSetup.Unchanged));
        }
    }

    static async Task<int> StatusAsync(ParseResult parsed)
    {
        var directory = KubeadmCommand.RequireNode(parsed);
        try
        {
            var pod = new ShadowFiles(directory).Pod ?? throw new MigrationException("this node has no shadow");
            using var health = new ShadowHealth(pod);
            var (link, backups) = (await health.DescribeLinkAsync(), await health.DescribeBackupsAsync());
            TextTable.WriteFields(
                parsed.InvocationConfiguration.Output,
                [
                    ["Shadow:", link.Text],
                    ["Backups:", backups.Text],
                ]
            );
            return link.IsHealthy && backups.IsHealthy ? 0 : 1;
        }
        catch (Exception e) when (MigrationException.IsExpected(e))
        {
            return CommandFailure.Report(parsed, e.Message);
        }
    }

    static async Task<int> RemoveAsync(ParseResult parsed)
    {
        var directory = KubeadmCommand.RequireNode(parsed);
        if (!UserInput.Confirm(parsed, "This deletes the shadow's copy of etcd and its local history. Continue?"))
            return CommandFailure.Report(parsed, "not confirmed; in a script, add --yes. Nothing was changed");
        using var exclusive = KubeadmCommand.Lock(directory);
        using var signals = new StopSignals();
        try
        {
            await ShadowSetup.RemoveAsync(
                new(directory),
                FullPath(parsed.GetRequiredValue(DataDirectory)),
                new(KubeadmCommand.Report, signals.Stopping)
            );
            return 0;
        }
        catch (Exception e) when (e is OperationCanceledException || MigrationException.IsExpected(e))
        {
            return CommandFailure.Report(parsed, KubeadmCommand.Describe(e, "Run the command again"));
        }
    }

    static void RequireNoMigration(string directory)
    {
        if (NodeFiles.HasPlan(directory))
            throw new ConfigurationException(
                "a migration is unfinished; run `store kubeadm migrate` or `store kubeadm rollback` first"
            );
    }

    static AgentSettings? ReadAgent(ParseResult parsed)
    {
        if (parsed.GetValue(Location) is not { } location)
            return AgentOptions.Append(Key).FirstOrDefault(parsed.IsSpecified) is { } orphan
                ? throw new ConfigurationException($"{orphan.Name} requires {Location.Name}")
                : null;
        List<HostMount> mounts = [];
        var target = ObjectStoreOptions.Read(parsed, Location.Name, location);
        if (target is LocationOptions.LocalDirectory local)
            location = Mount(Location, new(FullPath(local.Path), IsWritable: true));
        var key = new HostMount(FullPath(parsed.GetRequiredValue(Key)), IsFile: true);
        mounts.Add(key);
        string[] flags =
        [
            $"{Location.Name}={location}",
            $"{Key.Name}={key.Path}",
            .. AgentOptions.Where(parsed.IsSpecified).Select(FlagOf),
        ];
        AgentCommand.Check(flags);
        return new(target, key.Path, flags, mounts);

        string FlagOf(Option option) =>
            option is not Option<string> text || parsed.GetValue(text) is not { } value ? option.Name
            : option.HelpName is "DIR" or "FILE"
                ? $"{option.Name}={Mount(option, new(FullPath(value), option.HelpName == "FILE"))}"
            : $"{option.Name}={value}";

        // A missing directory is not created, because it may be on a file system that is not mounted.
        string Mount(Option option, HostMount mount)
        {
            if (!(mount.IsFile ? File.Exists(mount.Path) : Directory.Exists(mount.Path)))
                throw new ConfigurationException($"{option.Name}: {mount.Path} does not exist; create it first");
            mounts.Add(mount);
            return mount.Path;
        }
    }

    static string FullPath(string path) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
}
