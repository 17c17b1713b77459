using Store.Client;
using Store.Commands.Migrate;
using Store.Node.Versioning;

namespace Store.Commands.Kubeadm;

/// <summary>Holds the connections of a node's migration, and the steps that all nodes have in common.</summary>
sealed class NodeContext : IAsyncDisposable
{
    /// <summary>Allows for pulling the image.</summary>
    static readonly TimeSpan BridgeTimeout = TimeSpan.FromMinutes(10);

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
        Files = new(kubernetesDirectory, Old.DataDirectory);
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
    public Datastore Local { get; }
    public Datastore First { get; }
    public NodeRecords Records { get; }
    public ControlPlane ControlPlane { get; }
    public StepReporter Progress { get; }

    public static string LogsOf(string pod) => $"/var/log/pods/kube-system_{pod}*";

    public Datastore Connect(string clientUrl) => new(credentials(clientUrl));

    public NodeRecord Record(NodePhase phase) => new(Self.Name, Self.PeerUrl, Plan.TargetImage, phase);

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
            await Progress.WaitAsync($"the kubelet to start the {bridge.Name} pod", IsAtGateAsync, BridgeTimeout);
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
