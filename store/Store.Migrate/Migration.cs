using System.Diagnostics;
using Store.Config;
using Store.Node.Bootstrap;
using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.Raft;
using Store.Replication.Following;
using Store.Replication.Sources;
using Store.State.EtcdFormat;
using Store.State.Keyspaces;
using Store.State.Links;
using Store.State.Membership;
using Store.State.Views;
using Store.Storage.Import;

namespace Store.Migrate;

/// <summary>
/// Migrates a running etcd cluster to the first member of a new cluster. The member's data directory is a standby of
/// etcd until a <see cref="LinkWorker"/> has switched over. It is then verified and finalized, and a member cannot
/// start on it before that. A failure leaves etcd unchanged. If the process is killed during the switchover, run
/// <c>etcdctl alarm disarm</c> to unblock writes in etcd.
/// </summary>
public sealed class Migration(EtcdClient etcd, ServerOptions member, SwitchOver switchOver, Action<string> log)
{
    static readonly TimeSpan UnfenceTimeout = TimeSpan.FromSeconds(5);
    static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);
    static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(20);

    volatile StagedTarget? target;
    long fencedAt;
    ulong etcdClusterId;

    /// <summary>
    /// The data directory of a stopped shadow of etcd, or <c>null</c>. The migration then continues a clone of it, so
    /// the new cluster has the shadow's history and backup set, and a failure leaves the shadow unchanged too.
    /// </summary>
    public string? Shadow { get; init; }

    /// <summary>The latest replicated revision, or <c>null</c> while the snapshot is being copied.</summary>
    long? Revision => target?.View is { Replication.IsCopying: false } view ? view.Revision.Value : null;

    StateSize Size => new(target!.View.ResidentBytes, target.View.LiveBytes) { FeatureLevel = target.View.MemoryLevel };

    LinkState? Link => target?.View.Replication.Cluster;

    bool MayBeFenced => target?.View.Replication is { Role: ClusterRole.Primary } or { Cluster.Link.IsFencing: true };

    /// <summary>
    /// Returns the new cluster's IDs and its only member. IDs derive from the token and the peer URLs, which are often
    /// the same as etcd's. The changed token keeps the two clusters distinct, so their members reject each other.
    /// </summary>
    static (ulong ClusterId, NodeId Self, IReadOnlyList<ClusterMember> Members) MembershipOf(ServerOptions member) =>
        InitialMembership.FromOptions(member with { InitialClusterToken = $"{member.InitialClusterToken}/migrated" });

    public async Task RunAsync(CancellationToken stopping)
    {
        // A connection error is retried only after etcd has responded, because it could be caused by a wrong option.
        etcdClusterId = (await etcd.HeaderAsync(stopping)).ClusterId;
        using var staged = Shadow is null ? CreateDirectory() : StagedDataDirectory.Clone(Shadow, member.DataDirectory);
        staged.State.SetLimits(member.Limits);
        var standby = new StagedTarget(staged.State);
        if (Shadow is null)
            standby.Require(new() { Replication = new() { Create = new() { Id = standby.NewId() } } });
        else
            AdoptShadow(standby);
        using var source = OpenSource(standby.View);
        target = standby;
        try
        {
            await SwitchOverAsync(new MoveWorker(source, standby, tenant: 0), stopping);
            // HashKV includes the row of a revision bump, which only the process that copied it has seen.
            var hash = Shadow is null ? $", hash {await CompareAsync(standby, source, stopping)}" : "";
            staged.Finish();
            log(
                $"verified that the migrated data matches etcd after"
                    + $" {Stopwatch.GetElapsedTime(fencedAt).TotalSeconds:0.0} s: revision {Revision}{hash}"
            );
            if (MemberCapacity.DescribeNeeds(Size) is { } needs)
                log(needs);
        }
        catch when (MayBeFenced)
        {
            await UnfenceAsync(source);
            throw;
        }
    }

    /// <summary>
    /// Throws unless another member of the new cluster could hold the current copy and accept writes.
    /// </summary>
    public void RequireRoom(string name, MemberLimits limits)
    {
        if (MemberCapacity.CheckWritable(limits, Size) is { } problem)
            throw new MigrationException(
                $"etcd was not changed, because {name} would reject writes: {problem.Message}"
            );
    }

    void AdoptShadow(StagedTarget clone)
    {
        if (clone.View is not { Cluster.Members.Count: 1, Replication.Cluster.IsShadow: true })
            throw new MigrationException($"{Shadow} is not the data of a shadow with one member; remove the shadow");
        clone.SetPeerUrls(member.InitialAdvertisePeerUrls);
        log($"continuing with the shadow's data and history at revision {clone.View.Revision}");
    }

    EtcdSource OpenSource(StateView copy)
    {
        var snapshot = Path.TrimEndingDirectorySeparator(Path.GetFullPath(member.DataDirectory)) + ".etcd-snapshot";
        var source = new EtcdSource(etcd, snapshot, EtcdTarget.Migration, Shadow is null ? null : copy.Auth)
        {
            Epochs = copy.Replication.Epochs,
        };
        source.Interrupted += reason => log($"{reason}; restarting from a new snapshot");
        source.Fenced += () =>
        {
            fencedAt = Stopwatch.GetTimestamp();
            log("etcd is now read-only");
        };
        return source;
    }

    StagedDataDirectory CreateDirectory()
    {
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
        var first = InitialMembership.Entries(members);
        return StagedDataDirectory.Create(
            static _ => [],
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
    }

    /// <summary>Runs the link worker together with the trigger. A failure of either cancels the other.</summary>
    async Task SwitchOverAsync(LinkWorker worker, CancellationToken stopping)
    {
        using var running = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        Task[] tasks = [FollowAsync(worker, running.Token), RequestSwitchoverAsync(running.Token)];
        try
        {
            await foreach (var finished in Task.WhenEach(tasks))
                await finished;
        }
        finally
        {
            await running.CancelAsync();
            await Task.WhenAll(tasks).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    async Task FollowAsync(LinkWorker worker, CancellationToken canceled)
    {
        while (Link is not null)
        {
            var plan = await RetryAsync(() => worker.RunSessionAsync(canceled), canceled);
            if (plan?.Problem is not null)
                throw new MigrationException(
                    $"etcd is no longer the cluster that was copied ({etcdClusterId:x}), or has lost data; restart"
                        + " the migration"
                );
            if (Link?.Link.SwitchoverFailure is { } failure)
                throw new MigrationException(failure.Message);
            if (plan?.Action == LinkAction.Copy && target!.View is { Replication.IsCopying: false } view)
                log(
                    $"copied etcd cluster {etcdClusterId:x} at revision {view.Revision}: {view.KeyCount} keys,"
                        + $" {view.LeaseCount} leases"
                );
        }
    }

    /// <summary>The trigger runs only while the copy is current, so it is restarted together with the copy.</summary>
    async Task RequestSwitchoverAsync(CancellationToken canceled)
    {
        var cloned = Link!.Sequence;
        while (true)
        {
            // The progress of a copy has a size, until the first pull replaces it.
            await UntilAsync(
                () =>
                    Link is { Link.Stage: LinkStage.Following, Progress: { TotalBytes: 0 } at } link
                    && link.Sequence > cloned
                    && at.Revision >= at.SourceRevision,
                canceled
            );
            // The trigger may already change etcd, for example by removing members.
            RequireRoom(member.Name, member.Limits);
            var generation = target!.View.Replication.Record.Generation;
            using var round = CancellationTokenSource.CreateLinkedTokenSource(canceled);
            var requested = switchOver.Requested(round.Token);
            var next = requested.IsCompleted ? "" : $" and replicating new changes; {switchOver.Instructions}";
            log($"caught up at revision {Revision}{next}");
            var restarted = UntilAsync(() => target.View.Replication.Record.Generation != generation, round.Token);
            var isRequested = await Task.WhenAny(requested, restarted) == requested;
            await round.CancelAsync();
            canceled.ThrowIfCancellationRequested();
            if (!isRequested)
                continue;
            // Propagate a failure of the trigger, which must not be mistaken for a switchover request.
            await requested;
            target.Require(CommandOf(new() { Promote = new() }));
            return;
        }
    }

    /// <summary>
    /// The link worker has compared the current keys. HashKV also covers their history, which watches need.
    /// </summary>
    async Task<uint> CompareAsync(StagedTarget copy, EtcdSource source, CancellationToken stopping)
    {
        var revision = copy.View.Revision;
        var theirs = await RetryAsync(() => etcd.HashAsync(revision.Value, stopping), stopping);
        copy.Require(
            new()
            {
                Trim = new() { Revision = theirs.CompactRevision, Compact = true },
            }
        );
        var own = copy.View.HashKvWithBump(revision, source.Bump);
        return own.Hash == theirs.Hash && own.Compacted.Value == theirs.CompactRevision
            ? own.Hash
            : throw new MigrationException(
                $"the migrated data differs from etcd at revision {revision}: hash {own.Hash} (etcd: {theirs.Hash}),"
                    + $" compaction revision {own.Compacted} (etcd: {theirs.CompactRevision}); restart the migration"
            );
    }

    async Task UnfenceAsync(EtcdSource source)
    {
        using var timeout = new CancellationTokenSource(UnfenceTimeout);
        try
        {
            await RetryAsync(
                async () =>
                {
                    await source.UnfenceAsync(new() { Attempt = new() }, timeout.Token);
                    return true;
                },
                timeout.Token
            );
            log("etcd accepts writes again");
        }
        catch (Exception e) when (e is OperationCanceledException or ReplicationException)
        {
            log("etcd is not responding and is still read-only; run `etcdctl alarm disarm` to re-enable writes");
        }
    }

    async Task<T> RetryAsync<T>(Func<Task<T>> action, CancellationToken canceled)
    {
        while (true)
        {
            try
            {
                return await action();
            }
            catch (ReplicationException e) when (e.IsOutdated || e.Problem.Reason == ProblemReason.SourceUnreachable)
            {
                if (!e.IsOutdated)
                    log($"etcd is unreachable, retrying: {e.Message}");
                await UntilReachableAsync(canceled);
                if (!e.IsOutdated)
                    log("etcd is reachable again");
            }
        }
    }

    async Task UntilReachableAsync(CancellationToken canceled)
    {
        while (true)
        {
            await Task.Delay(RetryDelay, canceled);
            try
            {
                await etcd.HeaderAsync(canceled);
                return;
            }
            catch (ReplicationException e) when (e.Problem.Reason == ProblemReason.SourceUnreachable)
            {
                // The outage has already been logged.
            }
        }
    }

    static async Task UntilAsync(Func<bool> condition, CancellationToken canceled)
    {
        while (!condition())
            await Task.Delay(ProgressInterval, canceled);
    }

    static Command CommandOf(LinkRequest request) => new() { Replication = new() { Request = request } };
}

/// <summary>Describes how the switchover is triggered.</summary>
/// <param name="Requested">Returns a task that completes when the user requests the switchover.</param>
/// <param name="Instructions">The text that explains to the user how to request the switchover.</param>
public sealed record SwitchOver(Func<CancellationToken, Task> Requested, string Instructions);
