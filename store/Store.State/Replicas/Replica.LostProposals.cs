using Store.Raft;
using Store.Raft.Log;
using Store.Raft.Messages;

namespace Store.State.Replicas;

/// <content>
/// Retries proposals that were lost in a leader change. No proposal is applied twice, for the following reasons:
/// <list type="number">
/// <item>A proposal can be appended to the log only during the term in which it was submitted (see
/// <see cref="Message.Propose"/>).</item>
/// <item>Terms never decrease along the log. Once this member has applied an entry from a later term, no further
/// entries from the earlier term can be committed.</item>
/// <item>A request that is still pending at that point is therefore known to be lost and can be proposed again.</item>
/// </list>
/// This reasoning does not hold after a snapshot restore, because the member cannot determine whether the snapshot
/// includes the request. Such a request fails, as it does in etcd.
/// </content>
public sealed partial class Replica
{
    /// <summary>
    /// The requests that were proposed in <see cref="orphanedTerm"/> or earlier and were still pending when that term
    /// ended.
    /// </summary>
    readonly HashSet<ulong> orphaned = [];
    Term orphanedTerm;

    /// <summary>
    /// The requests whose entries may be included in a restored snapshot, so their outcome is unknown.
    /// </summary>
    readonly HashSet<ulong> undecidable = [];

    /// <summary>The pending requests that have been submitted to the Raft core and not applied yet.</summary>
    IEnumerable<ulong> InFlight =>
        pending
            .Ids.Except([.. proposalIds, .. locked, .. sliced])
            .Except(changes.Select(waiting => waiting.Change.RequestId));

    void OrphanProposals(Term ended)
    {
        orphanedTerm = ended;
        orphaned.RemoveWhere(requestId => !pending.Contains(requestId));
        orphaned.UnionWith(InFlight);
    }

    /// <summary>Marks the outcome of all in-flight requests as unknown. Called after a snapshot restore.</summary>
    void MarkProposalsUndecidable()
    {
        undecidable.Clear();
        undecidable.UnionWith(InFlight);
    }

    /// <summary>Resubmits the requests that were lost in an earlier term.</summary>
    /// <param name="applied">The term of the last applied entry.</param>
    void RetryLostProposals(Term applied)
    {
        if (orphaned.Count == 0 || applied <= orphanedTerm)
            return;
        var retries = new List<ulong>();
        foreach (var requestId in pending.InOrder(orphaned))
        {
            if (undecidable.Remove(requestId))
                Fail(requestId, StoreError.TimeoutDueToLeaderFail);
            else if (pending.CommandOf(requestId).IsEmpty)
                // Only the new leader can validate a membership change, so the caller must resend it to that leader.
                Fail(requestId, StoreError.NotLeader);
            else
                retries.Add(requestId);
        }
        orphaned.Clear();
        ProposeAgain(retries);
    }

    void ProposeAgain(List<ulong> requestIds)
    {
        proposalIds.InsertRange(0, requestIds);
        proposals.InsertRange(0, requestIds.Select(id => new ProposedEntry(EntryKind.Normal, pending.CommandOf(id))));
        proposalsArrived = true;
    }
}
