using System.Diagnostics;
using Store.Config;
using Store.Node.Bootstrap;
using Store.Raft;
using Store.State;
using Store.Storage;

namespace Store.Commands.Migrate;

/// <summary>
/// Migrates a running etcd cluster to the first member of a new cluster:
/// 1. Copy an etcd snapshot, which includes every revision, lease and user.
/// 2. Replicate changes by watching etcd from the snapshot's revision.
/// 3. When the switchover is requested, block writes in etcd, copy the remaining changes and compare hashes.
/// 4. Finalize the data directory. A member cannot start on the directory before this step.
/// The migration restarts at step 1 if etcd compacts revisions that have not been replicated yet, or if etcd's users
/// may have changed. A failure before step 4 leaves etcd unchanged. If the process is killed between steps 3 and 4, run
/// <c>etcdctl alarm disarm</c> to unblock writes in etcd.
/// </summary>
/// <param name="switchOver">The trigger for step 3.</param>
sealed class Migration(EtcdSource etcd, ServerOptions member, SwitchOver switchOver, Action<string> log)
{
    /// <summary>
    /// The number of revisions between checks of etcd's compaction revision. Replication may run for days, so the copy
    /// is compacted along with etcd.
    /// </summary>
    const long RevisionsBetweenCompactions = 5_000;

    static readonly TimeSpan UnfreezeTimeout = TimeSpan.FromSeconds(5);

    volatile WatchReplayer? copy;

    /// <summary>The timestamp at which writes to etcd were blocked, or <c>null</c> before the switchover.</summary>
    long? frozenAt;

    /// <summary>The current stage, for progress reporting while the migration runs.</summary>
    public MigrationStage Stage =>
        frozenAt is not null ? MigrationStage.SwitchingOver
        : copy is null ? MigrationStage.Copying
        : MigrationStage.Following;

    /// <summary>The latest replicated revision, or <c>null</c> while the snapshot is being copied.</summary>
    public long? Revision => copy?.Revision;

    /// <summary>The ID of the source etcd cluster, or zero before its first response.</summary>
    public ulong Cluster { get; private set; }

    /// <summary>The reason that the copy was restarted, or <c>null</c> during the first attempt.</summary>
    public string? RestartReason { get; private set; }

    /// <summary>
    /// Returns the new cluster's IDs and its only member. IDs derive from the token and the peer URLs, which are often
    /// the same as etcd's. The changed token keeps the two clusters distinct, so their members reject each other.
    /// </summary>
    public static (ulong ClusterId, NodeId Self, IReadOnlyList<ClusterMember> Members) MembershipOf(
        ServerOptions member
    ) => InitialMembership.FromOptions(member with { InitialClusterToken = $"{member.InitialClusterToken}/migrated" });

    public async Task RunAsync(CancellationToken stopping)
    {
        try
        {
            while (!await TryAsync(stopping)) { }
        }
        catch when (frozenAt is not null)
        {
            await UnfreezeAsync();
            throw;
        }
    }

    async Task UnfreezeAsync()
    {
        using var cancellation = new CancellationTokenSource(UnfreezeTimeout);
        try
        {
            await etcd.FreezeAsync(false, cancellation.Token);
            log("etcd accepts writes again");
        }
        catch (Exception e) when (e is OperationCanceledException or MigrationException)
        {
            log("etcd is not responding and is still read-only; run `etcdctl alarm disarm` to re-enable writes");
        }
    }

    /// <summary>Runs one migration attempt. Returns <c>false</c> if the copy must be restarted.</summary>
    async Task<bool> TryAsync(CancellationToken stopping)
    {
        copy = null;
        await etcd.RequireVersionAsync(stopping);
        var users = await etcd.GetAuthRevisionAsync(stopping);
        // Without an auth revision, changes to etcd's users cannot be detected. The copy is then known to be complete
        // only if it is taken while writes are blocked.
        var mayMissUsers = users is null && frozenAt is null;
        using var staged = await CopyAsync(stopping);
        var history = new WatchReplayer(staged.State, lease => etcd.GetLeaseTtlAsync(lease, stopping));
        copy = history;
        if (frozenAt is null)
        {
            if (!await WaitAsync(history, stopping))
                return false;
            frozenAt = Stopwatch.GetTimestamp();
            await etcd.FreezeAsync(true, stopping);
            log("etcd is now read-only");
        }
        if (!await FollowAsync(history, (await etcd.GetCurrentRevisionAsync(stopping)).Revision, stopping))
            return false;
        if (await etcd.GetAuthRevisionAsync(stopping) != users)
        {
            log(RestartReason = "users or roles changed after the snapshot was taken; restarting from a new snapshot");
            return false;
        }
        if (mayMissUsers && (!staged.State.View.Auth.Users.IsEmpty || await etcd.HasUsersAsync(stopping)))
        {
            log(
                RestartReason =
                    "this etcd version does not report whether users changed after the snapshot was taken; restarting"
                    + " from a new snapshot"
            );
            return false;
        }
        await history.SyncLeasesAsync(await etcd.LeasesAsync(stopping));
        var hash = await CompareAsync(staged.State, history, stopping);
        staged.Finish();
        log(
            $"verified that the migrated data matches etcd after"
                + $" {Stopwatch.GetElapsedTime(frozenAt.Value).TotalSeconds:0.0} s: revision {history.Revision}, hash"
                + $" {hash}"
        );
        return true;
    }

