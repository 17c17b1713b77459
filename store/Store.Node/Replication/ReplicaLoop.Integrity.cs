using System.Collections.Immutable;
using Store.Node.Peers;
using Store.Raft;
using Store.State;
using Store.Storage;

namespace Store.Node.Replication;

/// <content>Publishes the condition of this member's state, and compares the content of all members.</content>
public sealed partial class ReplicaLoop
{
    /// <summary>Reading everything takes its time.</summary>
    static readonly TimeSpan ContentTimeout = TimeSpan.FromMinutes(10);

    /// <summary>Whoever needs a snapshot asks ten times a second.</summary>
    static readonly TimeSpan WithheldPause = TimeSpan.FromMinutes(1);

    ImmutableSortedSet<NodeId> diverged = [];
    ImmutableSortedSet<NodeId> corrupted = [];
    volatile StateCondition condition;
    volatile bool unrepairable;
    CancellationTokenSource distrusted = new();

    public StateCondition Condition => condition;

    public StoreError CorruptReadError =>
        unrepairable || view.Cluster.Members.Count == 1 ? StoreError.StateCorrupt : StoreError.MemberRebuilding;

    public CancellationToken Distrusted => Volatile.Read(ref distrusted).Token;

    /// <summary>
    /// At the leader: reads everything that members hold at the present revision and compares it (HashKV). The running
    /// hash tells whether members have applied the same; this finds what changed on a disk afterwards, behind the back
    /// of every checksum. A member that cannot read its state is left out: it reports that itself.
    /// </summary>
    /// <returns>False if this member is not the leader, or loses its leadership meanwhile.</returns>
    internal Task<bool> CompareContentAsync(CancellationToken cancellationToken) =>
        DuringAsync(leadership, CompareContentAsLeaderAsync, cancellationToken);

    async Task<bool> CompareContentAsLeaderAsync(CancellationToken cancellationToken)
    {
        var (now, published) = (Status, View);
        if (now.Role != RaftRole.Leader)
            return false;
        var comparison = new StateComparison(published.Applied);
        var own = await HashAsync(published, published.Revision, cancellationToken);
        if (own.Error != StoreError.None)
            return false;
        comparison.Tell(now.Id, own.Hash);
        var others = now.Config.Voters.Concat(now.Config.Learners).Where(member => member != now.Id).ToList();
        var request = new PeerRpcRequest(PeerRpcMethod.HashKv, published.Revision.Value);
        var answers = await Task.WhenAll(
            others.Select(member => CallAsync(member, request, ContentTimeout, cancellationToken))
        );
        for (var i = 0; i < others.Count; i++)
        {
            // Compacted in between: what is gone cannot be compared.
            if (answers[i] is (StoreError.None, var hash, var compacted) && compacted == own.Compacted.Value)
                comparison.Tell(others[i], (uint)hash);
        }

        var verdict = comparison.Judge(now.Config);
        ReplicationLog.ContentCompared(logger, published.Revision.Value, comparison.Count, verdict.Diverged.Count);
        Post(replica => replica.ReportDiverged(verdict.Undecidable ? [NodeId.None] : verdict.Diverged));
        return true;
    }

    /// <summary>Has the leader compare the content of all members.</summary>
    /// <returns>False if there is no leader, or it did not complete the comparison.</returns>
    public async Task<bool> CompareContentAtLeaderAsync(CancellationToken cancellationToken)
    {
        var current = leadership;
        return !current.Leader.IsNone && await DuringAsync(current, CompareAsync, cancellationToken);

        async Task<bool> CompareAsync(CancellationToken ended) =>
            await CallAsync(current.Leader, new(PeerRpcMethod.CompareContent), ContentTimeout, ended)
                is { Error: StoreError.None };
    }

    async Task<PeerRpcResponse> HashKvHereAsync(Revision revision, CancellationToken cancellationToken)
    {
        if (await ReadIndexAsync(cancellationToken) is not StoreError.None and var error)
            return new(error);
        var result = await HashAsync(View, revision, cancellationToken);
        return new(result.Error, result.Hash, result.Compacted.Value);
    }

    /// <summary>Returns StateCorrupt if the state cannot be read.</summary>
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

    /// <summary>To a member that needs it, unless it may be the wrong one.</summary>
    void SendState(NodeId to)
    {
        if (!replica.IsStateInDoubt)
        {
            SendSnapshot(to);
            return;
        }
        replica.ReportSnapshot(to, LogIndex.Zero, delivered: false);
        if (replica.Condition == StateCondition.Healthy && !replica.State.IsCorrupt && withheld.TryAcquire())
            ReplicationLog.SnapshotWithheld(logger, to.ToString());
    }

    void FollowVerdicts(StateView published)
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

    /// <summary>After a new view is published, so that the view of a replaced state is never served.</summary>
    void FollowCondition()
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
        // The callbacks run on the thread pool. The source is not disposed: streams may still hold its token.
        if (condition is StateCondition.Rebuilding or StateCondition.Halted)
            _ = Interlocked.Exchange(ref distrusted, new()).CancelAsync();
    }
}
