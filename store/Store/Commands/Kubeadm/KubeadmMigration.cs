using System.Globalization;
using Store.Client;
using Store.Commands.Migrate;

namespace Store.Commands.Kubeadm;

/// <summary>The user's request to run a server on this node.</summary>
/// <param name="Image">The server's image, or <c>null</c> for the one that the cluster ran before.</param>
/// <param name="DiscardsWrites">Whether to return to the kept data even if the new server has been started.</param>
sealed record MigrationRequest(ServerKind Target, ServerImage? Image, bool IsDryRun, bool DiscardsWrites);

/// <summary>
/// Decides whether a request starts a migration, resumes the unfinished one or reverses it. A migration whose new
/// server may have acknowledged writes is reversed by completing it and then migrating in the other direction.
/// </summary>
/// <param name="credentials">Returns the options for connecting to a client URL of the manifest's cluster.</param>
sealed class KubeadmMigration(
    string kubernetesDirectory,
    Func<EtcdManifest, string, MemberOptions> credentials,
    ControlPlane controlPlane,
    StepReporter progress
)
{
    /// <summary>Keeps a leader election or a slow disk from failing the checks.</summary>
    static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(15);

    public async Task RunAsync(MigrationRequest request)
    {
        var unfinished = ReadUnfinished();
        if (unfinished is not null && request.IsDryRun)
            throw new MigrationException($"a migration to {unfinished.TargetImage} is unfinished on this node");
        if (unfinished is null)
            await StartAsync(request, completed: null);
        else if (await ContinueAsync(unfinished, request))
            await StartAsync(request, completed: unfinished);
    }

    /// <summary>Returns the plan of the unfinished migration, or <c>null</c> if there is none.</summary>
    MigrationPlan? ReadUnfinished()
    {
        if (NodeFiles.ReadPlan(kubernetesDirectory) is not { } plan)
            return null;
        var files = new NodeFiles(kubernetesDirectory, new EtcdManifest(plan.Manifest).DataDirectory);
        if (!files.IsAbandoned())
            return plan;
        files.RemovePlan();
        return null;
    }

    /// <summary>
    /// Ends the unfinished migration. Returns whether the request still needs a migration of its own.
    /// </summary>
    async Task<bool> ContinueAsync(MigrationPlan plan, MigrationRequest request)
    {
        var isReversed = plan.Target != request.Target;
        await using (var node = Open(plan))
        {
            var hasStarted = node.Files.Stage >= NodeStage.Bridged;
            if (isReversed && node.IsFirst && (!hasStarted || request.DiscardsWrites))
            {
                await new NodeMigration(node).CancelAsync();
                return false;
            }
            if (hasStarted && isReversed && request.DiscardsWrites)
                await new Rejoin(node).DiscardAsync();
            else if (hasStarted)
            {
                progress.Step("resume", $"completing the migration to {plan.TargetImage}");
                await new NodeMigration(node).RunAsync();
                return isReversed;
            }
            if (
                request.Target == plan.Source
                && node.Files.Stage == NodeStage.Preparing
                && await new Rejoin(node).TryWithdrawAsync()
            )
            {
                node.Files.RemovePlan();
                progress.Step("done", $"{node.Self.Name} still runs {node.Old.Image}");
                return false;
            }
        }
        await using var resumed = Open(plan.WithTarget(request.Target, request.Image));
        progress.Step("resume", $"continuing with {resumed.Plan.TargetImage}");
        resumed.Files.WritePlan(resumed.Plan);
        await new NodeMigration(resumed).RunAsync();
        return false;
    }

    /// <param name="completed">
    /// The migration that this command has just completed. The other nodes may still be completing it, so the checks
    /// are repeated until they pass.
    /// </param>
    async Task StartAsync(MigrationRequest request, MigrationPlan? completed)
    {
        progress.Step("preflight", "checking the members, certificates, disk space and kubeadm's configuration");
        MigrationPlan? plan = null;
        if (completed is null)
            plan = await PlanAsync(request);
        else
        {
            request = request with { Image = completed.WithTarget(request.Target, request.Image).TargetImage };
            await progress.RetryAsync("the cluster to become healthy", async () => plan = await PlanAsync(request));
        }
        if (plan is null)
            return;
        await using var node = Open(plan);
        await CheckImageAsync(node);
        if (request.IsDryRun)
        {
            node.Files.RemovePlan();
            progress.Step("done", $"{node.Self.Name} passed all checks; nothing was changed");
            return;
        }
        if (plan.Nodes.Count > 1)
            progress.Step(
                "preflight",
                $"all checks passed; run this command on each of"
                    + $" {string.Join(", ", plan.Nodes.Select(one => one.Name))}"
            );
        await new NodeMigration(node).RunAsync();
    }

    static async Task CheckImageAsync(NodeContext node)
    {
        node.Files.WritePlan(node.Plan);
        try
        {
            var bridge = await node.StartBridgeAsync(node.IsFirst ? node.New : Rejoin.ExpectedManifest(node));
            // The kubelet retries a mirror pod only when it next syncs the pod, which can take 90 seconds.
            await node.Progress.WaitAsync(
                $"the mirror pod of {bridge.Name}, which an admission policy may reject (see the kubelet's log)",
                () => node.ControlPlane.HasMirrorPodAsync(TemporaryPod.BridgeName, bridge.Id, node.New)
            );
        }
        catch
        {
            node.Files.RemovePlan();
            throw;
        }
    }

    /// <summary>
    /// Returns a plan that has passed the checks, or <c>null</c> if the node already runs the target.
    /// </summary>
    async Task<MigrationPlan?> PlanAsync(MigrationRequest request)
    {
        var manifest = ReadManifest();
        using var local = new Datastore(credentials(manifest, manifest.ClientUrl));
        await progress.RetryAsync("the local member", local.RequireServingAsync, ResponseTimeout);
        var (source, nodes) = await Preflight.DiscoverAsync(local, manifest);
        if (source == request.Target)
        {
            var hint =
                request.Image is null || $"{request.Image}" == manifest.Image
                    ? ""
                    : "; use `kubeadm upgrade` to change its version";
            progress.Step("done", $"{manifest.Name} already runs {manifest.Image}{hint}");
            return null;
        }
        var running = ServerImage.Parse(manifest.Image);
        var image = request.Image
            ?? (await controlPlane.ReadConfigurationAsync()).Previous?.Image
            ?? throw new MigrationException("this cluster has never run etcd; specify an etcd image with --image");
        if (image == running)
            throw new MigrationException(
                $"{image} is the image that this node runs now; specify the other server's image"
            );
        var timestamp = DateTime.UtcNow.ToString("yyyyMMdd-HHmmss", CultureInfo.InvariantCulture);
        var plan = new MigrationPlan(source, source, running, running, manifest.Text, nodes, timestamp).WithTarget(
            request.Target,
            image
        );
        await using var node = Open(plan);
        return await new Preflight(node).RunAsync() is [_, ..] problems
            ? throw new RequestFailedException(string.Join("; ", problems))
            : plan;
    }

    EtcdManifest ReadManifest() =>
        NodeFiles.ManifestPath(kubernetesDirectory, NodeFiles.EtcdPod) is var path && File.Exists(path)
            ? new(File.ReadAllText(path))
            : throw new MigrationException(
                $"{path} does not exist; run this command on a kubeadm control plane node, or migrate external etcd"
                    + " with `store migrate`"
            );

    NodeContext Open(MigrationPlan plan)
    {
        var manifest = new EtcdManifest(plan.Manifest);
        return new(plan, kubernetesDirectory, url => credentials(manifest, url), controlPlane, progress);
    }
}