    async Task<StagedDataDirectory> CopyAsync(CancellationToken stopping)
    {
        (Cluster, _) = await etcd.GetCurrentRevisionAsync(stopping);
        var (clusterId, self, members) = MembershipOf(member);
        // This check also removes any data left by an interrupted attempt.
        if (SnapshotRestore.IsRestored(member.DataDirectory, member.WalDirectory, new(clusterId, self)))
            throw new MigrationException(
                $"{member.DataDirectory} already contains this member's data; start the member, or specify a different"
                    + $" --data-dir"
            );
        SnapshotRestore.RequireEmpty(member.DataDirectory, "data-dir");
        if (member.WalDirectory is not null)
            SnapshotRestore.RequireEmpty(member.WalDirectory, "wal-dir");
        var file = Path.TrimEndingDirectorySeparator(Path.GetFullPath(member.DataDirectory)) + ".etcd-snapshot";
        try
        {
            await etcd.SaveAsync(file, stopping);
            using var snapshot = SnapshotArchive.Open(file, HashCheck.Required);
            var first = InitialMembership.Entries(members);
            var staged = StagedDataDirectory.Create(
                snapshot.Read,
                member.DataDirectory,
                member.WalDirectory,
                new(clusterId, self),
                // Record a vote so that the member treats its cluster as already bootstrapped. It then starts as a
                // single-member cluster that other members join, regardless of the member list in its startup flags.
                first with
                {
                    HardState = first.HardState!.Value with { VotedFor = self },
                },
                new(BumpRevision: 0, MarkCompacted: false)
            );
            log(
                $"copied etcd cluster {Cluster:x} at revision {staged.Restored.Revision}: {staged.State.View.KeyCount}"
                    + $" keys, {staged.Restored.Leases} leases"
            );
            return staged;
        }
        finally
        {
            File.Delete(file);
        }
    }

    /// <summary>
    /// Replicates changes until the switchover is requested. Returns <c>false</c> if the copy must be restarted.
    /// </summary>
    async Task<bool> WaitAsync(WatchReplayer history, CancellationToken stopping)
    {
        if (!await FollowAsync(history, (await etcd.GetCurrentRevisionAsync(stopping)).Revision, stopping))
            return false;
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var requested = switchOver.Requested(cancellation.Token);
        var next = requested.IsCompleted ? "" : $" and replicating new changes; {switchOver.Instructions}";
        log($"caught up at revision {history.Revision}{next}");
        var following = FollowAsync(history, long.MaxValue, cancellation.Token);
        var isRequested = await Task.WhenAny(following, requested) == requested;
        await cancellation.CancelAsync();
        var isCurrent = true;
        try
        {
            isCurrent = await following;
        }
        catch (OperationCanceledException) when (isRequested && !stopping.IsCancellationRequested)
        {
            // The watch was canceled because the switchover was requested.
        }
        // Propagate a failure of the trigger task, which must not be mistaken for a switchover request.
        if (isRequested)
            await requested;
        return isCurrent;
    }

    /// <summary>
    /// Replicates changes up to the given revision. Returns <c>false</c> if etcd has compacted revisions that were not
    /// replicated yet.
    /// </summary>
    async Task<bool> FollowAsync(WatchReplayer history, long until, CancellationToken cancellation)
    {
        var lastCompactionCheck = history.Revision;
        while (history.Revision < until)
        {
            await foreach (var response in etcd.WatchAsync(history.Revision + 1, cancellation))
            {
                if (response.Header.ClusterId != Cluster)
                    throw new MigrationException(
                        $"the response came from a different cluster ({response.Header.ClusterId:x} instead of"
                            + $" {Cluster:x}); restart the migration"
                    );
                if (response.Canceled && response.CompactRevision > history.Revision)
                {
                    log(
                        RestartReason =
                            $"etcd compacted up to revision {response.CompactRevision} before those changes were"
                            + $" replicated; restarting from a new snapshot. If this recurs, compact etcd less"
                            + $" often until the migration is complete"
                    );
                    return false;
                }
                if (response.Canceled)
                    throw new MigrationException($"etcd canceled the watch: {response.CancelReason}");
                await history.ApplyAsync(response.Events);
                if (history.Revision >= lastCompactionCheck + RevisionsBetweenCompactions)
                {
                    lastCompactionCheck = history.Revision;
                    history.Compact(await etcd.GetCompactRevisionAsync(cancellation));
                }
                if (history.Revision >= until)
                    break;
            }
        }
        return true;
    }

    async Task<uint> CompareAsync(StateMachine state, WatchReplayer history, CancellationToken stopping)
    {
        var etcdHash = await etcd.HashAsync(history.Revision, stopping);
        history.Compact(etcdHash.CompactRevision);
        var copyHash = state.View.HashKv(new(history.Revision));
        return copyHash.Hash == etcdHash.Hash && copyHash.Compacted.Value == etcdHash.CompactRevision
            ? copyHash.Hash
            : throw new MigrationException(
                $"the migrated data differs from etcd at revision {history.Revision}: hash {copyHash.Hash} (etcd:"
                    + $" {etcdHash.Hash}), compaction revision {copyHash.Compacted} (etcd: {etcdHash.CompactRevision});"
                    + $" restart the migration"
            );
    }
}

enum MigrationStage
{
    Copying,
    Following,
    SwitchingOver,
}

/// <summary>Describes how the switchover is triggered.</summary>
/// <param name="Requested">Returns a task that completes when the user requests the switchover.</param>
/// <param name="Instructions">The text that explains to the user how to request the switchover.</param>
sealed record SwitchOver(Func<CancellationToken, Task> Requested, string Instructions);
