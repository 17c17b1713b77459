using Store.Client;
using Store.Commands.Migrate;
using Store.Config;
using Store.Protocol.Etcdserverpb;
using Store.Replication.Sources;

namespace Store.Commands.Kubeadm;

/// <summary>
/// Runs on the first node. Reduces the cluster to the local member, makes it read-only and completes a copy of its data
/// for the new server. If the copy fails, the member accepts writes again.
/// </summary>
sealed class Switchover(NodeContext node)
{
    /// <summary>The lowest restore rate, in bytes per second, that does not count as a failure.</summary>
    const long SlowestRestore = 10 << 20;

    readonly StepReporter progress = node.Progress;

    public async Task RunAsync()
    {
        using var source = new EtcdClient([new MemberClient(node.Local.Options)]);
        // A token that was never used gives the new cluster its own ID, so the old members cannot be mistaken for it.
        var token = $"migration-{Guid.NewGuid():N}";
        await (
            node.Plan.Target == ServerKind.StoreCluster
                ? CopyFromEtcdAsync(source, token)
                : CopyToEtcdAsync(source, token)
        );
        node.Files.MarkCopyVerified();
    }

    void Report(string text) => progress.Step("copy", text);

    Task CopyFromEtcdAsync(EtcdClient source, string token)
    {
        var member = CommandLine.Read([
            $"--data-dir={node.Files.Staged}",
            $"--name={node.Old.Name}",
            $"--initial-advertise-peer-urls={node.Old.PeerUrl}",
            $"--initial-cluster-token={token}",
        ]);
        Report("copying the data while etcd keeps serving the API server");
        var trigger = new SwitchOver(RemoveOtherMembersAsync, "the switchover starts when all nodes are ready");
        return new Migration(source, member, trigger, Report).RunAsync(progress.Stopping);
    }

    async Task CopyToEtcdAsync(EtcdClient source, string token)
    {
        await RemoveOtherMembersAsync(progress.Stopping);
        try
        {
            await progress.RetryAsync("the member to become read-only", () => node.Local.FreezeAsync(true));
            Report("StoreCluster is now read-only");
            await source.SaveAsync(node.Files.Snapshot, progress.Stopping);
            var size = new FileInfo(node.Files.Snapshot).Length;
            if (Preflight.CheckQuota(node.New, size) is { } problem)
                throw new MigrationException(problem);
            Report("restoring a snapshot with etcdutl");
            var restore = TemporaryPod.Restore(node.Plan, node.New, node.Files, token);
            node.Files.WritePod(restore);
            await progress.WaitAsync(
                $"etcdutl (see {NodeContext.LogsOf(restore.Name)})",
                () => Task.FromResult(node.Files.ReadGate(restore) is not null),
                TimeSpan.FromSeconds(60 + size / SlowestRestore)
            );
        }
        catch
        {
            await node.Local.FreezeAsync(false);
            throw;
        }
        finally
        {
            node.Files.RemovePod(TemporaryPod.RestoreName);
        }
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
            where record?.Image != node.Plan.TargetImage || record.Phase != NodePhase.Ready
            select record is null
                ? $"run the same command on {member.Name}"
                : $"{record.Name} is migrating to {record.Image}";
        return string.Join("; ", problems) is [_, ..] text ? text : null;
    }

    async Task<List<Member>> OtherMembersAsync() =>
        [.. (await node.Local.MembersAsync()).Where(member => !member.PeerURLs.Contains(node.Self.PeerUrl))];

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
