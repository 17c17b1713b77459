using Store.Migrate;

namespace Store.Kubeadm;

/// <summary>
/// Starts etcd on a snapshot. There is no cluster through which the nodes could coordinate, so each of them restores
/// the same file with the same members, as in etcd's own disaster recovery. The steps can be repeated after a crash:
/// 1. etcdutl restores the file in a temporary pod. Nothing has changed until this pod has reached its gate.
/// 2. The node stops its member, and replaces the data. The former data is kept.
/// 3. etcd starts, and has a quorum once most nodes have come this far.
/// </summary>
sealed class SnapshotRollback(NodeContext node, SnapshotPlan snapshot)
{
    readonly MigrationPlan plan = node.Plan;
    readonly NodeFiles files = node.Files;
    readonly StepReporter progress = node.Progress;

    /// <summary>Performs the checks that need no running member.</summary>
    /// <exception cref="MigrationException">A check has failed.</exception>
    public async Task CheckAsync()
    {
        // The manifest may name members that the user has left out.
        foreach (var member in plan.Nodes.Concat(node.Old.InitialNodes).DistinctBy(member => member.ClientUrl))
            if (await node.FindServingClusterAsync(member) is { } cluster && cluster != snapshot.ClusterId)
                throw new MigrationException(
                    $"the member on {member.Name} serves other data than the snapshot's; omit --snapshot to keep it"
                );
        var size = new FileInfo(snapshot.File).Length;
        string?[] problems =
        [
            Kubelet.CheckDirectory(files.Manifests),
            new StaticPods(files.Manifests).Check(node.Old, isManifestCurrent: true),
            Preflight.CheckQuota(node.New, size),
            Preflight.CheckDisk(node.Old, 2 * size),
        ];
        if (problems.OfType<string>().ToList() is [_, ..] found)
            throw new MigrationException(string.Join("; ", found));
    }

    public async Task RunAsync()
    {
        var restore = TemporaryPod.Restore(plan, node.New, plan.Nodes, snapshot.Token, snapshot.BumpRevision);
        if (files.ReadGate(restore) is null)
            await RestoreAsync(restore);
        files.RemovePod(TemporaryPod.RestoreName);
        if (files.HasStagedData)
            await ReplaceDataAsync();
        progress.Step("start", $"starting {plan.EtcdImage} on the snapshot");
        files.WritePod(NodeFiles.EtcdPod, node.New.Joining(plan.Nodes).Text);
        await progress.RetryAsync(
            $"etcd, which needs the same command to run on most nodes (see {NodeContext.LogsOf("etcd")})",
            // The snapshot may contain the alarm with which a migration made its source read-only.
            () => node.Local.FreezeAsync(false),
            Timeout.InfiniteTimeSpan
        );
        progress.Step("config", $"setting the etcd image in kubeadm's configuration to {plan.EtcdImage}");
        await progress.RetryAsync(
            "the API server, which the kubelet restarts within five minutes",
            () => node.ControlPlane.ConfigureAsync(plan, dryRun: false),
            Timeout.InfiniteTimeSpan
        );
        await node.WarnAboutDataDirectoryAsync();
        files.RemovePlan();
        var kept = files.HasKeptData(plan) ? $"; its previous data is in {files.KeptDirectory(plan.Source, plan)}" : "";
        progress.Step("done", $"{node.Self.Name} runs {plan.EtcdImage}{kept}");
    }

    async Task RestoreAsync(TemporaryPod restore)
    {
        progress.Step("restore", $"restoring {snapshot.File} with etcdutl");
        files.RemoveCopy();
        File.Copy(snapshot.File, files.Snapshot);
        await node.RunRestorePodAsync(restore);
    }

    async Task ReplaceDataAsync()
    {
        progress.Step("stop", $"stopping {node.Old.Image}");
        var idle = TemporaryPod.Idle(plan, NodeFiles.EtcdPod);
        files.WritePod(idle);
        await ServerProcesses.KillAsync(NodeFiles.EtcdPod, node);
        // A member that keeps crashing may have no process now, and would import etcd's data at its next start.
        await progress.WaitAsync(
            "the kubelet to stop the etcd pod",
            () => Task.FromResult(files.ReadGate(idle) is not null),
            NodeContext.PodTimeout
        );
        progress.Step("keep", $"moving its data to {files.KeptDirectory(plan.Source, plan)}");
        files.ReplaceData(plan);
    }
}
