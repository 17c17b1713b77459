using System.CommandLine;
using System.Runtime.InteropServices;
using Store.Cli.Connections;
using Store.Cli.Invocations;
using Store.Cli.Options;
using Store.Kubernetes.Api;
using Store.Migrate;
using Store.Node.Versioning;
using Store.Protocol;
using Store.Storage.Files;
using static Store.Cli.Options.CommandOptions;

namespace Store.Kubeadm;

/// <summary>Implements <c>store kubeadm</c>, which replaces the etcd of a kubeadm cluster and reverses that.</summary>
public static class KubeadmCommand
{
    const string MigrateDescription = """
        Replace this node's etcd with StoreCluster.
        Run the command as root on all control plane nodes at the same time. It checks every node before anything
        changes, copies the data, replaces the static pods and updates kubeadm's configuration. If it is
        interrupted, run it again to resume, or run `store kubeadm rollback`. On a node that already runs
        StoreCluster, it repairs kubeadm's configuration and removes the learners of failed joins.
        If a node has a shadow, the new cluster continues its data, history and backups.
        The default credentials are kubeadm's CA and health check client certificate.
        """;

    const string RollbackDescription = """
        Return this node to etcd.
        Run the command as root on all control plane nodes at the same time. It cancels an unfinished migration, or
        migrates the current data back to etcd. No acknowledged write is lost.
        If no member runs, use --snapshot to start etcd on a file from `store snapshot export` or `etcdctl snapshot
        save`. Writes after the snapshot are then lost, and the revision is raised so that clients resync.
        """;

    static readonly TimeSpan GateInterval = TimeSpan.FromMilliseconds(50),
        ApiTimeout = TimeSpan.FromSeconds(10);

    static readonly Option<string> StoreImage = Value(
            "--image",
            "IMAGE",
            "StoreCluster's drop-in image, named REPOSITORY/etcd:TAG (required). Its version must match this program's."
        ),
        EtcdImage = Value("--image", "IMAGE", "etcd image to run. Defaults to the image that the migration replaced."),
        Snapshot = Value(
            "--snapshot",
            "FILE",
            "Start etcd on this snapshot, if no member runs. Use the same file on all nodes. Prompts for confirmation."
        ),
        InitialCluster = Value(
            "--initial-cluster",
            "VALUE",
            "All nodes on which you restore --snapshot, as NAME=PEER-URL pairs that are separated by commas."
        );

    internal static readonly Option<string> KubernetesDirectory = Value(
            "--kubernetes-dir",
            "DIR",
            "Directory that contains admin.conf and the static pod manifests.",
            "/etc/kubernetes"
        ),
        KubeconfigFile = Value("--kubeconfig", "FILE", "Kubeconfig file. Defaults to admin.conf in --kubernetes-dir.");

    static readonly Option<bool> DryRun = Switch(
            "--dry-run",
            "Run only the checks. One of them starts a temporary pod."
        ),
        DiscardWrites = Switch(
            "--discard-writes",
            "If the other command's new server does not start, return to the data as of its switchover. Prompts for"
                + " confirmation."
        );

    internal static Option[] NodeOptions => [KubernetesDirectory, KubeconfigFile];

    public static Command Create()
    {
        Option[] common = [DryRun, DiscardWrites, Vocabulary.Yes, .. NodeOptions, .. ConnectionSettings.All];
        var migrate = new Command("migrate", MigrateDescription).WithOptions([StoreImage, .. common]);
        migrate.SetAction(parsed =>
        {
            var image = parsed.GetValue(StoreImage)
                ?? throw new ConfigurationException("--image is required; it specifies StoreCluster's drop-in image");
            return RunAsync(parsed, ServerKind.StoreCluster, image);
        });
        var rollback = new Command("rollback", RollbackDescription).WithOptions([
            EtcdImage,
            Snapshot,
            InitialCluster,
            .. common,
        ]);
        rollback.SetAction(parsed => RunAsync(parsed, ServerKind.Etcd, parsed.GetValue(EtcdImage)));
        return new("kubeadm", "Shadow the etcd of a kubeadm cluster, migrate it to StoreCluster, or return to etcd.")
        {
            ShadowCommand.Create(),
            migrate,
            rollback,
            CreateGate(),
        };
    }

