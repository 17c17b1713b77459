using Store.Client;
using Store.Migrate;
using Store.Node.Versioning;

namespace Store.Kubeadm;

/// <summary>Holds the connections of a node's migration, and the steps that all nodes have in common.</summary>
sealed class NodeContext : IAsyncDisposable
{
    /// <summary>Allows for pulling the image.</summary>
    public static readonly TimeSpan PodTimeout = TimeSpan.FromMinutes(10);

    /// <summary>Keeps a leader election or a slow disk from failing the checks.</summary>
    public static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(15);

    /// <summary>The lowest restore rate, in bytes per second, that does not count as a failure.</summary>
    const long SlowestRestore = 10 << 20;

    readonly Func<string, MemberOptions> credentials;

    /// <param name="credentials">Returns the options for connecting to a client URL.</param>
    public NodeContext(
        MigrationPlan plan,
        string kubernetesDirectory,
        Func<string, MemberOptions> credentials,
        ControlPlane controlPlane,
        StepReporter progress
    )
    {
        Plan = plan;
        this.credentials = credentials;
        ControlPlane = controlPlane;
        Progress = progress;
        Old = new(plan.Manifest);
        New = Old.WithImage(plan.TargetImage);
        Self = plan.Nodes.First(node => node.PeerUrl == Old.PeerUrl);
        Files = new(kubernetesDirectory, Old.HostDataDirectory);
        Shadow = new(kubernetesDirectory);
        Local = Connect(Self.ClientUrl);
        First = Connect(plan.First.ClientUrl);
        Records = new(First, Self.Name);
    }

    public MigrationPlan Plan { get; }
    public ControlPlaneNode Self { get; }
    public bool IsFirst => Self == Plan.First;
    public EtcdManifest Old { get; }
    public EtcdManifest New { get; }
    public NodeFiles Files { get; }
    public ShadowFiles Shadow { get; }
    public Datastore Local { get; }
    public Datastore First { get; }
    public NodeRecords Records { get; }
    public ControlPlane ControlPlane { get; }
    public StepReporter Progress { get; }

    public static string LogsOf(string pod) => $"/var/log/pods/kube-system_{pod}*";

    public Datastore Connect(string clientUrl) => new(credentials(clientUrl));

    public NodeRecord Record(NodePhase phase) =>
        new(Self.Name, Self.PeerUrl, Plan.TargetImage, phase, Plan.First.Name)
        {
            Limits = Plan.Target == ServerKind.StoreCluster ? ManifestLimits.Of(New).Limits : null,
        };

    public Task PublishAsync(NodePhase phase) => Records.PublishAsync(Record(phase));

    /// <summary>Waits while a command on another node has the same target and matches the predicate.</summary>
    public Task WaitForOthersAsync(string subject, Func<NodeRecord, bool> isAhead) =>
        Progress.WaitAsync(
            subject,
            async () =>
                (await Records.ReadOthersAsync())
                    .Where(other => other.Image == Plan.TargetImage && isAhead(other))
                    .ToList()
                    is [_, ..] ahead
                    ? string.Join(", ", ahead.Select(other => other.Name))
                    : null,
            Timeout.InfiniteTimeSpan
        );

    /// <summary>Creates or updates the bridge pod, and returns when it is waiting at its gate.</summary>
    /// <exception cref="MigrationException">The node cannot run the image.</exception>
    public async Task<TemporaryPod> StartBridgeAsync(EtcdManifest member)
    {
        var bridge = TemporaryPod.Bridge(Plan, member);
        Files.WritePod(bridge);
        if (Files.ReadGate(bridge) is null)
        {
            Progress.Step("image", $"checking {Plan.TargetImage} in the temporary pod {bridge.Name}");
            await Progress.WaitAsync(
                $"the kubelet to start the {bridge.Name} pod (see the kubelet's log)",
                IsAtGateAsync,
                PodTimeout
            );
        }
        // This program writes the copy, so the image must be able to read the same format.
        if (
            Plan.Target == ServerKind.StoreCluster
            && Files.ReadGate(bridge) is var version
            && version != ServerVersion.Product
        )
            throw new MigrationException(
                $"{Plan.TargetImage} contains StoreCluster {version}, but this program is version"
                    + $" {ServerVersion.Product}; use the same version for both"
            );
        return bridge;

        async Task<bool> IsAtGateAsync() =>
            Files.ReadGate(bridge) is not null
            || (
                await ControlPlane.FindFailureAsync(bridge, member) is { } failure
                    ? throw new MigrationException(failure)
                    : false
            );
    }

    /// <summary>Returns when etcdutl has restored <see cref="NodeFiles.Snapshot"/>.</summary>
    public async Task RunRestorePodAsync(TemporaryPod restore)
    {
        try
        {
            Files.WritePod(restore);
            await Progress.WaitAsync(
                $"etcdutl (see {LogsOf(restore.Name)})",
                () => Task.FromResult(Files.ReadGate(restore) is not null),
                StepReporter.DefaultTimeout + TimeSpan.FromSeconds(new FileInfo(Files.Snapshot).Length / SlowestRestore)
            );
        }
        finally
        {
            Files.RemovePod(restore.Name);
        }
    }

    /// <summary>Returns the ID of a member's cluster, or <c>null</c> if it is down or has no quorum.</summary>
    /// <exception cref="MigrationException">The member listens but cannot be queried, so it may be serving.</exception>
    public async Task<ulong?> FindServingClusterAsync(ControlPlaneNode member)
    {
        using var server = Connect(member.ClientUrl);
        ulong? cluster = null;
        await Progress.RetryAsync(
            $"the member on {member.Name} to report its status; repair the connection, or stop that member",
            async () =>
            {
                if (
                    TcpProbe.Accepts(member.ClientUrl)
                    && await server.StatusAsync() is var status
                    && await server.IsServingAsync()
                )
                    cluster = status.Header.ClusterId;
            },
            ResponseTimeout
        );
        return cluster;
    }

    public Task WarnAboutDataDirectoryAsync() =>
        Progress.RetryAsync("the API server", async () =>
            Progress.Warn((await ControlPlane.ReadConfigurationAsync()).CheckDataDirectory(Old))
        );

    public void WarnAboutBackupAgents()
    {
        foreach (var file in Plan.Target == ServerKind.Etcd ? new StaticPods(Files.Manifests).BackupAgents : [])
            Progress.Warn(
                $"the backup agent in {file} cannot back up etcd, so the backups stop; schedule `etcdctl"
                    + " snapshot save`, and then remove that file. Keep the key, which `store snapshot export` needs"
            );
    }

    public async Task RetireOldServerAsync()
    {
        Progress.Step("stop", $"stopping {Old.Image}");
        await ServerProcesses.StopAsync(NodeFiles.EtcdPod, this);
        Progress.Step("keep", $"moving its data to {Files.KeptDirectory(Plan.Source, Plan)}");
        Files.SetAsideOldData(Plan);
    }

    public async ValueTask DisposeAsync()
    {
        await Records.DisposeAsync();
        Local.Dispose();
        First.Dispose();
    }
}
