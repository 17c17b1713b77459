using Microsoft.Extensions.Logging;
using Store.Node.Peers;
using Store.Raft;
using Store.Raft.Hosting;
using Store.State;
using Store.State.Integrity;
using Store.State.Mvcc;
using Store.State.Views;
using Store.Storage;

namespace Store.Node.Loop;

/// <summary>
/// Compares the HashKV results of all members at the current revision. The continuous hash comparison verifies only
/// that members applied the same entries. This check also finds data that changed on disk afterward without causing a
/// checksum error. A member that cannot read its state is skipped, because it reports the corruption itself. This class
/// is thread-safe.
/// </summary>
sealed class ContentComparer(
    LoopInbox inbox,
    PublishedStatus status,
    PublishedView view,
    PeerNetwork network,
    ILogger logger
)
{
    /// <summary>The timeout of a comparison, which is long because the comparison reads all data.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(10);

    /// <summary>Runs the comparison on this member.</summary>
    /// <returns><c>false</c> if this member is not the leader or loses leadership during the comparison.</returns>
    public Task<bool> CompareAsync(CancellationToken cancellationToken) =>
        status.Leadership.RunUntilEndAsync(CompareAsLeaderAsync, cancellationToken);

    /// <summary>Computes this member's hash for the leader's comparison.</summary>
    public async Task<PeerRpcResponse> HashAsync(Revision revision, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (await inbox.Read() is not StoreError.None and var error)
            return new PeerRpcResponse(error);
        var result = await HashViewAsync(view.Current, revision, cancellationToken);
        return new PeerRpcResponse(result.Error, result.Hash, result.Compacted.Value);
    }

    async Task<bool> CompareAsLeaderAsync(CancellationToken cancellationToken)
    {
        var raft = status.Current;
        var compared = view.Current;
        if (raft.Role != RaftRole.Leader)
            return false;
        var revision = compared.CompleteRevision;
        var own = await HashViewAsync(compared, revision, cancellationToken);
        if (own.Error != StoreError.None)
            return false;
        var comparison = new StateComparison(compared.Applied);
        comparison.Record(raft.Id, own.Hash);

        var others = raft.Config.Voters.Concat(raft.Config.Learners).Where(member => member != raft.Id).ToList();
        var request = new PeerRpcRequest(PeerRpcMethod.HashKv, revision.Value);
        var responses = await Task.WhenAll(
            others.Select(member => network.CallAsync(member, request, Timeout, cancellationToken))
        );
        for (var i = 0; i < others.Count; i++)
        {
            // Skip members whose compacted revision differs, because their hashes are not comparable.
            if (responses[i] is (StoreError.None, var hash, var compacted) && compacted == own.Compacted.Value)
                comparison.Record(others[i], (uint)hash);
        }

        var verdict = comparison.Evaluate(raft.Config);
        LoopLog.ContentCompared(logger, revision.Value, comparison.Count, verdict.Diverged.Count);
        inbox.Post(replica => replica.ReportDiverged(verdict.Undecidable ? [NodeId.None] : verdict.Diverged));
        return true;
    }

    /// <summary>
    /// Computes the HashKV of a view. Returns <see cref="StoreError.StateCorrupt"/> if the state cannot be read.
    /// </summary>
    static async Task<HashResult> HashViewAsync(StateView view, Revision revision, CancellationToken cancellationToken)
    {
        try
        {
            return await Task.Run(() => view.HashKv(revision), cancellationToken);
        }
        catch (StorageException)
        {
            return new HashResult(StoreError.StateCorrupt, Hash: 0, view.Compacted, revision, view.Revision);
        }
        catch (ObjectDisposedException)
        {
            // The member is stopping.
            return new HashResult { Error = StoreError.Stopped };
        }
    }
}