    static async Task<int> RunAsync(ParseResult parsed, ServerKind target, string? image)
    {
        var request = new MigrationRequest(
            target,
            image is null ? null : ServerImage.Parse(image),
            parsed.GetValue(DryRun),
            parsed.GetValue(DiscardWrites),
            ReadSnapshot(parsed)
        );
        var directory = RequireNode(parsed);
        if (!IsConfirmed(parsed, request))
            return CommandFailure.Report(parsed, "not confirmed. Nothing was changed");
        using var signals = new StopSignals();
        // The migration continues if the SSH connection is lost.
        using var hangup = PosixSignalRegistration.Create(PosixSignal.SIGHUP, signal => signal.Cancel = true);
        using var exclusive = Lock(directory);
        var wasUnfinished = NodeFiles.HasPlan(directory);
        try
        {
            using var api = OpenApiServer(parsed, directory);
            var progress = new StepReporter(Report, signals.Stopping);
            var host = new NodeHost(
                directory,
                (manifest, url) =>
                    manifest.WithClientFiles(ConnectionSettings.Read(FlagReader.WithVariables(parsed), new(url))),
                new(api),
                progress
            );
            await new KubeadmMigration(host).RunAsync(request);
            return 0;
        }
        catch (Exception e) when (e is OperationCanceledException || MigrationException.IsExpected(e))
        {
            var state =
                NodeFiles.HasPlan(directory)
                    ? "The migration is unfinished: run `store kubeadm migrate` or `store kubeadm rollback` on all"
                        + " nodes"
                : wasUnfinished ? "The unfinished migration was completed first, and this node runs its image"
                : "Nothing was changed on this node";
            return CommandFailure.Report(parsed, Describe(e, state));
        }
    }

    /// <summary>The message may end with a sentence from the API server or the operating system.</summary>
    internal static string Describe(Exception failure, string state) =>
        $"{(failure is OperationCanceledException ? "interrupted" : failure.Message.TrimEnd().TrimEnd('.'))}. {state}";

    static SnapshotRequest? ReadSnapshot(ParseResult parsed) =>
        (parsed.GetValue(Snapshot), parsed.GetValue(InitialCluster)) switch
        {
            (null, null) => null,
            ([_, ..] file, [_, ..] members) when !parsed.GetValue(DiscardWrites) => new(file, members),
            _ => throw new ConfigurationException(
                "specify both --snapshot and --initial-cluster, such as cp1=https://10.0.0.1:2380, and omit"
                    + " --discard-writes"
            ),
        };

    static bool IsConfirmed(ParseResult parsed, MigrationRequest request) =>
        request is { IsDryRun: true } or { DiscardsWrites: false, Snapshot: null }
        || UserInput.Confirm(
            parsed,
            $"This discards all writes since the {(request.Snapshot is null ? "switchover" : "snapshot")}. Continue?"
        );

    /// <summary>Returns the Kubernetes directory.</summary>
    /// <exception cref="ConfigurationException">The user is not root, or this is no control plane node.</exception>
    internal static string RequireNode(ParseResult parsed) =>
        parsed.GetRequiredValue(KubernetesDirectory) is var directory
        && Environment.IsPrivilegedProcess
        && Directory.Exists(Path.Combine(directory, "manifests"))
            ? directory
            : throw new ConfigurationException(
                $"run this command as root on a kubeadm control plane node, which has {directory}/manifests"
            );

    internal static ApiServer OpenApiServer(ParseResult parsed, string directory)
    {
        var api = ApiServer.Open(parsed.GetValue(KubeconfigFile) ?? Path.Combine(directory, "admin.conf"));
        api.Timeout = ApiTimeout;
        return api;
    }

    internal static FileStream Lock(string directory)
    {
        try
        {
            var path = Path.Combine(directory, "store-migration.lock");
            return new(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.None, 0, FileOptions.DeleteOnClose);
        }
        catch (IOException e)
        {
            throw new ConfigurationException($"wait for the other `store kubeadm` command to exit: {e.Message}");
        }
    }

    internal static void Report(string line)
    {
        try
        {
            Console.WriteLine($"{DateTime.UtcNow:HH:mm:ss}Z {line}");
        }
        catch (IOException)
        {
            // The terminal was closed.
        }
    }

    /// <summary>
    /// Creates the command that holds back a <see cref="TemporaryPod"/> until the migration needs it.
    /// </summary>
    static Command CreateGate()
    {
        var directory = new Argument<string>("data-dir");
        var id = new Argument<string>("id");
        var gate = new Command("gate", "Wait until the migration opens the gate.") { directory, id };
        gate.Hidden = true;
        gate.SetAction(async parsed =>
        {
            using var signals = new StopSignals();
            var (reached, open) = NodeFiles.GateFiles(parsed.GetRequiredValue(directory), parsed.GetRequiredValue(id));
            Disk.WriteAtomically(reached, System.Text.Encoding.UTF8.GetBytes(ServerVersion.Product));
            while (!File.Exists(open) && !signals.Stopping.IsCancellationRequested)
                await Task.Delay(GateInterval, CancellationToken.None);
            // Success would make the kubelet start the server.
            return File.Exists(open) ? 0 : 1;
        });
        return gate;
    }
}
