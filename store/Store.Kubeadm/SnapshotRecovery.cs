using Store.Migrate;

namespace Store.Kubeadm;

/// <summary>
/// Decides whether a request starts a <see cref="SnapshotRollback"/>, resumes it or finds it complete. Another file or
/// member list restarts an unfinished one.
/// </summary>
sealed class SnapshotRecovery(NodeHost host)
{
    readonly StepReporter progress = host.Progress;

    public async Task RunAsync(MigrationRequest request, MigrationPlan? unfinished)
    {
        if (unfinished is { Snapshot: null })
            throw new MigrationException("omit --snapshot, because the unfinished migration has kept the node's data");
        if (request.Target != ServerKind.Etcd)
            throw new MigrationException("complete the rollback from a snapshot first, with `store kubeadm rollback`");
        var plan = request.Snapshot is { } file ? await PlanAsync(file, request.Image, unfinished) : unfinished;
        if (plan is null)
            return;
        await using var node = host.Open(plan);
        var rollback = new SnapshotRollback(node, plan.Snapshot!);
        if (plan != unfinished)
        {
            await rollback.CheckAsync();
            node.WarnAboutBackupAgents();
        }
        if (request.IsDryRun)
        {
            progress.Step("done", $"{node.Self.Name} passed all checks; nothing was changed");
            return;
        }
        node.Files.WritePlan(plan);
        try
        {
            await rollback.RunAsync();
        }
        catch when (node.Files.HasPod(NodeFiles.EtcdPod, plan.Manifest))
        {
            node.Files.RemovePlan();
            throw;
        }
    }

    /// <summary>Returns the plan, or <c>null</c> if the node already runs etcd on this snapshot.</summary>
    async Task<MigrationPlan?> PlanAsync(SnapshotRequest request, ServerImage? requested, MigrationPlan? unfinished)
    {
        progress.Step("preflight", "checking the snapshot, the disk space, and that no member serves requests");
        var manifest = unfinished is null ? host.ReadManifest() : new EtcdManifest(unfinished.Manifest);
        var files = host.FilesOf(manifest);
        var (snapshot, nodes) = SnapshotPlanner.Plan(request, manifest);
        if (unfinished is null && files.HasEtcdData)
        {
            await RequireRestoredAsync(manifest, snapshot);
            return null;
        }
        var image = requested
            ?? unfinished?.EtcdImage
            ?? files.PreviousEtcdImage
            ?? throw new MigrationException("this node has no record of the etcd image; specify one with --image");
        if (unfinished?.Snapshot?.ClusterId == snapshot.ClusterId)
            return unfinished.EtcdImage == image ? unfinished : unfinished with { EtcdImage = image };
        return new MigrationPlan(
            Target: ServerKind.Etcd,
            Source: ServerKind.StoreCluster,
            EtcdImage: image,
            StoreImage: manifest.RequireOtherImage(image),
            manifest.Text,
            nodes,
            NodeHost.Now,
            snapshot
        );
    }

    async Task RequireRestoredAsync(EtcdManifest manifest, SnapshotPlan snapshot)
    {
        using var local = host.Connect(manifest);
        var cluster = 0UL;
        await progress.RetryAsync(
            "the local member",
            async () => cluster = (await local.StatusAsync()).Header.ClusterId,
            NodeContext.ResponseTimeout
        );
        if (cluster != snapshot.ClusterId)
            throw new MigrationException($"{manifest.Name} already runs etcd on other data; omit --snapshot");
        progress.Step("done", $"{manifest.Name} already runs {manifest.Image} on this snapshot");
    }
}
