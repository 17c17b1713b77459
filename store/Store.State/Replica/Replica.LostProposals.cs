using Store.Raft;

namespace Store.State;

/// <content>
/// A leader change fails no proposal, and none is applied twice:
/// <list type="number">
/// <item>A proposal enters a log only in the term in which it was proposed (<see cref="Message.Propose"/>).</item>
/// <item>Terms never decrease along the log. Once this member has applied an entry of a later term, it has applied
/// every entry of the earlier term that will ever be committed.</item>
/// <item>A request that is still pending then is provably lost, and is proposed again.</item>
/// </list>
/// The exception is a snapshot: it may contain the request, and does not tell. Such a request fails as in etcd.
/// </content>
public sealed partial class Replica
{
    /// <summary>Requests that were proposed in <see cref="orphanedTerm"/> or earlier, and were pending when it
    /// ended.</summary>
    readonly HashSet<ulong> orphaned = [];
    Term orphanedTerm;

    /// <summary>Requests whose entry may be covered by a snapshot that replaced the state.</summary>
    readonly HashSet<ulong> undecidable = [];

    /// <summary>Pending requests that were handed to the Raft core.</summary>
    IEnumerable<ulong> InFlight =>
        pending.Ids.Except(proposalIds).Except(changes.Select(waiting => waiting.Change.RequestId));

    void OrphanProposals(Term ended)
    {
        orphanedTerm = ended;
        orphaned.RemoveWhere(requestId => !pending.Contains(requestId));
        orphaned.UnionWith(InFlight);
    }

    /// <summary>Called when a snapshot has replaced the state.</summary>
    void MarkProposalsUndecidable()
    {
        undecidable.Clear();
        undecidable.UnionWith(InFlight);
    }

    /// <param name="applied">The term of the last applied entry.</param>
    void RetryLostProposals(Term applied)
    {
        if (orphaned.Count == 0 || applied <= orphanedTerm)
            return;
        var again = new List<ulong>();
        foreach (var requestId in pending.InOrder(orphaned))
        {
            if (undecidable.Remove(requestId))
                Fail(requestId, StoreError.TimeoutDueToLeaderFail);
            else if (pending.CommandOf(requestId).IsEmpty)
                // Only the new leader can validate a membership change, so the caller sends it there.
                Fail(requestId, StoreError.NotLeader);
            else
                again.Add(requestId);
        }
        orphaned.Clear();
        proposalIds.InsertRange(0, again);
        proposals.InsertRange(0, again.Select(id => new ProposedEntry(EntryKind.Normal, pending.CommandOf(id))));
        proposalsArrived = true;
    }
}
