using System.Collections.Immutable;
using Store.Node.Peers;
using Store.Raft;
using Store.Raft.Hosting;
using Store.State;
using Store.State.Integrity;
using Store.State.Mvcc;
using Store.State.Replicas;
using Store.State.Views;
using Store.Storage;

namespace Store.Node.Replication;

/// <content>Publishes the condition of this member's state and compares the data of all members.</content>
public sealed partial class ReplicaLoop
{
    /// <summary>The timeout of a corruption check, which is long because the check reads all data.</summary>
    static readonly TimeSpan ContentTimeout = TimeSpan.FromMinutes(10);

    /// <summary>
    /// The minimum interval between log messages that report a withheld snapshot. The limit is needed because a member
    /// that needs a snapshot requests it ten times per second.
    /// </summary>
    static readonly TimeSpan WithheldLogInterval = TimeSpan.FromMinutes(1);

    ImmutableSortedSet<NodeId> diverged = [];
    ImmutableSortedSet<NodeId> corrupted = [];
    volatile StateCondition condition;
    volatile bool unrepairable;
    CancellationTokenSource stateInvalidated = new();

    public StateCondition Condition => condition;

    public StoreError CorruptReadError =>
        unrepairable || view.Cluster.Members.Count == 1 ? StoreError.StateCorrupt : StoreError.MemberRebuilding;

    public CancellationToken StateInvalidated => Volatile.Read(ref stateInvalidated).Token;

    /// <summary>
    /// Compares the HashKV results of all members at the current revision. This method runs on the leader. The
    /// continuous hash comparison verifies only that members applied the same entries. This check also finds data that
    /// changed on disk afterward without causing a checksum error. A member that cannot read its state is skipped,
    /// because it reports the corruption itself.
    /// </summary>
    /// <returns><c>false</c> if this member is not the leader or loses leadership during the check.</returns>
    internal Task<bool> CompareContentAsync(CancellationToken cancellationToken) =>
        RunDuringLeadershipAsync(leadership, CompareContentAsLeaderAsync, cancellationToken);

    async Task<bool> CompareContentAsLeaderAsync(CancellationToken cancellationToken)
    {
        var (now, published) = (Status, View);
        if (now.Role != RaftRole.Leader)
            return false;
        var comparison = new StateComparison(published.Applied);
        var own = await HashAsync(published, published.CompleteRevision, cancellationToken);
        if (own.Error != StoreError.None)
            return false;
        comparison.Record(now.Id, own.Hash);
        var others = now.Config.Voters.Concat(now.Config.Learners).Where(member => member != now.Id).ToList();
        var request = new PeerRpcRequest(PeerRpcMethod.HashKv, published.CompleteRevision.Value);
        var responses = await Task.WhenAll(
            others.Select(member => CallAsync(member, request, ContentTimeout, cancellationToken))
        );
        for (var i = 0; i < others.Count; i++)
        {
            // Skip members whose compacted revision differs, because their hashes are not comparable.
            if (responses[i] is (StoreError.None, var hash, var compacted) && compacted == own.Compacted.Value)
                comparison.Record(others[i], (uint)hash);
        }

        var verdict = comparison.Evaluate(now.Config);
        ReplicationLog.ContentCompared(
            logger,
            published.CompleteRevision.Value,
            comparison.Count,
            verdict.Diverged.Count
        );
        Post(replica => replica.ReportDiverged(verdict.Undecidable ? [NodeId.None] : verdict.Diverged));
        return true;
    }

    /// <summary>Requests that the leader compare the data of all members.</summary>
    /// <returns><c>false</c> if there is no leader or the leader did not complete the comparison.</returns>
    public async Task<bool> CompareContentAtLeaderAsync(CancellationToken cancellationToken)
    {
        var current = leadership;
        return !current.Leader.IsNone && await RunDuringLeadershipAsync(current, CompareAsync, cancellationToken);

        async Task<bool> CompareAsync(CancellationToken ended) =>
            await CallAsync(current.Leader, new(PeerRpcMethod.CompareContent), ContentTimeout, ended)
                is { Error: StoreError.None };
    }

