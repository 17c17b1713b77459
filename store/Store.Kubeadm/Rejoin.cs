namespace Store.Kubeadm;

/// <summary>
/// Runs on every node except the first. Waits until the first node has removed the local member, and then joins the
/// first node's cluster with the new server. The member joins as a learner, so writes never wait for it.
/// </summary>
sealed class Rejoin(NodeContext node)
{
    readonly MigrationPlan plan = node.Plan;
    readonly StepReporter progress = node.Progress;
    readonly Datastore cluster = node.First;

    /// <summary>Returns the member's manifest if the nodes join in the order of their names.</summary>
    public static EtcdManifest ExpectedManifest(NodeContext node) =>
        node.New.Joining(node.Plan.Nodes.TakeWhile(other => other != node.Self).Append(node.Self));

    public async Task RunAsync()
    {
        await using var relay = new LoopbackRelay(new(node.Self.ClientUrl), new(plan.First.ClientUrl));
        if (node.Files.Stage < NodeStage.Bridged)
        {
            await LeaveAsync();
            relay.Start();
            var bridge = await AddLearnerAsync();
            relay.ReleasePort();
            node.Files.OpenGate(bridge);
        }
        progress.Step("promote", "waiting for the learner to catch up, and promoting it");
        // A large database takes a long time to transfer, and the cluster is available meanwhile.
        await progress.WaitAsync(
            $"the learner (see {NodeContext.LogsOf(TemporaryPod.BridgeName)})",
            PromoteAsync,
            Timeout.InfiniteTimeSpan
        );
    }

    /// <summary>
    /// Withdraws from a migration. Returns <c>false</c> if it is too late, because the member has been removed.
    /// </summary>
    public async Task<bool> TryWithdrawAsync()
    {
        var isMember = false;
        await progress.WaitAsync(
            $"{plan.First.Name} to complete or cancel the switchover",
            async () =>
            {
                if (await cluster.FindMemberAsync(node.Self.PeerUrl) is null)
                    return true;
                await node.Records.WithdrawAsync();
                if (await IsSwitchingAsync())
                    return false;
                isMember = await cluster.FindMemberAsync(node.Self.PeerUrl) is not null;
                return true;
            },
            Timeout.InfiniteTimeSpan
        );
        return isMember;
    }

    /// <summary>Abandons the new server once the first node has returned to the old one.</summary>
    public async Task DiscardAsync()
    {
        await progress.WaitAsync(
            $"{plan.First.Name} to run {node.Old.Image} again",
            async () => await cluster.KindAsync() == plan.Source,
            Timeout.InfiniteTimeSpan
        );
        await ServerProcesses.StopAsync(NodeFiles.EtcdPod, node);
        await ServerProcesses.StopAsync(TemporaryPod.BridgeName, node);
        node.Files.SetAsideNewData(plan);
    }

    async Task LeaveAsync()
    {
        if (node.Files.Stage == NodeStage.Preparing)
        {
            await node.StartBridgeAsync(ExpectedManifest(node));
            progress.Step(
                "ready",
                $"ready; {plan.First.Name} starts the switchover when the command runs on all nodes"
            );
        }
        await node.Records.PublishEventuallyAsync(node.Record(NodePhase.Ready));
        if (node.Files.Stage == NodeStage.Preparing)
            await progress.WaitAsync(
                $"{plan.First.Name} to start the switchover",
                async () => await cluster.FindMemberAsync(node.Self.PeerUrl) is null,
                Timeout.InfiniteTimeSpan
            );
        await node.RetireOldServerAsync();
    }

    /// <summary>
    /// Adds this node to the new cluster, and returns the bridge pod that is ready to run its member.
    /// </summary>
    async Task<TemporaryPod> AddLearnerAsync()
    {
        await progress.WaitAsync(
            $"{plan.First.Name} to run {plan.TargetImage}",
            async () =>
            {
                // A learner that an interrupted command left behind would block the other nodes.
                await RemoveStaleMemberAsync();
                return await cluster.KindAsync() == plan.Target && !await IsSwitchingAsync();
            },
            Timeout.InfiniteTimeSpan
        );
        // etcd allows only one learner at a time.
        await node.WaitForOthersAsync("other nodes to join first", other =>
            other.Phase < NodePhase.Serving && string.CompareOrdinal(other.Name, node.Self.Name) < 0
        );
        progress.Step("join", $"joining the cluster with {plan.TargetImage}");
        List<ControlPlaneNode> members = [];
        await progress.RetryAsync(
            "the cluster to accept a learner",
            async () => members = await RequestMembershipAsync(),
            Timeout.InfiniteTimeSpan
        );
        return await node.StartBridgeAsync(node.New.Joining(members));
    }

    /// <returns>All members, including this one.</returns>
    async Task<List<ControlPlaneNode>> RequestMembershipAsync()
    {
        await RemoveStaleMemberAsync();
        await cluster.AddLearnerAsync(node.Self.PeerUrl);
        return
        [
            .. from member in await cluster.MembersAsync()
            select plan.Nodes.FirstOrDefault(known => member.PeerURLs.Contains(known.PeerUrl))
                ?? new(member.Name is "" ? $"{member.ID:x}" : member.Name, member.PeerURLs[0], ""),
        ];
    }

    /// <summary>Removes the member with this node's address, which has no data while the gate is closed.</summary>
    async Task RemoveStaleMemberAsync()
    {
        if (await cluster.FindMemberAsync(node.Self.PeerUrl) is { } stale)
            await cluster.RemoveAsync(stale.ID);
    }

    async Task<string?> PromoteAsync()
    {
        if (await cluster.FindMemberAsync(node.Self.PeerUrl) is not { } member)
            return "it was removed from the cluster; replace this node with `kubeadm reset` and `kubeadm join`";
        if (member.IsLearner)
        {
            // The leader's view of a new learner can look up to date before the learner has started.
            await node.Local.StatusAsync();
            await cluster.PromoteAsync(member.ID);
        }
        await node.Local.RequireServingAsync();
        return null;
    }

    async Task<bool> IsSwitchingAsync() =>
        (await node.Records.ReadOthersAsync()).Any(other => other.Phase == NodePhase.Switching);
}
