using Store.Client;
using Store.Config;
using Store.Migrate;
using Store.Protocol.Etcdserverpb;
using Store.Replication.Sources;

namespace Store.Kubeadm;

/// <summary>
/// Runs on the first node. Reduces the cluster to the local member, makes it read-only and completes a copy of its data
/// for the new server. If the copy fails, the member accepts writes again.
/// </summary>
sealed class Switchover(NodeContext node)
{
    readonly StepReporter progress = node.Progress;

    /// <summary>The running migration from etcd, or <c>null</c> if the target is etcd.</summary>
    Migration? migration;

    public async Task RunAsync()
    {
        // A token that was never used gives the new cluster its own ID, so the old members cannot be mistaken for it.
        var token = $"migration-{Guid.NewGuid():N}";
        await (node.Plan.Target == ServerKind.StoreCluster ? CopyFromEtcdAsync(token) : CopyToEtcdAsync(token));
        node.Files.MarkCopyVerified();
    }

    void Report(string text) => progress.Step("copy", text);

    async Task CopyFromEtcdAsync(string token)
    {
        using var source = new EtcdClient([new MemberClient(node.Local.Options)]);
        var member = CommandLine.Read([
            $"--data-dir={node.Files.Staged}",
            $"--name={node.Old.Name}",
            $"--initial-advertise-peer-urls={node.Old.PeerUrl}",
            $"--initial-cluster-token={token}",
        ]);
        var (memory, quota) = ManifestLimits.Of(node.New);
        member = member with { Memory = memory, QuotaBytes = quota };
        var trigger = new SwitchOver(RemoveOtherMembersAsync, "the switchover starts when all nodes are ready");
        try
        {
            migration = new Migration(source, member, trigger, Report) { Shadow = await PauseShadowAsync() };
            Report("copying the data while etcd keeps serving the API server");
            await migration.RunAsync(progress.Stopping);
        }
        catch
        {
            node.Shadow.Resume();
            throw;
        }
    }

    /// <summary>Stops the node's shadow and returns its data directory, or <c>null</c> if the node has none.</summary>
    async Task<string?> PauseShadowAsync()
    {
        if (node.Shadow.Pod is not { } shadow)
            return null;
        // The backups pause too, and the other nodes need the mirror pod to determine the first node.
        await progress.WaitAsync("the other control plane nodes", FindUnreadyAsync, Timeout.InfiniteTimeSpan);
        progress.Step("shadow", "stopping the shadow, whose data and history the new cluster continues");
        node.Shadow.Pause();
        // An orphaned mirror pod would block the kubelet during the switchover. See TemporaryPod.Idle.
        await progress.WaitAsync("the kubelet to stop the shadow", async () =>
            !ShadowFiles.IsRunningOn(shadow.DataDirectory)
            && await node.ControlPlane.IsDeletedAsync(ShadowPod.Name, shadow.Id)
        );
        return shadow.DataDirectory;
    }

    async Task CopyToEtcdAsync(string token)
    {
        // The member keeps the changes since the copy only for a limited time, so the copy does not wait for the nodes.
        await progress.WaitAsync("the other control plane nodes", FindUnreadyAsync, Timeout.InfiniteTimeSpan);
        Report("copying the data while StoreCluster keeps serving the API server");
        using var copy = new EtcdDatabaseCopy(node.Local.Options, node.Files.Work);
        await copy.StartAsync(node.Files.Snapshot, progress.Stopping);
        if (Preflight.CheckQuota(node.New, copy.SizeBytes) is { } problem)
            throw new MigrationException(problem);
        await CreateEtcdDirectoryAsync(token);
        await RemoveOtherMembersAsync(progress.Stopping);
        await copy.CatchUpAsync(progress.Stopping);
        try
        {
            await progress.RetryAsync("the member to become read-only", () => node.Local.FreezeAsync(true));
            Report("StoreCluster is now read-only");
            await copy.FinishAsync(node.Files.Staged, progress.Stopping);
            Report($"completed the copy at revision {copy.Revision}");
        }
        catch
        {
            await node.Local.FreezeAsync(false);
            throw;
        }
    }

    async Task CreateEtcdDirectoryAsync(string token)
    {
        Report("creating etcd's data directory with etcdutl");
        var restore = TemporaryPod.Restore(node.Plan, node.New, [node.Self], token, bump: 0);
        await node.RunRestorePodAsync(restore);
        // An orphaned mirror pod would block the kubelet during the switchover. See TemporaryPod.Idle.
        await progress.WaitAsync($"the kubelet to delete the {restore.Name} pod", () =>
            node.ControlPlane.IsDeletedAsync(TemporaryPod.BridgeName, restore.Id)
        );
    }

    async Task RemoveOtherMembersAsync(CancellationToken cancellation)
    {
        var waiting = progress.CanceledBy(cancellation);
        await waiting.WaitAsync("the other control plane nodes", AnnounceAsync, Timeout.InfiniteTimeSpan);
        await waiting.WaitAsync("the other members to be removed", async () =>
        {
            if (await OtherMembersAsync() is not [var member, ..])
                return true;
            await TakeLeadershipAsync();
            progress.Step("remove", $"removing the member {member.Name}; it joins again after the switchover");
            await node.Local.RemoveAsync(member.ID);
            return false;
        });
    }

    /// <summary>
    /// Announces the switchover if all nodes are ready. A node that cancels deletes its record before it reads the
    /// announcement, so checking again afterward ensures that one of the two sees the other.
    /// </summary>
    /// <returns><c>null</c> if the switchover can begin, and otherwise what is missing.</returns>
    async Task<string?> AnnounceAsync()
    {
        if (await FindUnreadyAsync() is { } unready)
            return unready;
        foreach (var record in await node.Records.ReadOthersAsync())
            if (record.Limits is { } limits)
                migration?.RequireRoom(record.Name, limits);
        await node.PublishAsync(NodePhase.Switching);
        if (await FindUnreadyAsync() is not { } canceled)
            return null;
        await node.PublishAsync(NodePhase.Ready);
        return canceled;
    }

    async Task<string?> FindUnreadyAsync()
    {
        var records = await node.Records.ReadOthersAsync();
        var problems =
            from member in await OtherMembersAsync()
            let record = records.FirstOrDefault(record => member.PeerURLs.Contains(record.PeerUrl))
            where
                record?.Image != node.Plan.TargetImage
                || record.Phase != NodePhase.Ready
                || record.First != node.Self.Name
            select record is null ? $"run the same command on {member.Name}"
            : record.First != node.Self.Name
                ? $"{record.Name} waits for {record.First}; run `store kubeadm rollback` on all nodes, and start again"
            : $"{record.Name} is migrating to {record.Image}";
        return string.Join("; ", problems) is [_, ..] text ? text : null;
    }

    async Task<List<Member>> OtherMembersAsync()
    {
        var self = (await node.Local.StatusAsync()).Header.MemberId;
        return [.. (await node.Local.MembersAsync()).Where(member => member.ID != self)];
    }

    /// <summary>Makes the local member the leader, because removing the leader would cause an election.</summary>
    async Task TakeLeadershipAsync()
    {
        var status = await node.Local.StatusAsync();
        if ((await OtherMembersAsync()).Find(member => member.ID == status.Leader) is not { } leader)
            return;
        using var connection = node.Connect(leader.ClientURLs[0]);
        await connection.MoveLeaderAsync(status.Header.MemberId);
    }
}