    async Task<PeerRpcResponse> HashKvLocalAsync(Revision revision, CancellationToken cancellationToken)
    {
        if (await ReadIndexAsync(cancellationToken) is not StoreError.None and var error)
            return new(error);
        var result = await HashAsync(View, revision, cancellationToken);
        return new(result.Error, result.Hash, result.Compacted.Value);
    }

    /// <summary>
    /// Computes the HashKV of a view. Returns <see cref="StoreError.StateCorrupt"/> if the state cannot be read.
    /// </summary>
    static async Task<HashResult> HashAsync(StateView view, Revision revision, CancellationToken cancellationToken)
    {
        try
        {
            return await Task.Run(() => view.HashKv(revision), cancellationToken);
        }
        catch (StorageException)
        {
            return new(StoreError.StateCorrupt, 0, view.Compacted, revision, view.Revision);
        }
        catch (ObjectDisposedException)
        {
            // The member is stopping.
            return new() { Error = StoreError.Stopped };
        }
    }

    /// <summary>Sends a snapshot to a member that needs one, unless this member's state may be corrupt.</summary>
    void SendState(NodeId to)
    {
        if (!replica.IsStateSuspect)
        {
            SendSnapshot(to);
            return;
        }
        replica.ReportSnapshot(to, LogIndex.Zero, delivered: false);
        if (replica.Condition == StateCondition.Healthy && !replica.State.IsCorrupt && withheldLogLimiter.TryAcquire())
            ReplicationLog.SnapshotWithheld(logger, to.ToString());
    }

    void LogCorruptionChanges(StateView published)
    {
        var cluster = published.Cluster;
        if (ReferenceEquals(cluster.Diverged, diverged) && ReferenceEquals(cluster.Corrupted, corrupted))
            return;
        foreach (var member in cluster.Diverged.Except(diverged))
        {
            if (member == status.Id)
                ReplicationLog.Diverged(logger, member.ToString(), published.Applied.Value);
            else
                ReplicationLog.PeerDiverged(logger, member.ToString(), published.Applied.Value);
        }
        foreach (var member in cluster.Corrupted.Except(corrupted).Remove(status.Id))
            ReplicationLog.PeerCorrupt(logger, member.ToString(), published.Applied.Value);
        foreach (var member in diverged.Union(corrupted).Where(member => !cluster.NeedsRebuild(member)))
            ReplicationLog.CorruptAlarmCleared(logger, member.ToString(), published.Applied.Value);
        (diverged, corrupted) = (cluster.Diverged, cluster.Corrupted);
    }

    /// <summary>
    /// Publishes changes to the health of the state machine. Call this method only after the new view is published.
    /// Otherwise, the member could resume serving requests from the state that was just replaced.
    /// </summary>
    void PublishCondition()
    {
        var (before, wasUnrepairable) = (condition, unrepairable);
        if (replica.Condition == before && replica.IsUnrepairable == wasUnrepairable)
            return;
        (unrepairable, condition) = (replica.IsUnrepairable, replica.Condition);
        ReplicationMetrics.StateCorrupt.Set(condition == StateCondition.Healthy ? 0 : 1);
        ReplicationMetrics.StateUnrepairable.Set(unrepairable ? 1 : 0);
        if (unrepairable && condition == StateCondition.Halted)
            ReplicationLog.StateHalted(logger);
        else if (unrepairable)
            ReplicationLog.StateUnrepairable(logger);
        if (condition == before)
            return;
        if (condition == StateCondition.Healthy)
            ReplicationLog.StateHealthy(logger);
        else if (condition == StateCondition.Rebuilding)
            ReplicationLog.StateRebuilding(logger);
        else if (condition == StateCondition.Degraded && before == StateCondition.Rebuilding)
            ReplicationLog.RebuildPostponed(logger);
        // The callbacks run on the thread pool. The token source is not disposed because streams may still use its
        // token.
        if (condition is StateCondition.Rebuilding or StateCondition.Halted)
            _ = Interlocked.Exchange(ref stateInvalidated, new()).CancelAsync();
    }
}
