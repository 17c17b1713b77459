using Store.Migrate;

namespace Store.Kubeadm;

/// <summary>The user's request to run a server on this node.</summary>
/// <param name="Image">The server's image, or <c>null</c> for the one that the cluster ran before.</param>
/// <param name="DiscardsWrites">Whether to return to the kept data even if the new server has been started.</param>
sealed record MigrationRequest(
    ServerKind Target,
    ServerImage? Image,
    bool IsDryRun,
    bool DiscardsWrites,
    SnapshotRequest? Snapshot
);

/// <summary>
/// Decides whether a request starts a migration, resumes the unfinished one or reverses it. A migration whose new
/// server may have acknowledged writes is reversed by completing it and then migrating in the other direction.
/// </summary>
sealed class KubeadmMigration(NodeHost host)
{
    const string Unrecorded =
        "neither kubeadm's configuration nor this node records the former etcd image; specify one with --image";

    readonly ControlPlane controlPlane = host.ControlPlane;
    readonly StepReporter progress = host.Progress;

    public async Task RunAsync(MigrationRequest request)
    {
        var unfinished = ReadUnfinished();
        if (unfinished is not null && request.IsDryRun)
            throw new MigrationException($"a migration to {unfinished.TargetImage} is unfinished on this node");
        if (request.Snapshot is not null || unfinished?.Snapshot is not null)
            await new SnapshotRecovery(host).RunAsync(request, unfinished);
        else if (unfinished is null)
            await StartAsync(request, completed: null);
        else if (await ContinueAsync(unfinished, request))
            await StartAsync(request, completed: unfinished);
    }

    /// <summary>Returns the plan of the unfinished migration, or <c>null</c> if there is none.</summary>
    MigrationPlan? ReadUnfinished()
    {
        if (NodeFiles.ReadPlan(host.KubernetesDirectory) is not { } plan)
            return null;
        var files = host.FilesOf(new EtcdManifest(plan.Manifest));
        // A rollback from a snapshot changes nothing before it replaces the manifest.
        var isUnstarted = plan.Snapshot is not null && files.HasPod(NodeFiles.EtcdPod, plan.Manifest);
        if (!isUnstarted && !files.IsAbandoned())
        {
            progress.Warn(
                new StaticPods(files.Manifests).Check(new EtcdManifest(plan.Manifest), isManifestCurrent: true)
            );
            return plan;
        }
        files.RemovePlan();
        return null;
    }

    /// <summary>
    /// Ends the unfinished migration. Returns whether the request still needs a migration of its own.
    /// </summary>
    async Task<bool> ContinueAsync(MigrationPlan plan, MigrationRequest request)
    {
        var isReversed = plan.Target != request.Target;
        await using (var node = host.Open(plan))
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
        await using var resumed = host.Open(plan.WithTarget(request.Target, request.Image));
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
        await using var node = host.Open(plan);
        node.WarnAboutBackupAgents();
        await node.WarnAboutDataDirectoryAsync();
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

    /// <summary>A copy of the manifest makes the kubelet restart the member, so it is the likely cause.</summary>
    async Task RequireServingAsync(Datastore local, EtcdManifest manifest)
    {
        try
        {
            await progress.RetryAsync("the local member", local.RequireServingAsync, NodeContext.ResponseTimeout);
        }
        catch (MigrationException e)
            when (new StaticPods(host.FilesOf(manifest).Manifests).CopiesOf(manifest) is not [])
        {
            throw new MigrationException($"{e.Message}; {Preflight.CheckStaticPods(host.FilesOf(manifest), manifest)}");
        }
    }

    /// <summary>
    /// Returns a plan that has passed the checks, or <c>null</c> if the node already runs the target.
    /// </summary>
    async Task<MigrationPlan?> PlanAsync(MigrationRequest request)
    {
        var manifest = host.ReadManifest();
        using var local = host.Connect(manifest);
        await RequireServingAsync(local, manifest);
        var source = await local.KindAsync();
        if (source == request.Target)
        {
            await ReconcileAsync(request, manifest, local);
            return null;
        }
        var shadows = source == ServerKind.Etcd ? await controlPlane.FindShadowsAsync() : [];
        List<ControlPlaneNode> nodes =
        [
            .. Preflight.NodesOf(await local.MembersAsync(), manifest).OrderBy(node => !shadows.Contains(node.Name)),
        ];
        var image = request.Image
            ?? (await controlPlane.ReadConfigurationAsync()).Previous?.Image
            ?? host.FilesOf(manifest).PreviousEtcdImage
            ?? throw new MigrationException(Unrecorded);
        var running = manifest.RequireOtherImage(image);
        var plan = new MigrationPlan(source, source, running, running, manifest.Text, nodes, NodeHost.Now).WithTarget(
            request.Target,
            image
        );
        await using var node = host.Open(plan);
        return await new Preflight(node).RunAsync() is [_, ..] problems
            ? throw new RequestFailedException(string.Join("; ", problems))
            : plan;
    }

    /// <summary>Repairs what does not match the server that the node already runs.</summary>
    async Task ReconcileAsync(MigrationRequest request, EtcdManifest manifest, Datastore local)
    {
        var files = host.FilesOf(manifest);
        var running = ServerImage.Parse(manifest.Image);
        var isRequested = request.Image is null || request.Image == running;
        var reconciliation = new Reconciliation(local, controlPlane, progress, request.IsDryRun);
        // Another image may be that of an upgrade in progress, which must keep its configuration.
        if (isRequested)
            await reconciliation.ConfigureAsync(running, current =>
                current.Repaired(request.Target, running, files.PreviousEtcdImage)
            );
        await reconciliation.RemoveStrayLearnersAsync();
        if (!request.IsDryRun)
            files.RemovePlan();
        progress.Warn(Preflight.CheckStaticPods(files, manifest));
        progress.Warn((await controlPlane.ReadConfigurationAsync()).CheckDataDirectory(manifest));
        var hint = isRequested ? "" : "; use `kubeadm upgrade` to change its version";
        progress.Step("done", $"{manifest.Name} already runs {running}{hint}");
    }
}
