using Store.Migrate;
using Store.Protocol.Etcdserverpb;

namespace Store.Kubeadm;

/// <summary>
/// Carries out a <see cref="MigrationPlan"/> on one node, starting at whichever <see cref="NodeStage"/> it has reached.
/// The steps are the same in both directions:
/// 1. Every node starts its bridge pod, which waits at its gate.
/// 2. The first node removes the other members and copies the data (<see cref="Switchover"/>). A removed member has no
///    quorum, so it can never serve a stale linearizable read.
/// 3. Every node stops its old server, sets the data aside and opens the gate. The other nodes join as learners
///    (<see cref="Rejoin"/>).
/// 4. One node at a time, the etcd pod takes over from the bridge pod.
/// </summary>
sealed class NodeMigration(NodeContext node)
{
    readonly MigrationPlan plan = node.Plan;
    readonly NodeFiles files = node.Files;
    readonly StepReporter progress = node.Progress;

    public async Task RunAsync()
    {
        await (node.IsFirst ? SwitchAsync() : new Rejoin(node).RunAsync());
        await progress.RetryAsync("the cluster to accept writes", () => node.PublishAsync(NodePhase.Serving));
        if (node.IsFirst)
        {
            progress.Step("config", $"setting the etcd image in kubeadm's configuration to {plan.TargetImage}");
            await progress.RetryAsync("the API server", () => node.ControlPlane.ConfigureAsync(plan, dryRun: false));
        }
        await HandOverAsync();
        if (node.Shadow.Retire(node.New))
            progress.Step("backup", $"the static pod {ShadowPod.AgentPodName} continues the shadow's backups");
        await FinishAsync($"{plan.TargetImage}; its previous data is in {files.KeptDirectory(plan.Source, plan)}");
    }

    /// <summary>Returns the first node to its old server and data.</summary>
    public async Task CancelAsync()
    {
        if (files.Stage >= NodeStage.Bridged)
            await RequireNoQuorumAsync();
        await RestoreOldServerAsync();
        // The removed nodes do not join while an earlier command's record announces a switchover.
        await progress.RetryAsync("the cluster to accept writes", node.Records.WithdrawAsync);
        node.Shadow.Resume();
        await FinishAsync($"{node.Old.Image} with its original data");
    }

    /// <summary>Prevents the old data from starting next to a new cluster that works.</summary>
    async Task RequireNoQuorumAsync()
    {
        foreach (var member in plan.Nodes)
            if (await node.FindServingClusterAsync(member) is not null)
                throw new MigrationException(
                    $"the new member on {member.Name} serves requests; omit --discard-writes to keep its data"
                );
        if (!files.HasKeptData(plan))
            throw new MigrationException(
                $"{files.KeptDirectory(plan.Source, plan)} was deleted, so the new member has the only data; repair it"
                    + $" (see {NodeContext.LogsOf(TemporaryPod.BridgeName)}), and omit --discard-writes"
            );
    }

    async Task FinishAsync(string result)
    {
        IReadOnlyList<Member> members = [];
        await progress.RetryAsync("the member list", async () => members = await node.Local.MembersAsync());
        files.RemovePlan();
        progress.Step("done", $"{node.Self.Name} runs {result}");
        foreach (
            var missing in plan.Nodes.Where(other =>
                !members.Any(member => !member.IsLearner && member.Name == other.Name)
            )
        )
            progress.Step("warning", $"{missing.Name} has not joined yet; make sure that this command completes there");
    }

    async Task SwitchAsync()
    {
        // An interrupted copy starts over, because the old server may have accepted writes again in the meantime.
        if (files.Stage == NodeStage.Preparing || files.Stage == NodeStage.Replacing && !files.HasVerifiedCopy)
        {
            await RestoreOldServerAsync();
            await node.StartBridgeAsync(node.New);
            await new Switchover(node).RunAsync();
        }
        if (files.Stage < NodeStage.Bridged)
        {
            await node.RetireOldServerAsync();
            var bridge = await node.StartBridgeAsync(node.New);
            progress.Step("start", $"starting {plan.TargetImage} on the copy");
            files.OpenGate(bridge);
        }
        await progress.RetryAsync(
            $"the new member to serve requests (see {NodeContext.LogsOf(TemporaryPod.BridgeName)})",
            node.Local.RequireServingAsync
        );
        // The copy for etcd includes the alarm that made its source read-only.
        await progress.RetryAsync("the new member to accept writes", () => node.Local.FreezeAsync(false));
    }

    async Task RestoreOldServerAsync()
    {
        if (files.Stage != NodeStage.Preparing || files.HasKeptData(plan))
        {
            progress.Step("restore", $"starting {node.Old.Image} on its original data, which can take 90 s");
            await ServerProcesses.StopAsync(NodeFiles.EtcdPod, node);
            await ServerProcesses.StopAsync(TemporaryPod.BridgeName, node);
            files.RestoreOldData(plan);
        }
        files.RemoveCopy();
        await progress.RetryAsync($"{node.Old.Image} to accept writes", () => node.Local.FreezeAsync(false));
    }

    async Task HandOverAsync()
    {
        // After a reboot, the etcd pod may have taken over already.
        var hasTakenOver =
            files.Stage == NodeStage.HandingOver
            && (!files.HasServer(TemporaryPod.BridgeName) || ServerProcesses.IsOnlyEtcdPodRunning(node.New));
        if (!hasTakenOver)
            await RegisterEtcdPodAsync();
        // The etcd pod's container starts within a second, and fails if the bridge pod still holds the ports.
        await ServerProcesses.KillAsync(TemporaryPod.BridgeName, node);
        await progress.RetryAsync(
            $"the etcd pod to serve requests (see {NodeContext.LogsOf("etcd")})",
            node.Local.RequireServingAsync
        );
        await progress.RetryAsync("the API server", node.ControlPlane.ReadConfigurationAsync);
    }

    async Task RegisterEtcdPodAsync()
    {
        // A restart needs no election and keeps the quorum once all nodes have joined and take turns.
        await node.WaitForOthersAsync("the other nodes", other =>
            other.Phase < NodePhase.Serving || string.CompareOrdinal(other.Name, node.Self.Name) < 0
        );
        // The status shows that the kubelet has recovered from the switchover, as have the leader election leases.
        await progress.WaitAsync("the kubelet to report the pod's status", () =>
            node.ControlPlane.IsBridgeRunningAsync(node.New)
        );
        progress.Step("handover", "replacing the temporary pod with the etcd pod");
        await progress.RetryAsync("the leadership transfer", ResignAsync);
        // A new annotation makes it a new pod, without the restart backoff that an interrupted handover has built up.
        var id = $"{Guid.NewGuid():N}";
        files.WritePod(NodeFiles.EtcdPod, node.New.WithAnnotation(TemporaryPod.IdAnnotation, id).Text);
        await progress.WaitAsync("the kubelet to register the etcd pod", () =>
            node.ControlPlane.HasMirrorPodAsync(NodeFiles.EtcdPod, id, node.New)
        );
    }

    async Task ResignAsync()
    {
        var status = await node.Local.StatusAsync();
        if (status.Leader != status.Header.MemberId)
            return;
        var voters = (await node.Local.MembersAsync()).Where(member => !member.IsLearner && member.ID != status.Leader);
        foreach (var voter in voters.Where(voter => voter.ClientURLs.Count > 0))
        {
            using var other = node.Connect(voter.ClientURLs[0]);
            if (!await other.IsServingAsync())
                continue;
            await node.Local.MoveLeaderAsync(voter.ID);
            return;
        }
    }
}
